package format

import (
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// enumColumn maps an ENUM to its label, as stored by the server.
// Source: io.debezium.data.Enum, BinlogValueConverters.convertEnumToString.
func (enc *Encoder) enumColumn(c *schema.Column) column {
	return column{
		schema:   enc.enumSchema("io.debezium.data.Enum", c.Members),
		accepts:  shape.KindsOf(event.Enum, event.String),
		streamed: shape.LabelReading{Members: c.Members},
		literal:  textLiteral,
		exactLiteral: func(d schema.Default) (event.Value, bool) {
			i := memberIndex(c.Members, d.Text)
			return event.Value{Kind: event.Enum, Num: uint64(i + 1)}, i >= 0
		},
		zero: shape.Text(""),
	}
}

// setColumn maps SET to its chosen labels, joined by commas.
// Source: io.debezium.data.EnumSet, BinlogValueConverters.convertSetToString.
func (enc *Encoder) setColumn(c *schema.Column) column {
	return column{
		schema:   enc.enumSchema("io.debezium.data.EnumSet", c.Members),
		accepts:  shape.KindsOf(event.Set, event.String),
		streamed: shape.LabelsReading{Members: c.Members},
		literal:  textLiteral,
		exactLiteral: func(d schema.Default) (event.Value, bool) {
			bits, ok := memberBits(c.Members, d.Text)
			return event.Value{Kind: event.Set, Num: bits}, ok
		},
		zero: shape.Text(""),
	}
}

func (enc *Encoder) enumSchema(name string, members []string) shape.Schema {
	return *shape.Logical(shape.String, name, shape.Param{Key: "allowed", Value: enc.joinAllowedLabels(members)})
}

// memberIndex returns the index of an ENUM or SET label in members, or -1 if it is absent. It
// ignores case and trailing spaces, as the server does in most collations.
func memberIndex(members []string, label string) int {
	label = strings.TrimRight(label, " ")
	return slices.IndexFunc(members, func(m string) bool { return strings.EqualFold(strings.TrimRight(m, " "), label) })
}

// memberBits converts the labels of a SET default to a bit mask.
func memberBits(members []string, labels string) (bits uint64, ok bool) {
	if labels == "" {
		return 0, true
	}
	for label := range strings.SplitSeq(labels, ",") {
		i := memberIndex(members, label)
		if i < 0 {
			return 0, false
		}
		bits |= 1 << i
	}
	return bits, true
}

// joinAllowedLabels returns the schema's "allowed" parameter. It escapes commas and backslashes
// with a backslash.
// Source: Debezium 3.7.1, io.debezium.data.EnumeratedValues.
func (enc *Encoder) joinAllowedLabels(members []string) string {
	backslash := `\\`
	if enc.cfg.Release == Debezium37 { // Debezium 3.7 escapes backslashes twice
		backslash += backslash
	}
	escaped := make([]string, len(members))
	for i, m := range members {
		escaped[i] = strings.NewReplacer(`\`, backslash, ",", `\,`).Replace(m)
	}
	return strings.Join(escaped, ",")
}
