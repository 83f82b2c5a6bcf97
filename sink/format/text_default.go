package format

import (
	"slices"
	"strings"

	"cdcd/schema"
	"cdcd/sink/format/internal/exact"
)

// withTextDefault returns column i of t, with a hex default decoded to text. MySQL shows the
// default of a text column in hex if utf8mb3 cannot represent it, as with an emoji. In a key column,
// or with [Config.ExactValues], labels lose the trailing spaces of DDL from the binlog. The table
// is not modified, because a connector with [Config.LegacyKeys] may still publish it as written.
func (enc *Encoder) withTextDefault(t *schema.Table, i int) *schema.Column {
	d, decoded := enc.decodeDefault(&t.Columns[i])
	trim := hasPaddedLabel(&t.Columns[i]) && (enc.cfg.ExactValues || enc.mayBeKey(t, i))
	if (!decoded && !trim) || enc.keepsLegacyBytes(t, i) {
		return &t.Columns[i]
	}
	c := t.Columns[i]
	if decoded {
		c.Default = d
	}
	if trim {
		c.Members, c.Default.Text = exact.StoredLabels(&c), strings.TrimRight(c.Default.Text, " ")
	}
	return &c
}

func hasPaddedLabel(c *schema.Column) bool {
	return c.Charset != "binary" && slices.ContainsFunc(c.Members, func(label string) bool { return strings.HasSuffix(label, " ") })
}

// keptHexDefaults returns the indexes of the columns whose hex default stays undecoded, so that
// record keys match those of cdcd 0.2.
func (enc *Encoder) keptHexDefaults(t *schema.Table) (columns []int) {
	for i := range t.Columns {
		if _, ok := enc.decodeDefault(&t.Columns[i]); ok && enc.keepsLegacyBytes(t, i) {
			columns = append(columns, i)
		}
	}
	return columns
}

// keepsLegacyBytes reports whether column i must keep the default that cdcd 0.2 published. This
// applies if [Config.LegacyKeys] is set and the column may be part of the record key. A
// different default would change the key bytes, because the default appears in the key's schema
// and replaces NULL.
func (enc *Encoder) keepsLegacyBytes(t *schema.Table, i int) bool {
	return enc.cfg.LegacyKeys && enc.mayBeKey(t, i)
}

// decodeDefault decodes a text column's default from a hex literal to text. It returns false
// for any other column or default. If the bytes are not valid text, the result has no default
// value.
func (enc *Encoder) decodeDefault(c *schema.Column) (schema.Default, bool) {
	if c.Default.Kind != schema.DefaultLiteral || c.Default.Quoted || enc.cfg.DecodeText == nil || !holdsText(c.Type) {
		return schema.Default{}, false
	}
	stored, ok := hexLiteral(c.Default.Text)
	if !ok {
		return schema.Default{}, false
	}
	charset, unit := c.Charset, 1
	switch charset {
	case "", "binary": // JSON, and ENUM or SET with binary labels
		charset = "utf8mb4"
	case "ucs2", "utf16", "utf16le":
		unit = 2
	case "utf32":
		unit = 4
	}
	for len(stored)%unit != 0 { // the server pads a short literal on the left
		stored = slices.Insert(stored, 0, 0)
	}
	text, ok := enc.cfg.DecodeText(charset, stored)
	if !ok {
		return schema.Default{Kind: schema.DefaultExpression}, true
	}
	if c.Type == schema.TypeChar {
		text = strings.TrimRight(text, " ")
	}
	return schema.Default{Kind: schema.DefaultLiteral, Text: text, Quoted: true}, true
}

func holdsText(t schema.Type) bool { return isText(t) || t == schema.TypeJSON }
