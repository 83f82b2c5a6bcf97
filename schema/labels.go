package schema

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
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
		if len(c.Members) == 0 || kept && old.Charset == c.Charset {
			continue
		}
		if !c.storesLabels(d.Literals) || kept && !c.readsLabelsOf(old) && convertsCharset(d, flavor) {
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
	return isASCII(strings.Join(c.Members, "")) || strings.HasPrefix(c.Charset, "utf8") && strings.HasPrefix(old.Charset, "utf8")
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

// ReadLabels returns a copy of t in which the server's current labels replace the unknown ones.
// They stay unknown if the server's column differs, or if a query fails; the copy is valid even
// then. The queries read no rows, except before MySQL 8.0: there they search the table for each
// label of the columns listed in scan.
func ReadLabels(ctx context.Context, q Querier, t *Table, scan []int) (_ *Table, failed error) {
	t = t.clone()
	for i := range t.Columns {
		c := &t.Columns[i]
		if !c.UnknownLabels {
			continue
		}
		text := convertedLabel
		if c.Charset == "binary" {
			text = "v" // CONVERT returns "?" for an invalid byte too
		}
		rows, err := queryRows(ctx, q, 2, c.labelsQuery(t.ID, text))
		if err != nil && slices.Contains(scan, i) {
			rows, err = queryRows(ctx, q, 2, c.labelSearches(t.ID)...)
		}
		if err != nil {
			failed = fmt.Errorf("read the labels of column %s.%s: %w", t.ID, c.Name, err)
			continue
		}
		c.setLabels(rows)
	}
	return t, failed
}

// MayHideLabels reports whether the server can store other labels for t although SHOW CREATE TABLE
// agrees with t. It prints "?" for each emoji, and MySQL truncates a label that is invalid in UTF-8.
func (t *Table) MayHideLabels(flavor Flavor) bool {
	return slices.ContainsFunc(t.Columns, func(c Column) bool { return c.mayHideLabels(flavor) })
}

func (c *Column) mayHideLabels(flavor Flavor) bool {
	return slices.ContainsFunc(c.Members, hasUnprintedRune) || len(c.Members) > 0 && flavor == FlavorMySQL && strings.HasPrefix(c.Charset, "utf8")
}

func hasUnprintedRune(label string) bool {
	return strings.ContainsFunc(label, func(r rune) bool { return r > maxPrintedRune })
}

// FindOtherLabels returns the columns whose labels differ on the server in a way that SHOW CREATE TABLE
// hides; see [Table.MayHideLabels]. Set fromRows before MySQL 8.0, which reveals a label only in a row.
// The result then covers the first 100,000 rows.
func (t *Table) FindOtherLabels(ctx context.Context, q Querier, flavor Flavor, fromRows bool) (columns []string, _ error) {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.mayHideLabels(flavor) {
			if differ, err := c.hasOtherLabels(ctx, q, t.ID, fromRows); err != nil {
				return nil, err
			} else if differ {
				columns = append(columns, c.Name)
			}
		}
	}
	return columns, nil
}

func (c *Column) hasOtherLabels(ctx context.Context, q Querier, id ID, fromRows bool) (bool, error) {
	text := convertedLabel
	if strings.HasPrefix(c.Charset, "utf8") {
		text = "v" // CONVERT may truncate an invalid label too
	}
	query := c.labelsQuery(id, text)
	if fromRows {
		query = c.usedLabelsQuery(id, text)
	}
	rows, err := q.Ask(ctx, query)
	for _, row := range rows {
		n, _ := strconv.Atoi(row[0].String)
		if len(row) < 2 || n < 1 || n > len(c.Members) {
			return false, errUnexpectedResult
		}
		stored, _ := hex.DecodeString(row[1].String) // the result of HEX is well-formed
		label, other := strings.TrimRight(c.Members[n-1], " "), strings.TrimRight(string(stored), " ")
		if !row[1].Valid || !utf8.Valid(stored) || hasUnprintedRune(label) && label != other {
			return true, nil
		}
	}
	return false, err
}

const convertedLabel = "CONVERT(v USING utf8mb4)"

// labelsQuery returns a query for the number and the hexadecimal text of each label. text is an
// expression of the label v.
//
// A recursive CTE takes its column types from its non-recursive part, so the server converts the
// numbers that are stored in v to labels. MySQL 8.0 keeps the ENUM or SET type only if it follows
// a NULL. The shift makes n a BIGINT. Each row produces two more, which keeps the recursion shallow.
func (c *Column) labelsQuery(id ID, text string) string {
	value := "2*n+b"
	if c.Type == TypeSet {
		value = "1<<(2*n+b-1)"
	}
	return fmt.Sprintf("WITH RECURSIVE labels (n, v) AS (SELECT 0 << 0, NULL UNION ALL SELECT 0, %s FROM %s WHERE FALSE"+
		" UNION ALL SELECT 2*n+b, %s FROM labels, (SELECT 0 AS b UNION ALL SELECT 1) AS bits WHERE 2*n+b BETWEEN 1 AND %d)"+
		" SELECT /*+ SET_VAR(cte_max_recursion_depth=1000) */ n, HEX(%s) FROM labels WHERE n > 0", QuoteName(c.Name), Backquoted(id), value, len(c.Members), text)
}

// usedLabelsQuery is like labelsQuery, but returns only the labels of the table's first rows.
func (c *Column) usedLabelsQuery(id ID, text string) string {
	sample := fmt.Sprintf("(SELECT %s AS v FROM %s LIMIT 100000) AS sample", QuoteName(c.Name), Backquoted(id))
	if c.Type == TypeEnum {
		return fmt.Sprintf("SELECT DISTINCT v+0, HEX(%s) FROM %s WHERE v+0 > 0", text, sample)
	}
	return fmt.Sprintf("SELECT DISTINCT BIT_COUNT(CAST(v AS UNSIGNED)-1)+1, HEX(%s) FROM %s WHERE BIT_COUNT(v) = 1", text, sample)
}

// labelSearches returns statements that read each label with a "?" from a row that contains it.
// Their results have the columns of labelsQuery.
func (c *Column) labelSearches(id ID) (statements []string) {
	name := QuoteName(c.Name)
	for i, label := range c.Members {
		if !strings.Contains(label, "?") {
			continue
		}
		value, condition := "CONVERT("+name+" USING utf8mb4)", fmt.Sprintf("%s = %d", name, i+1)
		if c.Type == TypeSet {
			bit := uint64(1) << i
			value = fmt.Sprintf("SUBSTRING_INDEX(SUBSTRING_INDEX(%s, ',', BIT_COUNT(%s & %d)), ',', -1)", value, name, bit|(bit-1))
			condition = fmt.Sprintf("%s & %d", name, bit)
		}
		statements = append(statements, fmt.Sprintf("SELECT %d, HEX(%s) FROM %s WHERE %s LIMIT 1", i+1, value, Backquoted(id), condition))
	}
	return statements
}

// setLabels replaces c's labels with the result of a query. It changes nothing unless the result
// contains every label with a "?", and agrees with all printed labels.
func (c *Column) setLabels(rows [][]string) {
	labels, found := slices.Clone(c.Members), make([]bool, len(c.Members))
	for _, row := range rows {
		n, _ := strconv.Atoi(row[0])
		label, err := hex.DecodeString(row[1])
		if c.Charset == "binary" && !utf8.Valid(label) {
			if label = []byte(string([]rune(string(label)))); slices.Contains(labels, string(label)) { // as in decodeLabels
				return
			}
		}
		if n < 1 || n > len(labels) || err != nil || !utf8.Valid(label) || c.printedLabel(string(label)) != c.printedLabel(c.Members[n-1]) {
			return
		}
		if found[n-1] = true; strings.Contains(labels[n-1], "?") {
			labels[n-1] = string(label)
		}
	}
	for i, label := range c.Members {
		if !found[i] && strings.Contains(label, "?") {
			return
		}
	}
	c.Members, c.UnknownLabels = labels, false
	c.ExactLabels = c.mayHavePrintedLabels()
}

// loadLabels reads the unknown labels of a table that was just loaded. A failure leaves them
// unknown, because it may concern only this table, such as a missing SELECT privilege.
func (t *Tracker) loadLabels(ctx context.Context, q Querier, id ID, scanKey bool) {
	tb := t.Table(id)
	if tb == nil || !tb.HasUnknownLabels() {
		return
	}
	var scan []int
	if scanKey {
		scan = tb.Key
	}
	tb, _ = ReadLabels(ctx, q, tb, scan)
	t.Replace(tb)
}

// Replace makes tb its table's current definition without a new version number. Use it only if
// the definition has not been stored yet, or if tb differs only in [Column.UnknownLabels].
func (t *Tracker) Replace(tb *Table) { t.tables[tb.ID] = tb }
