package transform

import (
	"slices"
	"strings"

	"cdcd/sink/shape"
)

func (u *unwrap) writesKey() bool { return u.dropFromKey }

// differsFrom02 reports whether fields are dropped, or a field of the envelope may be read through
// a null struct, as by before.op.
func (u *unwrap) differsFrom02() bool {
	return u.dropHeader != "" || slices.ContainsFunc(slices.Concat(u.fields, u.headers), func(ref reference) bool {
		return ref.parent != "" && ref.parent != envelopeSource && defaultParent(ref.field) == ""
	})
}

// dropHeader02 returns the last header of the trimmed name, if it is a list that depends on the
// row. The literal of InsertHeader was a string, and had no effect.
func (u *unwrap) dropHeader02(r *Record) *shape.Node {
	header := r.Header(strings.TrimSpace(u.dropHeader))
	if header == nil || header.Schema.Kind != shape.Array {
		return nil
	}
	if _, known := header.Known(); known {
		return nil
	}
	return header
}
