package transform

import (
	"strings"

	"cdcd/sink/shape"
)

// differsFrom02 is always true, because the difference depends on the fields of the record.
func (*headerToValue) differsFrom02() bool { return true }

// insert02 inserts the last header of each name, in the order of the options. An overwritten
// field gets the schema of the header.
func (t *headerToValue) insert02(r *Record) (n *shape.Node, err error) {
	n = r.Value
	for i, name := range t.headers {
		if value := r.Header(name); value != nil && err == nil {
			n, err = insertFields(n, []headerField{{strings.Split(t.fields[i], "."), value}}, false)
		}
	}
	return n, err
}

// differsFrom02 reports whether a header name has surrounding blanks, which release 0.2 removed.
func (t *changedFields) differsFrom02() bool {
	return strings.TrimSpace(t.changedHeader) != t.changedHeader || strings.TrimSpace(t.unchangedHeader) != t.unchangedHeader
}
