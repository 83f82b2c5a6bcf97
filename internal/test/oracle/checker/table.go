package checker

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Table names a captured table and the topic to compare it with.
type Table struct {
	Database, Name string
	// Topic is "" if the table is captured but should not be checked.
	Topic string
	// Contract means that Topic belongs to an entity contract without conditions or event rules. Its
	// fields must be the table's integer and text columns, in order. Each update must change one.
	Contract bool
	// DeadLetters is the topic with the letters of the table's poison rows; see [PoisonPrefix]. Only
	// one table may name it.
	DeadLetters string

	columns          []string
	keys             []bool // whether each column is in the primary key
	layout           layout
	nonTransactional bool // a rollback does not undo the table's changes
}

// Tables returns tables of one database with Debezium's default topic names,
// prefix.database.table.
func Tables(prefix, database string, names ...string) []Table {
	var out []Table
	for _, name := range names {
		out = append(out, Table{Database: database, Name: name, Topic: prefix + "." + database + "." + name})
	}
	return out
}

// loadDefinition queries the table's columns and storage engine.
func (t *Table) loadDefinition(ctx context.Context, db *sql.DB) error {
	rows, err := db.QueryContext(ctx, "SELECT COLUMN_NAME, LOWER(DATA_TYPE), COLUMN_KEY = 'PRI' FROM information_schema.COLUMNS "+
		"WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION", t.Database, t.Name)
	if err != nil {
		return err
	}
	defer rows.Close()
	var kinds []byte
	t.columns, t.keys = nil, nil
	for rows.Next() {
		var name, dataType string
		var key bool
		if err := rows.Scan(&name, &dataType, &key); err != nil {
			return err
		}
		if t.Contract && sqlKind(dataType) == skipped {
			continue
		}
		t.columns, t.keys, kinds = append(t.columns, name), append(t.keys, key), append(kinds, byte(sqlKind(dataType)))
	}
	t.layout = layout(kinds)
	if err := rows.Err(); err != nil {
		return err
	}
	err = db.QueryRowContext(ctx, "SELECT COALESCE(e.TRANSACTIONS, 'NO') <> 'YES' FROM information_schema.TABLES t "+
		"JOIN information_schema.ENGINES e ON e.ENGINE = t.ENGINE WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?", t.Database, t.Name).Scan(&t.nonTransactional)
	if errors.Is(err, sql.ErrNoRows) {
		return fmt.Errorf("the server has no table %s.%s", t.Database, t.Name)
	}
	return err
}

// sqlKind returns how to compare the values of a column, given its DATA_TYPE in
// information_schema. Unlike columnKind, it can distinguish binary from text columns.
func sqlKind(dataType string) kind {
	switch dataType {
	case "tinyint":
		return 1
	case "smallint":
		return 2
	case "mediumint":
		return 3
	case "int":
		return 4
	case "bigint":
		return 8
	case "char", "varchar", "tinytext", "text", "mediumtext", "longtext":
		return text
	}
	return skipped
}

// readRows reads and hashes the table's rows, except poison rows.
func (t *Table) readRows(ctx context.Context, db *sql.DB, m *image) (finalTable, error) {
	f := finalTable{}
	query := "SELECT " + quoteNames(t.columns...) + " FROM " + quoteNames(t.Database) + "." + quoteNames(t.Name)
	rows, err := db.QueryContext(ctx, query)
	if err != nil {
		return f, err
	}
	defer rows.Close()
	values, into := make([]sql.RawBytes, len(t.columns)), make([]any, len(t.columns))
	for i := range values {
		into[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return f, err
		}
		if t.DeadLetters != "" && slices.ContainsFunc(values, isPoison) {
			continue
		}
		row := t.hashRow(m, values)
		f[row] = finalRow{f[row].count + 1, t.formatKey(values)}
	}
	return f, rows.Err()
}

func quoteNames(names ...string) string { return "`" + strings.Join(names, "`,`") + "`" }

func (t *Table) hashRow(m *image, values []sql.RawBytes) uint64 {
	m.reset()
	for i, v := range values {
		switch k := t.layout.kindAt(i); {
		case v == nil:
			m.addNull(k)
		case k == text:
			m.addText(k, v)
		default:
			m.addInteger(k, v)
		}
	}
	return m.sum()
}

func (t *Table) formatKey(values []sql.RawBytes) string {
	var parts []string
	for i, v := range values {
		if t.keys[i] {
			parts = append(parts, string(v))
		}
	}
	return strings.Join(parts, ",")
}
