package snapshot

import (
	"database/sql"
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/schema"
)

// Key is the key of a row or a range bound, as one SQL literal for each column of Table.Key. It
// contains row values, so it may appear in statements and stored progress but never in a log or
// an error.
type Key []string

// Plain returns the unquoted values, separated by commas.
func (k Key) Plain() string {
	out := make([]string, len(k))
	for i, literal := range k {
		if strings.Contains(literal, "_utf8mb4 x'") {
			out[i] = string(decodeHexLiteral(literal))
		} else {
			out[i] = strings.Trim(literal, "'")
		}
	}
	return strings.Join(out, ",")
}

// keyCodec formats a table's row keys as SQL literals and compares them. It is immutable.
type keyCodec struct {
	table   *schema.Table
	columns []int // indexes into table.Columns
	parts   []keyPart
}

// newKeyCodec returns the codec for the key of t. It returns false if t has no key that
// supports range reads.
func newKeyCodec(t *schema.Table) (keyCodec, bool) { return newKeyCodecFor(t, t.Key) }

// newKeyCodecFor returns the codec for a key made of the given NOT NULL columns. It returns
// false if the columns do not support range reads.
func newKeyCodecFor(t *schema.Table, columns []int) (keyCodec, bool) {
	k := keyCodec{table: t, columns: columns}
	for _, i := range columns {
		p, ok := newKeyPart(t, i)
		if !ok {
			return keyCodec{}, false
		}
		k.parts = append(k.parts, p)
	}
	return k, len(k.parts) > 0
}

// forMySQL56 returns a codec that does not compare strings with "<". If an index holds only a prefix of
// the column, MySQL 5.6 omits the smaller values that have the same prefix as the bound. BINARY and
// VARBINARY columns are not affected.
func (k keyCodec) forMySQL56() keyCodec {
	k.parts = slices.Clone(k.parts)
	for i := range k.parts {
		k.parts[i].avoidsLess = slices.Contains([]schema.Type{
			schema.TypeChar, schema.TypeVarchar, schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob,
		}, k.table.Columns[k.parts[i].column].Type)
	}
	return k
}

// keyOf returns the key of a snapshot or binlog row, which has one value per table column. It
// returns ErrDamaged if a key value is missing.
func (k keyCodec) keyOf(row []event.Value) (Key, error) {
	key := make(Key, len(k.parts))
	for i := range k.parts {
		p := &k.parts[i]
		text, ok := p.literal(&row[p.column])
		if !ok {
			return nil, fmt.Errorf("%w: table %s: missing value for key column %s, which the snapshot needs to identify the row",
				event.ErrDamaged, k.table.ID, k.table.Columns[p.column].Name)
		}
		key[i] = text
	}
	return key, nil
}

// fromClause returns the table name with a FORCE INDEX hint, so that the optimizer cannot
// choose another index that shares the key's leading columns.
func (k keyCodec) fromClause() string { return k.withIndexHint("FORCE") }

// withIndexHint returns the table name with a FORCE or USE hint for the key's index, if there
// is one.
func (k keyCodec) withIndexHint(hint string) string {
	from := schema.Backquoted(k.table.ID)
	for i := range k.table.Indexes {
		ix := &k.table.Indexes[i]
		if ix.Unique && !ix.Expression && slices.EqualFunc(ix.Columns, k.columns, k.isColumn) {
			return from + " " + hint + " INDEX (" + schema.QuoteName(ix.Name) + ")"
		}
	}
	return from
}

func (k keyCodec) isColumn(name string, i int) bool { return k.table.Column(name) == i }

// orderBy returns the ORDER BY clause for the key.
func (k keyCodec) orderBy() string { return "ORDER BY " + k.columnList("") }

// orderByDescending returns the ORDER BY clause for descending key order.
func (k keyCodec) orderByDescending() string { return "ORDER BY " + k.columnList(" DESC") }

func (k keyCodec) columnList(suffix string) string {
	names := make([]string, len(k.parts))
	for i := range k.parts {
		names[i] = k.parts[i].name + suffix
	}
	return strings.Join(names, ", ")
}

// rangeCondition returns the SQL condition for after < key <= to, without the WHERE keyword. A
// nil bound is omitted; if both are nil, the result is "". If a bound has fewer columns than
// the key, only those leading columns are compared.
func (k keyCodec) rangeCondition(after, to Key) string {
	if after == nil || to == nil {
		return boundCondition(k.parts, after, ">", ">") + boundCondition(k.parts, to, "<", "<=")
	}
	var equal []string
	parts := k.parts
	for len(after) > 1 && len(to) > 1 && after[0] == to[0] {
		equal = append(equal, parts[0].comparisonSQL("=", to[0]))
		parts, after, to = parts[1:], after[1:], to[1:]
	}
	return strings.Join(append(equal, boundCondition(parts, after, ">", ">"), boundCondition(parts, to, "<", "<=")), " AND ")
}

// boundCondition returns an SQL condition that compares the key columns with a bound. For
// example, with strict="<" and last="<=", the bound (1, 2) yields:
//
//	(a < 1 OR a = 1 AND b <= 2)
//
// (a, b) <= (1, 2) would be shorter, but the server does not use an index for that form. The
// alternatives must not be nested or preceded by a <= 1. MariaDB 10.11 and 11.8 then skip rows if
// another condition fixes an inner column of the index.
func boundCondition(parts []keyPart, key Key, strict, last string) string {
	switch {
	case key == nil:
		return ""
	case len(key) == 1:
		return parts[0].comparisonSQL(last, key[0])
	}
	alternatives, equal := make([]string, len(key)), ""
	for i, literal := range key {
		operator := strict
		if i == len(key)-1 {
			operator = last
		}
		alternatives[i] = equal + parts[i].comparisonSQL(operator, literal)
		equal += parts[i].comparisonSQL("=", literal) + " AND "
	}
	return "(" + strings.Join(alternatives, " OR ") + ")"
}

// compare orders two keys as the server does. It returns false if only the server can compare
// them, for example because the order depends on a collation.
func (k keyCodec) compare(a, b Key) (int, bool) {
	for i := range k.parts {
		if a[i] == b[i] {
			continue
		}
		if k.parts[i].compare == nil {
			return 0, false
		}
		if c := k.parts[i].compare(a[i], b[i]); c != 0 {
			return c, true
		}
	}
	return 0, true
}

// selectKeys returns a query for the keys in a range. keyFromResult parses its rows.
func (k keyCodec) selectKeys(after, to Key) string { return k.selectFrom(k.fromClause(), after, to) }

func (k keyCodec) selectFrom(from string, after, to Key) string {
	names := make([]string, len(k.parts))
	for i := range k.parts {
		names[i] = k.parts[i].selectExpr
	}
	query := "SELECT " + strings.Join(names, ", ") + " FROM " + from
	if where := k.rangeCondition(after, to); where != "" {
		query += " WHERE " + where
	}
	return query
}

// keyFromResult returns the key in the first columns of a row returned by a selectKeys query.
func (k keyCodec) keyFromResult(row []sql.NullString) Key {
	key := make(Key, len(k.parts))
	for i := range k.parts {
		key[i] = k.parts[i].quote(row[i].String)
	}
	return key
}
