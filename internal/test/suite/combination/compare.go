package combination

import (
	"bytes"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// comparison compares the records of two connector runs. The zero value allows no difference.
type comparison struct {
	headers *regexp.Regexp // names of the headers that may differ
	fields  *regexp.Regexp // names of the value's fields that may differ
	topics  *regexp.Regexp // topics to which the second run may write extra records
	// skipValues disables the comparison of values and headers. It is set if a transform may
	// move or copy a field that is allowed to differ.
	skipValues bool
	decoder    *decoder // decodes the values; required if some fields may differ
}

// diff describes the first difference between the records of two connector runs, or returns "".
// A run that stops with an error loses its last batch, so its records may end early.
func (c *comparison) diff(want, got result) string {
	// Both runs must fail, or both must succeed. However, if the second run may write extra
	// records, it may fail alone: a transform or converter may reject an extra record.
	if (want.err == nil) != (got.err == nil) && (want.err != nil || c.topics == nil) {
		return fmt.Sprintf("only one session stops\nwant error: %v\ngot error:  %v", want.err, got.err)
	}
	rest := want.records
	for i := range got.records {
		switch r := &got.records[i]; {
		case len(rest) > 0 && c.equal(&rest[0], r):
			rest = rest[1:]
		case c.topics != nil && c.topics.MatchString(r.topic), len(rest) == 0 && want.err != nil:
		case len(rest) == 0:
			return fmt.Sprintf("extra record\ngot  %s", r)
		default:
			return fmt.Sprintf("different record\nwant %s\ngot  %s", &rest[0], r)
		}
	}
	if len(rest) > 0 && got.err == nil {
		return fmt.Sprintf("missing record\nwant %s", &rest[0])
	}
	return ""
}

func sameBytes(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

func (c *comparison) equal(a, b *record) bool {
	if a.topic != b.topic || a.partition != b.partition || a.timestamp != b.timestamp || !sameBytes(a.key, b.key) {
		return false
	}
	return c.skipValues || (c.equalValues(a, b) && slices.EqualFunc(c.otherHeaders(a), c.otherHeaders(b), func(x, y header) bool {
		return x.name == y.name && sameBytes(x.value, y.value)
	}))
}

func (c *comparison) otherHeaders(r *record) []header {
	if c.headers == nil {
		return r.headers
	}
	return slices.DeleteFunc(slices.Clone(r.headers), func(h header) bool { return c.headers.MatchString(h.name) })
}

func (c *comparison) equalValues(a, b *record) bool {
	if isPublished(a.topic) && bytes.Contains(a.value, []byte("/cdcd/"+a.topic)) {
		return bytes.Equal(randomID.ReplaceAll(a.value, nil), randomID.ReplaceAll(b.value, nil))
	}
	if same := sameBytes(a.value, b.value); same || c.fields == nil {
		return same
	}
	x, errX := c.decoder.decode(a, "value", a.value)
	y, errY := c.decoder.decode(b, "value", b.value)
	return errX == nil && errY == nil && reflect.DeepEqual(c.otherFields(x), c.otherFields(y))
}

// structField matches a field in StringConverter's output whose value has no nested struct.
var structField = regexp.MustCompile(`,?[\w.]+=(Struct\{[^{}]*\}|file=[^,]*,pos=\d+|[^,{}]*)`)

// otherFields returns a decoded record value without the fields that the comparison ignores.
func (c *comparison) otherFields(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for name, field := range v {
			if c.fields.MatchString(name) {
				delete(v, name)
			} else {
				v[name] = c.otherFields(field)
			}
		}
	case string:
		return structField.ReplaceAllStringFunc(v, func(field string) string {
			if name, _, _ := strings.Cut(field, "="); c.fields.MatchString(name) {
				return ""
			}
			return field
		})
	}
	return v
}
