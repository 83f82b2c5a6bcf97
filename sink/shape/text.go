package shape

import (
	"cdcd/event"
)

// Rewritten is a text or bytes that are changed after they were read. Change gets the
// memory in which they stand from start on, and returns it with what they became.
func Rewritten(r Reading, change func(dst []byte, start int) []byte) MadeReading {
	kind, read := appending(r)
	return MadeReading{Kind: kind, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
		start := len(dst)
		dst, ok := read(dst, v)
		if !ok {
			return dst, false
		}
		return change(dst, start), true
	}}
}

// appending is how the text or the bytes of a reading are appended.
func appending(r Reading) (Kind, Appender) {
	switch r := r.(type) {
	case StoredReading:
		return r.Kind, func(dst []byte, v *event.Value) ([]byte, bool) {
			return append(dst, v.Bytes...), !r.Document || len(v.Bytes) > 0
		}
	case MadeReading:
		return r.Kind, r.Append
	case PaddedReading:
		return Bytes, r.Append
	case LabelReading:
		return String, r.Append
	case LabelsReading:
		return String, r.Append
	case ConstantReading:
		return r.Value.Kind, func(dst []byte, _ *event.Value) ([]byte, bool) { return append(dst, r.Value.Bytes...), true }
	}
	return 0, func(dst []byte, _ *event.Value) ([]byte, bool) { return dst, false } // it has no text
}
