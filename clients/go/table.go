package cdcd

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Table writes changes to an application table, through a [Ledger] of the same name.
type Table struct {
	dialect      Dialect
	ledger       *Ledger
	name, quoted string
	columns      []column // the key columns come first
	keyLength    int
}

type column struct {
	name, source string
	convert      func(any) (any, error)
}

func (c column) readValue(r Record, row Row) (any, error) {
	value := row[c.source]
	if value == nil || c.convert == nil {
		return value, nil
	}
	value, err := c.convert(value)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", r.errorf("cannot convert column %s", c.source), err)
	}
	return value, nil
}

// NewTable describes a table that has key as its primary key, the other columns, and
// cdcd_revision BIGINT NOT NULL.
func NewTable(d Dialect, name string, key, columns []string) *Table {
	t := &Table{dialect: d, ledger: NewLedger(d, name), name: name, quoted: d.quote(name), keyLength: len(key)}
	for _, name := range slices.Concat(key, columns) {
		t.columns = append(t.columns, column{name: name, source: name})
	}
	return t
}

// WithSchema returns a copy for the table of this name in another schema. Its ledger is named
// schema.name.
func (t *Table) WithSchema(schema string) *Table {
	table := *t
	table.ledger = NewLedger(t.dialect, schema+"."+t.name)
	table.quoted = t.dialect.quote(schema) + "." + t.dialect.quote(t.name)
	return &table
}

// WithColumn returns a copy that fills the column name from the source's column source. The
// column is added unless the table lists it. If convert is not nil, it is applied to values other
// than NULL.
func (t *Table) WithColumn(name, source string, convert func(value any) (any, error)) *Table {
	table := *t
	table.columns = slices.Clone(t.columns)
	if i := slices.IndexFunc(t.columns, func(c column) bool { return c.name == name }); i >= 0 {
		table.columns[i] = column{name, source, convert}
	} else {
		table.columns = append(table.columns, column{name, source, convert})
	}
	return &table
}

// Install is [Ledger.Install]. You create the table itself.
func (t *Table) Install(ctx context.Context, tx *sql.Tx) error { return t.ledger.Install(ctx, tx) }

// Apply writes a change and returns true, unless it or a later one was applied. [ErrRecord] leaves
// the database unchanged. Roll back after any other error.
func (t *Table) Apply(ctx context.Context, tx *sql.Tx, c Change) (bool, error) {
	applied, err := t.ApplyAll(ctx, tx, []Change{c})
	return err == nil && applied[0], err
}

// ApplyAll is like [Table.Apply] for each change in order, but needs few statements. [ErrRecord]
// refuses all changes.
func (t *Table) ApplyAll(ctx context.Context, tx *sql.Tx, changes []Change) ([]bool, error) {
	entries, rows := make([]entry, len(changes)), make([][]any, len(changes))
	for i, c := range changes {
		entries[i].Change = c
		rows[i], entries[i].invalid = t.readValues(c)
	}
	admitted, err := t.ledger.admitAll(ctx, tx, entries)
	if err != nil {
		return nil, err
	}
	if err := t.write(ctx, tx, entries, rows); err != nil {
		return nil, err
	}
	return admitted, nil
}

// Purge is [Ledger.Purge].
func (t *Table) Purge(ctx context.Context, tx *sql.Tx, retention time.Duration) (int64, error) {
	return t.ledger.Purge(ctx, tx, retention)
}

// DeleteStale is [Ledger.DeleteStale]. It also deletes the rows up to and including revision, and
// returns their number. Pass the table's largest revision from before a complete snapshot, after
// applying that snapshot.
func (t *Table) DeleteStale(ctx context.Context, tx *sql.Tx, revision int64) (int64, error) {
	if err := t.ledger.DeleteStale(ctx, tx, revision); err != nil {
		return 0, err
	}
	return t.dialect.execCount(ctx, tx, "DELETE FROM "+t.quoted+" WHERE cdcd_revision <= ?", revision)
}

// SwitchStream is [Ledger.SwitchStream]. Rows stay, with cdcd_revision 0 until the new stream
// writes them.
func (t *Table) SwitchStream(ctx context.Context, tx *sql.Tx, stream string) (bool, error) {
	if switched, err := t.ledger.SwitchStream(ctx, tx, stream); !switched {
		return false, err
	}
	err := t.dialect.exec(ctx, tx, "UPDATE "+t.quoted+" SET cdcd_revision = 0")
	return err == nil, err
}

// readValues returns the key for a delete, and the key, the columns and the revision for an upsert.
func (t *Table) readValues(c Change) (_ []any, err error) {
	if c.Op == Truncate {
		return nil, nil
	}
	values, key := make([]any, len(t.columns), len(t.columns)+1), make([]string, t.keyLength)
	for i := range key {
		key[i] = t.columns[i].source
	}
	if len(key) != len(c.Key) || slices.ContainsFunc(key, func(name string) bool { return c.Key[name] == nil }) {
		return nil, c.Record.errorf("the key must be (%s), without NULL", strings.Join(key, ", "))
	}
	for i := range key {
		if values[i], err = t.columns[i].readValue(c.Record, c.Key); err != nil {
			return nil, err
		}
	}
	if c.Op == Delete {
		return values[:len(key)], nil
	}
	unavailable := "," + strings.Join(c.Unavailable, ",") + "," // the header does not escape a comma in a name
	for i, column := range t.columns[len(key):] {
		if _, ok := c.After[column.source]; !ok {
			return nil, c.Record.errorf("no column %s: add a value to the change", column.source)
		}
		if strings.Contains(unavailable, ","+column.source+",") {
			return nil, c.Record.errorf("the value of column %s is unavailable: set binlog_row_image=FULL and snapshot the table", column.source)
		}
		if values[len(key)+i], err = column.readValue(c.Record, c.After); err != nil {
			return nil, err
		}
	}
	return append(values, c.Revision), nil
}

// write applies the last admitted entry of each key, and the last admitted TRUNCATE.
func (t *Table) write(ctx context.Context, tx *sql.Tx, entries []entry, rows [][]any) error {
	latest := map[string]int{}
	for i, e := range entries {
		if e.admitted {
			latest[e.keyHash] = i
		}
	}
	var deletes, upserts [][]any
	var truncated int64
	for i, e := range entries {
		switch {
		case !e.admitted || latest[e.keyHash] != i:
		case e.Op == Truncate:
			truncated = e.Revision
		case e.Op == Delete:
			deletes = append(deletes, rows[i])
		default:
			upserts = append(upserts, rows[i])
		}
	}
	if err := t.deleteRows(ctx, tx, deletes); err != nil {
		return err
	}
	if err := t.upsertRows(ctx, tx, upserts); err != nil || truncated == 0 {
		return err
	}
	return t.dialect.exec(ctx, tx, "DELETE FROM "+t.quoted+" WHERE cdcd_revision < ?", truncated)
}

func (t *Table) deleteRows(ctx context.Context, tx *sql.Tx, keys [][]any) error {
	match := strings.Join(t.quoteColumns()[:t.keyLength], " = ? AND ") + " = ?"
	for condition, values := range splitRows(match, " OR ", keys) {
		if err := t.dialect.exec(ctx, tx, "DELETE FROM "+t.quoted+" WHERE "+condition, values...); err != nil {
			return err
		}
	}
	return nil
}

func (t *Table) upsertRows(ctx context.Context, tx *sql.Tx, rows [][]any) error {
	names := t.quoteColumns()
	var assignments []string
	for _, name := range names[t.keyLength:] {
		assignments = append(assignments, name+" = "+t.dialect.insertedValue(name))
	}
	for marks, values := range splitRows("(?"+strings.Repeat(", ?", len(names)-1)+")", ", ", rows) {
		statement := "INSERT INTO " + t.quoted + " (" + strings.Join(names, ", ") + ") VALUES " + marks +
			t.dialect.onConflict(strings.Join(names[:t.keyLength], ", ")) + strings.Join(assignments, ", ")
		if err := t.dialect.exec(ctx, tx, statement, values...); err != nil {
			return err
		}
	}
	return nil
}

// quoteColumns returns the names of all columns, with cdcd_revision last.
func (t *Table) quoteColumns() []string {
	names := make([]string, 0, len(t.columns)+1)
	for _, c := range t.columns {
		names = append(names, t.dialect.quote(c.name))
	}
	return append(names, t.dialect.quote("cdcd_revision"))
}
