package decode

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"math"
	"strconv"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// Kind is the kind of a [Value].
type Kind uint8

// The kinds, with the content of Value.Bytes.
const (
	Null      Kind = iota
	Boolean        // "true" or "false"
	Number         // an integer or decimal, without an exponent or trailing zeros in its fraction
	Float          // the bits of a float64, big-endian
	String         // UTF-8
	Bytes          // not encoded
	Composite      // a struct, map or array as JSON, with sorted names
)

// Value is a canonical value. The zero Value is null.
type Value struct {
	Kind  Kind
	Bytes []byte
}

// Equal reports whether v and w are the same data.
func (v Value) Equal(w Value) bool { return v.Kind == w.Kind && bytes.Equal(v.Bytes, w.Bytes) }

// Clone returns a copy of v that shares no memory with it.
func (v Value) Clone() Value { return Value{v.Kind, bytes.Clone(v.Bytes)} }

// String returns v as JSON, with bytes in base64.
func (v Value) String() string { return string(v.appendJSON(nil)) }

func (v Value) appendJSON(dst []byte) []byte {
	switch v.Kind {
	case Null:
		return append(dst, "null"...)
	case Float:
		f := v.float()
		if math.IsNaN(f) || math.IsInf(f, 0) {
			return append(java.AppendFloat(append(dst, '"'), f, 64), '"')
		}
		return java.AppendFloat(dst, f, 64)
	case String:
		return shape.AppendQuoted(dst, string(v.Bytes))
	case Bytes:
		return append(base64.StdEncoding.AppendEncode(append(dst, '"'), v.Bytes), '"')
	case Boolean, Number, Composite:
	}
	return append(dst, v.Bytes...)
}

func (v Value) float() float64 { return math.Float64frombits(binary.BigEndian.Uint64(v.Bytes)) }

// Connect converts v to a Kafka Connect value of schema s. It returns false if v is a Composite, or
// if s cannot represent v exactly. The result may share memory with v.
func (v Value) Connect(s *shape.Schema) (shape.Value, bool) {
	switch v.Kind {
	case Null:
		return shape.Value{}, true
	case Boolean:
		return shape.Flag(string(v.Bytes) == "true"), s.Kind == shape.Boolean
	case Float:
		f := shape.Real(s.Kind, v.float())
		return f, isFloat(s.Kind) && f.Float() == v.float()
	case String:
		return shape.Value{Kind: shape.String, Bytes: v.Bytes}, s.Kind == shape.String
	case Bytes:
		return shape.Raw(v.Bytes), s.Kind == shape.Bytes && s.Name != shape.DecimalName
	case Number:
		if s.Name == shape.DecimalName {
			return connectDecimal(string(v.Bytes), s.Scale())
		}
		if isInteger(s.Kind) {
			n, err := strconv.ParseInt(string(v.Bytes), 10, 8<<(s.Kind-shape.Int8))
			return shape.Integer(s.Kind, n), err == nil
		}
	case Composite:
	}
	return shape.Value{}, false
}

func connectDecimal(text string, scale int) (shape.Value, bool) {
	if d, ok := java.ParseDecimal(text); ok {
		if d, exact := d.Rescale(scale); exact {
			return shape.Raw(d.Bytes()), true
		}
	}
	return shape.Value{}, false
}

func isInteger(k shape.Kind) bool { return shape.Int8 <= k && k <= shape.Int64 }

func isFloat(k shape.Kind) bool { return k == shape.Float32 || k == shape.Float64 }
