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

// dropHeader02 returns the header that release 0.2 used for drop.fields.header.name: the last
// one with the trimmed name, if it is a row-dependent list. An InsertHeader literal was a
// string in that release, and had no effect.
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
