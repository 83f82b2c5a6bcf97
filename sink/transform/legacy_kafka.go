package transform

import (
	"bytes"
	"encoding/json"
	"strings"

	"cdcd/sink/shape"
)

// castAs02 casts a value as cdcd 0.2 did. It differs from castValue in three ways:
//   - A decimal that is cast to a boolean is always false.
//   - A string is trimmed before it is cast to a boolean.
//   - A cast to float32 rounds to float64 first.
func castAs02(v shape.Value, s *shape.Schema, to shape.Kind) (shape.Value, error) {
	switch {
	case v.Null():
	case to == shape.Boolean && s.Name == shape.DecimalName:
		return shape.Flag(false), nil
	case to == shape.Boolean && v.Kind == shape.String:
		v.Bytes = bytes.TrimSpace(v.Bytes)
	case to == shape.Float32:
		wide, err := castValue(v, s, shape.Float64)
		return shape.Real(to, wide.Float()), err
	}
	return castValue(v, s, to)
}

// literalAs02 returns the string that release 0.2 produced for a header literal.
func literalAs02(literal string) string {
	var unquoted string
	if json.Unmarshal([]byte(literal), &unquoted) == nil {
		return unquoted
	}
	var compact bytes.Buffer
	if strings.IndexAny(literal, "[{") == 0 && json.Compact(&compact, []byte(literal)) == nil {
		return compact.String()
	}
	return literal
}
