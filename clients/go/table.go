package cdcd

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Table writes changes to a table in the consumer's database. It skips duplicate and outdated
// changes by using a [Ledger] that is named after the table.
//
// Different keys arrive in any order, so the table should have no other unique key and no foreign
// key. On MySQL, a text key needs a binary collation.
//
// Shards can share a Table if their keys are distinct and they are never truncated. Otherwise use
// one Table per shard and a UNION ALL view. Select it by the change's Source, and skip
// tombstones, which have none.
type Table struct {
	dialect      Dialect
	ledger       *Ledger
	name, quoted string
	columns      []column // the target table's columns, primary key first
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

// NewTable returns a writer for an existing table. The key argument lists its primary key
// columns, and the columns argument lists the others. The table must also have the column
// cdcd_revision BIGINT NOT NULL.
func NewTable(d Dialect, name string, key, columns []string) *Table {
	t := &Table{dialect: d, ledger: NewLedger(d, name), name: name, quoted: d.quote(name), keyLength: len(key)}
	for _, name := range slices.Concat(key, columns) {
		t.columns = append(t.columns, column{name: name, source: name})
	}
	return t
}

// WithSchema returns a copy of t that writes to the table of the same name in the given
// database schema. The copy uses a separate [Ledger], named "schema.table".
//
// The ledger's own tables stay in the default schema. A dot in a table name does not select a
// schema.
func (t *Table) WithSchema(schema string) *Table {
	table := *t
	table.ledger = NewLedger(t.dialect, schema+"."+t.name)
	table.quoted = t.dialect.quote(schema) + "." + t.dialect.quote(t.name)
	return &table
}

// WithColumn returns a copy of t that fills a target column (name) from a column of the source
// table (source). The target column is added to t's column list if it is missing. If convert is
// not nil, it is applied to values other than NULL.
//
// A conversion must keep keys distinct. Its errors are wrapped in ErrRecord.
//
// In JSON without schemas, decode binary columns from base64, and convert FLOAT and DOUBLE
// columns with strconv.ParseFloat at 32 and 64 bits. A database may otherwise reject or round
// extreme values.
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

// Install creates the tables that record which changes were applied; see [Ledger.Install]. It
// does not create the target table.
func (t *Table) Install(ctx context.Context, tx *sql.Tx) error { return t.ledger.Install(ctx, tx) }

// Apply writes c to the table and returns true. It returns false if c, or a newer change to the
// same row, was already applied. After an [ErrRecord] the database is unchanged. Roll back
// after any other error.
//
// A change that lacks one of the table's columns is rejected, unless it is outdated. If the
// record is older than an ADD COLUMN, add a value to the change's After row.
//
// The same applies to a column in the change's Unavailable list. Set binlog_row_image=FULL, skip
// the rejected records and snapshot the table. Alternatively, supply the value, remove its name
// from the list and retry; your stored value is correct only if all earlier changes were applied.
// The list contains source names, so rename columns with WithColumn instead of a transform.
func (t *Table) Apply(ctx context.Context, tx *sql.Tx, c Change) (bool, error) {
	applied, err := t.ApplyAll(ctx, tx, []Change{c})
	return err == nil && applied[0], err
}

// ApplyAll is like calling [Table.Apply] for each change in order, but batches the SQL
// statements. If it returns an [ErrRecord], none of the changes was applied.
//
// It writes only each row's last state, with about six statements per 250 changes instead of four
// per change. On MySQL, pass fewer changes if 250 rows exceed max_allowed_packet.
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

// Purge removes the stored revisions of rows that have been deleted for at least the retention
// period. See [Ledger.Purge].
func (t *Table) Purge(ctx context.Context, tx *sql.Tx, retention time.Duration) (int64, error) {
	return t.ledger.Purge(ctx, tx, retention)
}

// DeleteStale deletes the rows that a complete snapshot did not rewrite, and returns their
// number. Call it after applying the snapshot, and pass the largest cdcd_revision that the
// table had before the snapshot. Rows at or below that revision are deleted. From then on,
// changes at or below that revision are skipped; see [Ledger.DeleteStale].
func (t *Table) DeleteStale(ctx context.Context, tx *sql.Tx, revision int64) (int64, error) {
	if err := t.ledger.DeleteStale(ctx, tx, revision); err != nil {
		return 0, err
	}
	return t.dialect.execCount(ctx, tx, "DELETE FROM "+t.quoted+" WHERE cdcd_revision <= ?", revision)
}

// SwitchStream makes t accept changes with a different cdcd.stream header; see
// [Ledger.SwitchStream]. Existing rows are kept, with cdcd_revision set to 0 until a change
// from the new stream overwrites them.
//
// After renaming a connector or cluster, pass "CLUSTER/CONNECTOR". Consume the new stream from
// its start, and skip old records by the change's Stream field. If the stream begins with a
// snapshot, apply all of it, and then call DeleteStale with revision 0 to remove the rows that no
// longer exist.
func (t *Table) SwitchStream(ctx context.Context, tx *sql.Tx, stream string) (bool, error) {
	if switched, err := t.ledger.SwitchStream(ctx, tx, stream); !switched {
		return false, err
	}
	err := t.dialect.exec(ctx, tx, "UPDATE "+t.quoted+" SET cdcd_revision = 0")
	return err == nil, err
}

// readValues returns the SQL arguments for a change. For a delete they are the key values. For
// an upsert they are the key values, the other column values and the revision.
func (t *Table) readValues(c Change) (_ []any, err error) {
	if c.Op == Truncate {
		return nil, nil
	}
	values, key := make([]any, len(t.columns), len(t.columns)+1), make([]string, t.keyLength)
	for i := range key {
		key[i] = t.columns[i].source
	}
	if len(key) != len(c.Key) || slices.ContainsFunc(key, func(name string) bool { return c.Key[name] == nil }) {
		return nil, c.Record.errorf("the key must be (%s), without NULL values, to match the target table's primary key", strings.Join(key, ", "))
	}
	for i := range key {
		if values[i], err = t.columns[i].readValue(c.Record, c.Key); err != nil {
			return nil, err
		}
	}
	if c.Op == Delete {
		return values[:len(key)], nil
	}
	// The cdcd.unavailable header does not escape commas, so a column named "a,b" appears as
	// two items in c.Unavailable. Join the items again before searching.
	unavailable := "," + strings.Join(c.Unavailable, ",") + ","
	for i, column := range t.columns[len(key):] {
		if _, ok := c.After[column.source]; !ok {
			return nil, c.Record.errorf("the record has no column %s: set a value for it in Change.After", column.source)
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

// write applies a batch to the target table, skipping the changes that the Ledger rejected. If
// a row changed several times, only its last change is written. Likewise, only the last
// TRUNCATE is applied.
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
