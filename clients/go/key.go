package cdcd

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
)

// keyHash returns a hash of the change's key, which identifies the row. The Go, Java and Python
// clients compute the same hash. It uses the decoded values, because the serialized key depends
// on the schema and the format.
func keyHash(c Change) (string, error) {
	if len(c.Key) == 0 {
		return "", c.Record.errorf("the record has no key: give the source table a primary key, or set message.key.columns")
	}
	var data []byte
	for _, name := range slices.Sorted(maps.Keys(c.Key)) {
		data = fmt.Appendf(data, "%d:%s", len(name), name)
		if c.Key[name] == nil {
			data = append(data, '-')
			continue
		}
		text, ok := keyText(c.Key[name])
		if !ok {
			return "", c.Record.errorf("key column %s is not a scalar", name)
		}
		data = fmt.Appendf(data, "%d:%s", len(text), text)
	}
	return fmt.Sprintf("%x", sha256.Sum256(data)), nil
}

func keyText(value any) (string, bool) {
	var number *big.Rat
	switch v := value.(type) {
	case string:
		return v, true
	case []byte:
		return base64.StdEncoding.EncodeToString(v), true
	case int64:
		return strconv.FormatInt(v, 10), true
	case bool:
		if v {
			return "1", true
		}
		return "0", true
	case float64:
		number = new(big.Rat).SetFloat64(v)
	case json.Number:
		number, _ = new(big.Rat).SetString(string(v))
	}
	if number == nil {
		return "", false
	}
	digits, _ := number.FloatPrec()
	return number.FloatString(digits), true
}
