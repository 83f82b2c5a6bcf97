package schema

import (
	"cmp"
	"fmt"
	"strings"
)

// SQL returns the table definition as a CREATE TABLE statement that [Tracker.Define] can parse.
// Expressions, such as those of generated columns, are not stored and are printed as 1. Foreign
// key references are omitted.
func (t *Table) SQL() string {
	if t.Sequence {
		return "CREATE SEQUENCE " + Backquoted(t.ID)
	}
	var lines []string
	for i := range t.Columns {
		lines = append(lines, "  "+t.Columns[i].definitionSQL())
	}
	for i := range t.Indexes {
		lines = append(lines, "  "+t.Indexes[i].definitionSQL())
	}
	return "CREATE TABLE " + Backquoted(t.ID) + " (\n" + strings.Join(lines, ",\n") + "\n)" + t.optionsSQL()
}

func (t *Table) optionsSQL() string {
	text := " ENGINE=" + cmp.Or(t.Engine, "InnoDB") + " DEFAULT CHARSET=" + t.Charset
	if t.Collation != "" {
		text += " COLLATE=" + t.Collation
	}
	if t.Comment != "" {
		text += " COMMENT=" + QuoteText(t.Comment)
	}
	return text
}

func (c *Column) definitionSQL() string {
	parts := []string{QuoteName(c.Name), c.typeSQL()}
	add := func(cond bool, text string) {
		if cond {
			parts = append(parts, text)
		}
	}
	add(c.Unsigned, "UNSIGNED")
	add(c.Zerofill, "ZEROFILL")
	add(c.Charset != "", "CHARACTER SET "+c.Charset)
	add(c.Collation != "", "COLLATE "+c.Collation)
	add(c.Type.isBinary() && typeNames[firstWord(c.TypeText)].isCharacter(), "CHARACTER SET binary")
	add(c.Generated, "GENERATED ALWAYS AS (1) VIRTUAL")
	add(c.Nullable && !c.AutoIncrement, "NULL")
	add(!c.Nullable, "NOT NULL")
	add(c.Default.Kind != DefaultNone, "DEFAULT "+c.Default.valueSQL(c.Scale))
	add(c.OnUpdate, "ON UPDATE CURRENT_TIMESTAMP"+fractionSQL(c.Scale))
	add(c.AutoIncrement, "AUTO_INCREMENT")
	add(c.Nullable && c.AutoIncrement, "NULL") // the later attribute applies
	add(c.Invisible, "INVISIBLE")
	add(c.SRID != 0, fmt.Sprintf("SRID %d", c.SRID))
	add(c.Comment != "", "COMMENT "+quoteWritten(c.Comment))
	return strings.Join(parts, " ")
}

func firstWord(s string) string {
	word, _, _ := strings.Cut(s, " ")
	return word
}

// typeSQL returns the column's type with its parenthesized arguments. SERIAL is printed as
// BIGINT, because SERIAL implies a unique index that is already printed separately.
func (c *Column) typeSQL() string {
	switch {
	case c.TypeText == "SERIAL":
		return "BIGINT"
	case c.Members != nil:
		labels := make([]string, len(c.Members))
		for i, m := range c.Members {
			labels[i] = QuoteText(m)
		}
		return c.TypeText + "(" + strings.Join(labels, ",") + ")"
	case c.Length >= 0 && c.Scale >= 0:
		return fmt.Sprintf("%s(%d,%d)", c.TypeText, c.Length, c.Scale)
	case c.Length >= 0:
		return fmt.Sprintf("%s(%d)", c.TypeText, c.Length)
	}
	return c.TypeText + fractionSQL(c.Scale)
}

// TypeWithoutLabels returns the column's type for messages, which must not contain SQL literals.
func (c *Column) TypeWithoutLabels() string {
	switch {
	case c.Members != nil:
		return c.TypeText
	case c.Unsigned:
		return c.typeSQL() + " UNSIGNED"
	}
	return c.typeSQL()
}

// fractionSQL formats a fractional-second precision as "(n)", or "" if it is unset.
func fractionSQL(digits int) string {
	if digits < 0 {
		return ""
	}
	return fmt.Sprintf("(%d)", digits)
}

func (d *Default) valueSQL(scale int) string {
	switch d.Kind {
	case DefaultNull:
		return "NULL"
	case DefaultNow:
		return "CURRENT_TIMESTAMP" + fractionSQL(scale)
	case DefaultLiteral:
		if d.Quoted {
			return quoteWritten(d.Text)
		}
		return d.Text
	case DefaultNone, DefaultExpression:
	}
	return "(1)"
}

// quoteWritten quotes a string that still contains its original escape sequences.
func quoteWritten(s string) string {
	if strings.Contains(strings.NewReplacer("''", "", `\\`, "", `\'`, "").Replace(s), "'") {
		return `"` + s + `"`
	}
	return "'" + s + "'"
}

func (ix *Index) definitionSQL() string {
	kind := "KEY " + QuoteName(ix.Name)
	switch {
	case ix.IsPeriod():
		kind = "PERIOD FOR " + QuoteName(strings.TrimPrefix(ix.Name, periodPrefix))
	case ix.Name == primary:
		kind = "PRIMARY KEY"
	case ix.Unique:
		kind = "UNIQUE " + kind
	}
	var parts []string
	for _, name := range ix.Columns {
		parts = append(parts, QuoteName(name))
	}
	if ix.Expression {
		parts = append(parts, "((1))")
	}
	text := kind + " (" + strings.Join(parts, ",") + ")"
	if ix.Hash {
		text += " USING HASH"
	}
	return text
}
