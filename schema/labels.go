package schema

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// maxPrintedRune is the last character that SHOW CREATE TABLE can print in a label.
const maxPrintedRune = 0xFFFF

// printedLabel returns an ENUM or SET label as SHOW CREATE TABLE prints it: without trailing
// spaces, and with "?" for each character that utf8mb3 lacks.
func (c *Column) printedLabel(label string) string {
	var b strings.Builder
	for _, r := range strings.TrimRight(label, " ") {
		switch {
		case r == utf8.RuneError && c.Charset == "binary": // an invalid byte
			b.WriteByte('?')
		case r <= maxPrintedRune || !c.storesAllCharacters():
			b.WriteRune(r)
		case c.Charset == "binary": // MariaDB replaces each byte
			b.WriteString("????")
		default:
			b.WriteByte('?')
		}
	}
	return b.String()
}

// isIntactLabel reports whether SHOW CREATE TABLE prints an undamaged label of c as the given string.
func (c *Column) isIntactLabel(declared, printed string) bool {
	printed = strings.TrimRight(printed, " ")
	return printed == strings.TrimRight(declared, " ") || printed == c.printedLabel(declared)
}

// printsLabelAs reports whether SHOW CREATE TABLE can print a declared label of c as the given string.
//
// The server may damage the characters outside ASCII. It stores "?" for those that the character
// set lacks. CONVERT TO CHARACTER SET keeps their bytes, which then mean other characters or none.
func (c *Column) printsLabelAs(declared, printed string) bool {
	if c.isIntactLabel(declared, printed) {
		return true
	}
	declared, printed = strings.TrimRight(declared, " "), strings.TrimRight(printed, " ")
	prefix := asciiPrefix(declared)
	rest, ok := strings.CutPrefix(printed, prefix)
	switch {
	case !ok || prefix == declared:
		return false
	case rest == "": // MySQL stops printing at an invalid byte
		return strings.HasPrefix(c.Charset, "utf8")
	case rest[0] != '?' && rest[0] < utf8.RuneSelf:
		return false
	case strings.Count(printed, "?") > strings.Count(declared, "?"), !utf8.ValidString(printed):
		return true
	}
	// Each byte of UTF-8 has become a character.
	return c.Charset != "binary" && charsetWidth(c.Charset) == 1 && utf8.RuneCountInString(printed) == len(declared)
}

// isUnconvertedLabel reports whether a label in the binlog is the declared one in a former character
// set, as CONVERT TO CHARACTER SET leaves it. c has a UTF-8 character set, in which the label is invalid.
func (c *Column) isUnconvertedLabel(logged, declared string) bool {
	isValid := utf8.ValidString(logged) && (c.Charset != "utf8mb3" || !hasUnprintedRune(logged))
	rest, ok := strings.CutPrefix(declared, asciiPrefix(logged))
	// A definition from MariaDB has "?" for an invalid byte, which marks the labels as unknown. One from
	// MySQL ends there, and is rejected because nothing else would reveal the truncated label.
	return !isValid && ok && rest != "" && (rest[0] == '?' || rest[0] >= utf8.RuneSelf)
}

// repertoire is an optional extension of [Encoder].
type repertoire interface {
	// Stores reports whether the named character set certainly contains all characters of text.
	Stores(charset, text string) bool
}

// LabelsDamagedBy returns the columns whose labels the server may have damaged when a statement changed
// the definition before into t. before is nil for a new table.
func (t *Table) LabelsDamagedBy(d DDL, flavor Flavor, before *Table) (columns []string) {
	for i := range t.Columns {
		c, old := &t.Columns[i], &Column{}
		if before != nil && before.Column(c.Name) >= 0 {
			old = &before.Columns[before.Column(c.Name)]
		}
		kept := slices.Equal(old.Members, c.Members)
		if len(c.Members) == 0 || (kept && old.Charset == c.Charset) {
			continue
		}
		if !c.storesLabels(d.Literals) || (kept && !c.readsLabelsOf(old) && convertsCharset(d, flavor)) {
			columns = append(columns, c.Name)
		}
	}
	return columns
}

func convertsCharset(d DDL, flavor Flavor) bool {
	_, tokens := scanStatement(d, flavor)
	return indexKeywords(tokens, "CONVERT", "TO") >= 0
}

// storesLabels reports whether c's character set contains all characters of its labels.
func (c *Column) storesLabels(literals Encoder) bool {
	text := strings.Join(c.Members, "")
	switch {
	case isASCII(text), c.storesAllCharacters():
		return true
	case c.Charset == "utf8mb3", c.Charset == "ucs2":
		return !hasUnprintedRune(text)
	}
	r, ok := literals.(repertoire)
	return ok && r.Stores(c.Charset, text)
}

// readsLabelsOf reports whether the bytes of old's labels have the same meaning in c's character set.
func (c *Column) readsLabelsOf(old *Column) bool {
	wide := []string{"ucs2", "utf16", "utf16le", "utf32"}
	if slices.Contains(wide, c.Charset) || slices.Contains(wide, old.Charset) {
		return false
	}
	return isASCII(strings.Join(c.Members, "")) || (strings.HasPrefix(c.Charset, "utf8") && strings.HasPrefix(old.Charset, "utf8"))
}

// asciiPrefix returns s up to its first byte outside ASCII.
func asciiPrefix(s string) string {
	if i := strings.IndexFunc(s, func(r rune) bool { return r >= utf8.RuneSelf }); i >= 0 {
		return s[:i]
	}
	return s
}

func (c *Column) storesAllCharacters() bool {
	return slices.Contains([]string{"utf8mb4", "utf16", "utf16le", "utf32", "gb18030", "binary"}, c.Charset)
}

// mayHavePrintedLabels reports whether a "?" in c's labels may stand for another character.
func (c *Column) mayHavePrintedLabels() bool {
	return slices.ContainsFunc(c.Members, func(label string) bool { return strings.Contains(label, "?") }) && c.storesAllCharacters() &&
		!slices.ContainsFunc(c.Members, hasUnprintedRune)
}

// WithUnknownLabels returns t with [Column.UnknownLabels] set wherever the labels may come from
// SHOW CREATE TABLE. Call it for a stored definition, which lacks that field. It returns t
// itself if no column is affected.
func (t *Table) WithUnknownLabels() *Table {
	marked := t
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.UnknownLabels && !c.ExactLabels && c.mayHavePrintedLabels() {
			marked = marked.clone()
			marked.Columns[i].UnknownLabels = true
		}
	}
	return marked
}

// HasUnknownLabels reports whether a column has [Column.UnknownLabels] set.
func (t *Table) HasUnknownLabels() bool {
	return slices.ContainsFunc(t.Columns, func(c Column) bool { return c.UnknownLabels })
}

// SameLabels reports whether two tables have the same ENUM and SET labels in each column.
func (t *Table) SameLabels(o *Table) bool {
	return slices.EqualFunc(t.Columns, o.Columns, func(a, b Column) bool { return slices.Equal(a.Members, b.Members) })
}

// Replace makes tb its table's current definition without a new version number. Use it only if
// the definition has not been stored yet, or if tb differs only in [Column.UnknownLabels].
func (t *Tracker) Replace(tb *Table) { t.tables[tb.ID] = tb }
