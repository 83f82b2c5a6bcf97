package json

import (
	"strconv"

	"cdcd/digits"
	"cdcd/event"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// encoder writes what a row holds of a column.
func (c Converter) encoder(s *shape.Schema, r shape.Reading) shape.Encoder {
	switch r := r.(type) {
	case shape.IntegerReading:
		return integers(r)
	case shape.FloatReading:
		return floats(r)
	case shape.StoredReading:
		return stored(r)
	case shape.MadeReading:
		return made(r)
	case shape.PaddedReading:
		return func(dst []byte, v *event.Value) []byte {
			if len(v.Bytes) >= r.Size {
				return appendBase64(dst, v.Bytes)
			}
			var b [shape.MaxPadded]byte
			copy(b[:], v.Bytes)
			return appendBase64(dst, b[:r.Size])
		}
	case shape.DecimalReading:
		return c.decimals(r)
	case shape.LabelReading:
		return label(r)
	case shape.LabelsReading:
		return labels(r)
	case shape.VectorReading:
		return appendVector
	case shape.StructReading:
		return c.structs(s, r)
	case shape.ConstantReading:
		text := c.append(nil, s, &r.Value)
		return func(dst []byte, _ *event.Value) []byte { return append(dst, text...) }
	}
	return printing.NewEncoder(r, func(dst []byte, v *shape.Value) []byte { return c.append(dst, s, v) })
}

func integers(r shape.IntegerReading) shape.Encoder {
	get := r.Get
	switch {
	case get == nil && r.Kind == shape.Boolean:
		return func(dst []byte, v *event.Value) []byte { return strconv.AppendBool(dst, v.Num != 0) }
	case get == nil:
		return func(dst []byte, v *event.Value) []byte { return digits.AppendInt(dst, v.Int64()) }
	case r.Kind == shape.Boolean:
		return func(dst []byte, v *event.Value) []byte {
			n, ok := get(v)
			if !ok {
				return nil
			}
			return strconv.AppendBool(dst, n != 0)
		}
	}
	return func(dst []byte, v *event.Value) []byte {
		n, ok := get(v)
		if !ok {
			return nil
		}
		return digits.AppendInt(dst, n)
	}
}

func floats(r shape.FloatReading) shape.Encoder {
	size, get := 64, r.Get
	if r.Kind == shape.Float32 {
		size = 32
	}
	if get == nil {
		return func(dst []byte, v *event.Value) []byte { return appendFloat(dst, v.Float(), size) }
	}
	return func(dst []byte, v *event.Value) []byte {
		f, ok := get(v)
		if !ok {
			return nil
		}
		return appendFloat(dst, f, size)
	}
}

func stored(r shape.StoredReading) shape.Encoder {
	switch {
	case r.Document:
		return func(dst []byte, v *event.Value) []byte {
			switch {
			case len(v.Bytes) == 0:
				return nil
			case v.Num == event.Escaped:
				return append(append(append(dst, '"'), v.Bytes...), '"')
			}
			return appendDocument(dst, v.Bytes)
		}
	case r.Kind == shape.Bytes:
		return func(dst []byte, v *event.Value) []byte { return appendBase64(dst, v.Bytes) }
	}
	return func(dst []byte, v *event.Value) []byte { return appendString(dst, v.Bytes) }
}

// made writes what is made of a value. Where it needs another form in JSON, it is written
// as it is first, then in that form after it, and that takes its place.
func made(r shape.MadeReading) shape.Encoder {
	read := r.Append
	if r.Plain {
		return func(dst []byte, v *event.Value) []byte {
			dst, ok := read(append(dst, '"'), v)
			if !ok {
				return nil
			}
			return append(dst, '"')
		}
	}
	form := appendString
	if r.Kind == shape.Bytes {
		form = appendBase64
	}
	return func(dst []byte, v *event.Value) []byte {
		start := len(dst)
		dst, ok := read(dst, v)
		if !ok {
			return nil
		}
		end := len(dst)
		dst = form(dst, dst[start:end])
		return dst[:start+copy(dst[start:], dst[end:])]
	}
}

func (c Converter) decimals(r shape.DecimalReading) shape.Encoder {
	if c.DecimalNumeric {
		return func(dst []byte, v *event.Value) []byte {
			dst, ok := r.AppendNumber(dst, v)
			if !ok {
				return nil
			}
			return dst
		}
	}
	return func(dst []byte, v *event.Value) []byte {
		var b [40]byte
		unscaled, ok := r.Unscaled(v, &b)
		if !ok {
			return nil
		}
		return appendBase64(dst, unscaled)
	}
}

// label has the label of an ENUM ready.
func label(r shape.LabelReading) shape.Encoder {
	texts := [][]byte{[]byte(`""`)}
	for _, m := range r.Members {
		texts = append(texts, appendString(nil, []byte(m)))
	}
	return func(dst []byte, v *event.Value) []byte {
		switch {
		case v.Kind == event.String:
			return appendString(dst, v.Bytes)
		case v.Num < uint64(len(texts)):
			return append(dst, texts[v.Num]...)
		}
		return nil
	}
}

// labels has the labels of a SET ready.
func labels(r shape.LabelsReading) shape.Encoder {
	texts := make([]string, len(r.Members))
	for i, m := range r.Members {
		text := appendString(nil, []byte(m))
		texts[i] = string(text[1 : len(text)-1])
	}
	escaped := shape.LabelsReading{Members: texts}
	return func(dst []byte, v *event.Value) []byte {
		if v.Kind == event.String {
			return appendString(dst, v.Bytes)
		}
		dst, _ = escaped.Append(append(dst, '"'), v)
		return append(dst, '"')
	}
}

func appendVector(dst []byte, v *event.Value) []byte {
	dst = append(dst, '[')
	for i := range len(v.Bytes) / 4 {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendFloat(dst, shape.FloatAt(v.Bytes, i), 32)
	}
	return append(dst, ']')
}

// structs writes a struct of which each field is read from the same value.
func (c Converter) structs(s *shape.Schema, r shape.StructReading) shape.Encoder {
	type member struct {
		name, null []byte
		encode     shape.Encoder
	}
	members := make([]member, len(r.Fields))
	for i, f := range r.Fields {
		of := s.Fields[i]
		members[i] = member{name: name(i, of.Name), null: c.appendNull(nil, of.Schema), encode: c.encoder(of.Schema, f)}
	}
	return func(dst []byte, v *event.Value) []byte {
		if len(v.Bytes) < r.Least {
			return nil
		}
		dst = append(dst, '{')
		for i := range members {
			m := &members[i]
			dst = append(dst, m.name...)
			if out := m.encode(dst, v); out != nil {
				dst = out
			} else {
				dst = append(dst, m.null...)
			}
		}
		return append(dst, '}')
	}
}
