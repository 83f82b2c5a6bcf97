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
	return slices.ContainsFunc(c.Members, hasUnprintedRune) || (len(c.Members) > 0 && flavor == FlavorMySQL && strings.HasPrefix(c.Charset, "utf8"))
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
		if !row[1].Valid || !utf8.Valid(stored) || (hasUnprintedRune(label) && label != other) {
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
		found[n-1] = true
		if strings.Contains(labels[n-1], "?") {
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
