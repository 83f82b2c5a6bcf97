package transform

import (
	"slices"
	"strings"

	"cdcd/sink/shape"
)

func (u *unwrap) writesKey() bool { return u.dropFromKey }

// differsFrom02 reports whether the output can differ from cdcd 0.2. It can if
// drop.fields.header.name is set, or if add.fields or add.headers names a top-level field
// through a struct that may be null, as in "before.op".
func (u *unwrap) differsFrom02() bool {
	return u.dropHeader != "" || slices.ContainsFunc(slices.Concat(u.fields, u.headers), func(ref reference) bool {
		return ref.parent != "" && ref.parent != envelopeSource && defaultParent(ref.field) == ""
	})
}

// dropHeader02 returns the header that lists the fields to drop (drop.fields.header.name), as
// cdcd 0.2 chose it: the last header with the trimmed name. It ignores a constant list, because
// InsertHeader produced only strings in 0.2, so such a header dropped nothing.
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
