package shape

import (
	"cdcd/event"
)

// Rewritten returns a [Reading] that post-processes the string or bytes from r with a callback.
// The callback receives the value in dst[start:], rewrites it, and returns the updated dst.
func Rewritten(r Reading, change func(dst []byte, start int) []byte) ComputedReading {
	kind, read := appenderFor(r)
	return ComputedReading{Kind: kind, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
		start := len(dst)
		dst, ok := read(dst, v)
		if !ok {
			return dst, false
		}
		return change(dst, start), true
	}}
}

// appenderFor returns the type that r produces (String or Bytes) and a function that appends
// r's result to a buffer.
func appenderFor(r Reading) (Kind, Appender) {
	switch r := r.(type) {
	case StoredReading:
		return r.Kind, func(dst []byte, v *event.Value) ([]byte, bool) {
			return append(dst, v.Bytes...), !r.Document || len(v.Bytes) > 0
		}
	case ComputedReading:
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
	return 0, func(dst []byte, _ *event.Value) ([]byte, bool) { return dst, false } // r reads neither a string nor bytes
}
