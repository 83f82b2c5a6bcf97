package catalog

import (
	"strconv"
	"strings"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Value is an integer, a string or NULL, which is the zero value.
type Value struct {
	text          string
	number        int64
	valid, isText bool
}

// Row holds one value per column. A stored row is immutable.
type Row []Value

// Int returns an integer value.
func Int[T ~int | ~int64 | ~uint32](n T) Value { return Value{number: int64(n), valid: true} }

// Text returns a string value.
func Text(s string) Value { return Value{text: s, valid: true, isText: true} }

// Bool returns 1 or 0.
func Bool(b bool) Value {
	if b {
		return Int(1)
	}
	return Int(0)
}

// NewRow converts Go values to a row. nil becomes NULL.
func NewRow(values ...any) Row {
	row := make(Row, len(values))
	for i, v := range values {
		switch v := v.(type) {
		case nil:
		case Value:
			row[i] = v
		case string:
			row[i] = Text(v)
		case int:
			row[i] = Int(v)
		case uint32:
			row[i] = Int(v)
		default:
			panic(sqlerr.Unsupported("value of type %T", v))
		}
	}
	return row
}

// IsNull reports whether v is NULL.
func (v Value) IsNull() bool { return !v.valid }

// IsInt reports whether v is an integer.
func (v Value) IsInt() bool { return v.valid && !v.isText }

// IsTrue reports whether v satisfies a condition.
func (v Value) IsTrue() bool { return v.Int() != 0 }

// Int returns v as an integer. A string has the value of its leading digits.
func (v Value) Int() int64 {
	if !v.isText || v.number != 0 { // an ENUM or SET has both
		return v.number
	}
	rest := strings.TrimLeft(strings.TrimPrefix(v.text, "-"), "0123456789")
	n, _ := strconv.ParseInt(strings.TrimSuffix(v.text, rest), 10, 64)
	return n
}

// String returns v as text, which is empty for NULL.
func (v Value) String() string {
	if v.IsInt() {
		return strconv.FormatInt(v.number, 10)
	}
	return v.text
}
