package oracle

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/internal/test/env/sqlgen"
)

// Record is a parsed change event or tombstone.
type Record struct {
	Table     string // "" for a tombstone
	Partition int32
	Offset    int64
	// Partial means that a header lists values that the binlog has omitted. Their NULL may be right by chance.
	Partial bool
	// Definitions contains the versions of the table for which the record may have been written.
	Definitions []*Table

	keyBytes           string
	key, before, after image
}

// image is a key or a row in a record.
type image struct {
	fields map[string]any
	schema schema
}

// Parse parses the key and value of a record. Either may be nil.
func (f Format) Parse(key, value []byte) (*Record, error) {
	var envelope struct {
		Before, After map[string]any
		Source        struct{ Table string }
	}
	var s schema
	r := &Record{keyBytes: string(key)}
	err := errors.Join(f.unmarshal(key, &r.key.schema, &r.key.fields), f.unmarshal(value, &s, &envelope))
	r.Table, r.before, r.after = envelope.Source.Table, image{envelope.Before, s.field("before")}, image{envelope.After, s.field("after")}
	return r, err
}

func (f Format) unmarshal(text []byte, s *schema, payload any) error {
	if text == nil {
		return nil
	}
	if f == Debezium {
		payload = &struct{ Schema, Payload any }{s, payload}
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode(payload)
}

func (im image) names() []string { return slices.Sorted(maps.Keys(im.fields)) }

// encoding returns the encoding that the record's schema declares for a column, or else the current one.
func (im image) encoding(f Format, c *sqlgen.Column) Encoding {
	s := im.schema.field(c.Name)
	if kind := declaredKinds[cmp.Or(s.Name, s.Type)]; kind != "" {
		return Encoding{kind, s.Parameters.Scale}
	}
	return f.Encoding(c)
}

// hasEarlierEncoding reports whether a field's schema declares the encoding of another type, or whether a BIT
// has another number of bytes.
func (im image) hasEarlierEncoding(f Format, c *sqlgen.Column) bool {
	declared, current := im.encoding(f, c).kind, f.Encoding(c).kind
	if text, ok := im.fields[c.Name].(string); ok && declared == "bit" && current == "bit" {
		bits, _ := Size(c)
		b, _ := base64.StdEncoding.DecodeString(text)
		return len(b) != (bits+7)/8
	}
	isReal := declared == "float" && current == "double"
	return im.fields[c.Name] != nil && declared != current && !isReal && !slices.Contains(strings.Split(current, " or "), declared)
}

// decodeField returns false, and a text that equals no stored value, unless the field parses as a column of t.
func (im image) decodeField(t *Table, name string) (string, bool) {
	if c := t.Column(name); c != nil {
		if text, ok := im.encoding(t.Format, c).decode(im.fields[name]); ok {
			return text, true
		}
	}
	return fmt.Sprintf("(unreadable: %v)", im.fields[name]), false
}

func (im image) decode(t *Table) Row {
	row := Row{}
	for name, v := range im.fields {
		if v != nil {
			row[name], _ = im.decodeField(t, name)
		}
	}
	return row
}

// identify returns the record's key in the form of [Row.Identify].
func (r *Record) identify(t *Table) string { return r.key.decode(t).Identify(r.key.names()) }
