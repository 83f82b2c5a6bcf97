package transform

import (
	"strings"

	"cdcd/sink/shape"
)

// differsFrom02 assumes that the output differs from that of cdcd 0.2. The real answer depends
// on the record's fields, which are not known yet.
func (*headerToValue) differsFrom02() bool { return true }

// insert02 copies headers into fields as cdcd 0.2 did: it uses the last header of each name, in
// the order of the "headers" option. An overwritten field gets the schema of the header.
func (t *headerToValue) insert02(r *Record) (n *shape.Node, err error) {
	n = r.Value
	for i, name := range t.headers {
		if value := r.Header(name); value != nil && err == nil {
			n, err = insertFields(n, []headerField{{strings.Split(t.fields[i], "."), value}}, false)
		}
	}
	return n, err
}

// differsFrom02 reports whether the output differs from that of cdcd 0.2, which trimmed white
// space around header names.
func (t *changedFields) differsFrom02() bool {
	return strings.TrimSpace(t.changedHeader) != t.changedHeader || strings.TrimSpace(t.unchangedHeader) != t.unchangedHeader
}
