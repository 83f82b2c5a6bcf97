package transform

import (
	"slices"
	"strings"

	"cdcd/sink/shape"
)

func (u *unwrap) writesKey() bool { return u.dropFromKey }

// differsFrom02 reports whether the output can differ from that of cdcd 0.2. There are two
// cases:
//   - drop.fields.header.name is set.
//   - add.fields or add.headers has an entry like "before.op": a top-level field, prefixed with
//     a struct that may be null.
func (u *unwrap) differsFrom02() bool {
	return u.dropHeader != "" || slices.ContainsFunc(slices.Concat(u.fields, u.headers), func(ref reference) bool {
		return ref.parent != "" && ref.parent != envelopeSource && defaultParent(ref.field) == ""
	})
}

// dropHeader02 looks up the header named by drop.fields.header.name as cdcd 0.2 did: the name
// is trimmed, and the last matching header wins. It returns nil if the header is a constant
// list. In 0.2, InsertHeader produced a string instead of a list, so no fields were dropped.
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
