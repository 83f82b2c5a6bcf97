package oracle

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/sqlgen"
)

// Table is a table with its rows, and the settings that determine its records.
type Table struct {
	*sqlgen.Table

	Rows      []Row
	Format    Format
	Hidden    string   // a column that must not be published, or ""
	CustomKey []string // from message.key.columns
}

// Row maps column names to values in the common text. It has no entry for NULL, so a record that
// predates a column equals a row in which that column is NULL.
type Row map[string]string

// Quote returns NULL or the quoted value of a column.
func (r Row) Quote(column string) string {
	if text, ok := r[column]; ok {
		return strconv.Quote(text)
	}
	return "NULL"
}

// Identify returns the names and values of some columns, as one string.
func (r Row) Identify(columns []string) string {
	var parts []string
	for _, name := range slices.Sorted(slices.Values(columns)) {
		parts = append(parts, name+"="+r.Quote(name))
	}
	return strings.Join(parts, ",")
}

// KeyColumns returns the columns of the record key. It returns nil if there is no key, or if the key is one
// of several unique indexes, whose order information_schema does not show.
func (t *Table) KeyColumns() []string {
	if t.CustomKey != nil {
		return t.CustomKey
	}
	mayBeNull := func(name string) bool { return t.Column(name) == nil || t.Column(name).Nullable }
	var unique [][]string
	for _, ix := range t.Indexes {
		if ix.Name == "PRIMARY" {
			return ix.Columns
		}
		if ix.Unique && !slices.ContainsFunc(ix.Columns, mayBeNull) {
			unique = append(unique, ix.Columns)
		}
	}
	if len(unique) != 1 {
		return nil
	}
	return unique[0]
}

// Select reads all rows. The session must have the server's time zone, on which virtual columns can depend.
func Select(ctx context.Context, q mysqltest.Queryer, t *sqlgen.Table) ([]Row, error) {
	var list []string
	for _, c := range t.Columns {
		list = append(list, strings.ReplaceAll(selectExpression(&c), "?", sqlgen.Quote(c.Name)))
	}
	selected, err := mysqltest.Query(ctx, q, "SELECT "+strings.Join(list, ", ")+" FROM "+t.Quoted())
	rows := make([]Row, len(selected))
	for n, values := range selected {
		rows[n] = Row{}
		for i, c := range t.Columns {
			if values[i].Valid {
				rows[n][c.Name] = formatSelected(&c, values[i].String)
			}
		}
	}
	return rows, err
}

// selectExpression returns an expression that neither the server nor the driver rounds or pads.
func selectExpression(c *sqlgen.Column) string {
	switch Kind(c) {
	case "integer", "year", "decimal":
		return "CONCAT(? + 0)"
	case "bit":
		return "CONCAT(CAST(? AS UNSIGNED))"
	case "float", "double":
		if strings.Contains(c.ColumnType, "double(") { // its value is the rounded one
			return "CONCAT(?)"
		}
		return "CONCAT(? + 0e0)"
	case "timestamp":
		return "IF(CONCAT(?) LIKE '0000%', 0, UNIX_TIMESTAMP(?))"
	case "bytes", "geometry", "vector":
		return "LOWER(HEX(?))"
	}
	return "CONVERT(? USING utf8mb4)"
}

func formatSelected(c *sqlgen.Column, s string) string {
	switch Kind(c) {
	case "decimal", "time", "datetime":
		s = trimFraction(s)
	case "float", "double":
		s, _ = formatFloat(s, 64)
	case "json":
		s, _ = formatJSON(s)
	case "timestamp":
		if d, _ := time.ParseDuration(s + "s"); d > 0 {
			return formatInstant(time.Unix(0, 0).Add(d))
		}
		return "0000-00-00 00:00:00"
	}
	return s
}
