package cdcd

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"strconv"
	"strings"
)

// maxScale is the largest decimal scale or exponent that the decoder accepts. No MySQL DECIMAL
// or DOUBLE reaches it.
const maxScale = 1000

// errJSON is returned instead of the JSON parser's error, which may quote row values.
var errJSON = errors.New("invalid JSON")

// readJSON decodes what Kafka Connect's JsonConverter writes, with or without its schema.
func readJSON(data []byte) (any, error) {
	var value any
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if d.Decode(&value) != nil || len(bytes.TrimSpace(data[d.InputOffset():])) > 0 {
		return nil, errJSON
	}
	var schema Row
	outer := asRow(value)
	if payload, ok := outer["payload"]; ok && len(outer) == 2 && asRow(outer["schema"]) != nil {
		schema, value = asRow(outer["schema"]), payload
	}
	value, err := convertValue(schema, value)
	if err != nil {
		return nil, errJSON
	}
	return value, nil
}

// convertValue converts parsed JSON, in place, to the Go types listed for [Row], according to
// its Kafka Connect schema. The schema may be nil.
func convertValue(schema Row, value any) (_ any, err error) {
	switch v := value.(type) {
	case nil:
	case Row:
		fields := map[string]Row{}
		list, _ := schema["fields"].([]any)
		for _, f := range list {
			fields[asString(asRow(f)["field"])] = asRow(f)
		}
		for name := range v {
			if v[name], err = convertValue(fields[name], v[name]); err != nil {
				return nil, err
			}
		}
	case []any:
		for i := range v {
			if v[i], err = convertValue(asRow(schema["items"]), v[i]); err != nil {
				return nil, err
			}
		}
	default:
		return convertScalar(schema, v)
	}
	return value, nil
}

func convertScalar(schema Row, value any) (any, error) {
	isDecimal := schema["name"] == "org.apache.kafka.connect.data.Decimal"
	number, isNumber := value.(json.Number)
	switch kind := schema["type"]; {
	case kind == "struct" || kind == "array":
		return nil, errJSON
	case kind == "float":
		return strconv.ParseFloat(fmt.Sprint(value), 32)
	case kind == "double":
		return strconv.ParseFloat(fmt.Sprint(value), 64)
	case isNumber:
		if n, err := number.Int64(); err == nil && !isDecimal {
			return n, nil
		}
		return number, checkExponent(number)
	case kind == "bytes":
		data, err := base64.StdEncoding.DecodeString(asString(value))
		if err != nil || !isDecimal {
			return data, err
		}
		scale, err := strconv.Atoi(asString(asRow(schema["parameters"])["scale"]))
		if err != nil {
			return nil, err
		}
		return decodeDecimal(data, scale)
	}
	return value, nil
}

func checkExponent(n json.Number) error {
	if _, text, ok := strings.Cut(strings.ToLower(string(n)), "e"); ok {
		if e, err := strconv.Atoi(text); err != nil || e < -maxScale || e > maxScale {
			return errJSON
		}
	}
	return nil
}

// decodeDecimal decodes a Kafka Connect or Avro decimal, whose bytes are the unscaled value as
// a big-endian two's-complement integer.
func decodeDecimal(data []byte, scale int) (json.Number, error) {
	if len(data) == 0 || scale < 0 || scale > maxScale {
		return "", errors.New("invalid decimal: the value is empty or its scale is out of range")
	}
	n := new(big.Int).SetBytes(data)
	if data[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(data))))
	}
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)
	return json.Number(new(big.Rat).SetFrac(n, unit).FloatString(scale)), nil
}

func asRow(v any) Row {
	row, _ := v.(Row)
	return row
}

func asString(v any) string {
	s, _ := v.(string)
	return s
}
