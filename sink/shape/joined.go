package shape

import "strconv"

// Joined returns a String node that concatenates the values of parts. Like Java's
// String.valueOf, it writes integers in decimal and null as "null".
func Joined(parts ...*Node) *Node {
	s := Plain(String)
	known := true
	for _, p := range parts {
		_, is := p.Known()
		known = known && is
	}
	if known {
		return &Node{Schema: s, Source: Constant{Value: joinConstants(parts)}}
	}
	return &Node{Schema: s, Source: Computed(func(r *Row) (Value, error) { return joinRowValues(parts, r) })}
}

func joinConstants(parts []*Node) Value {
	var text []byte
	for _, p := range parts {
		v, _ := p.Known()
		text = appendJoined(text, &v)
	}
	return Value{Kind: String, Bytes: text}
}

// joinRowValues concatenates the values of parts for a row. It evaluates all of them first,
// because they may append to the same buffer as the result.
func joinRowValues(parts []*Node, r *Row) (Value, error) {
	list := r.Room.Values(len(parts))
	for i, p := range parts {
		var err error
		if list[i], err = p.Value(r); err != nil {
			return Value{}, err
		}
	}
	text, start := r.Room.bytes, len(r.Room.bytes)
	for i := range list {
		text = appendJoined(text, &list[i])
	}
	return Value{Kind: String, Bytes: r.Room.keepBytes(text, start)}, nil
}

func appendJoined(dst []byte, v *Value) []byte {
	switch v.Kind {
	case 0:
		return append(dst, "null"...)
	case String:
		return append(dst, v.Bytes...)
	}
	return appendDigits(dst, v.Int64())
}

func appendDigits(dst []byte, n int64) []byte { return strconv.AppendInt(dst, n, 10) }

// Number returns a String that holds n, formatted by write.
func (r *Arena) Number(n int64, write func(dst []byte, n int64) []byte) Value {
	start := len(r.bytes)
	return Value{Kind: String, Bytes: r.keepBytes(write(r.bytes, n), start)}
}

// Written returns a Bytes value that holds v, encoded by w.
func (r *Arena) Written(v *Value, w Writer) Value {
	start := len(r.bytes)
	return Value{Kind: Bytes, Bytes: r.keepBytes(w(r.bytes, v), start)}
}
