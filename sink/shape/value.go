package shape

import (
	"bytes"
	"math"
)

// Value is a Kafka Connect value. The zero Value is null.
type Value struct {
	Kind Kind
	// Num holds an integer, a Boolean (1 for true), or the bits of a float64. A Float32 is also
	// stored as a float64.
	Num uint64
	// Bytes holds a Bytes value, or a String in UTF-8. A String may contain unpaired
	// surrogates, which take three bytes each.
	Bytes []byte
	// Items holds the elements of an Array, the fields of a Struct in order, or the alternating
	// keys and values of a Map.
	Items []Value
}

// Integer returns an integer value of the given kind.
func Integer(kind Kind, n int64) Value { return Value{Kind: kind, Num: uint64(n)} }

// Flag returns a Boolean value.
func Flag(set bool) Value {
	if set {
		return Value{Kind: Boolean, Num: 1}
	}
	return Value{Kind: Boolean}
}

// Real returns a Float32 or Float64 value.
func Real(kind Kind, f float64) Value {
	if kind == Float32 {
		f = float64(float32(f))
	}
	return Value{Kind: kind, Num: math.Float64bits(f)}
}

// Text returns a String value.
func Text(s string) Value { return Value{Kind: String, Bytes: []byte(s)} }

// TextOrNull returns a String value, or null if s is empty.
func TextOrNull(s string) Value {
	if s == "" {
		return Value{}
	}
	return Text(s)
}

// Raw returns a Bytes value.
func Raw(b []byte) Value { return Value{Kind: Bytes, Bytes: b} }

// Fields returns a Struct value.
func Fields(fields ...Value) Value { return Value{Kind: Struct, Items: fields} }

// List returns an Array value.
func List(items ...Value) Value { return Value{Kind: Array, Items: items} }

// Int64 returns Num as a signed number.
func (v *Value) Int64() int64 { return int64(v.Num) }

// Float returns the value of a Float32 or Float64.
func (v *Value) Float() float64 { return math.Float64frombits(v.Num) }

// Null reports whether v is null.
func (v *Value) Null() bool { return v.Kind == 0 }

// Clone returns a deep copy of v.
func (v *Value) Clone() Value {
	c := Value{Kind: v.Kind, Num: v.Num, Bytes: bytes.Clone(v.Bytes)}
	for i := range v.Items {
		c.Items = append(c.Items, v.Items[i].Clone())
	}
	return c
}

// Equal reports whether v and w are equal.
func (v *Value) Equal(w *Value) bool {
	if v.Kind != w.Kind || v.Num != w.Num || !bytes.Equal(v.Bytes, w.Bytes) || len(v.Items) != len(w.Items) {
		return false
	}
	for i := range v.Items {
		if !v.Items[i].Equal(&w.Items[i]) {
			return false
		}
	}
	return true
}
