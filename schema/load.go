package schema

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"cdcd/internal/base/panics"
)

// Querier runs SQL statements on the database server and returns the rows of all of them, in
// order. It must return text in UTF-8, and the session's sql_mode must not include ANSI_QUOTES
// or NO_BACKSLASH_ESCAPES.
type Querier interface {
	Ask(ctx context.Context, statements ...string) ([][]sql.NullString, error)
}

const (
	serverQuery = "SELECT @@character_set_server, @@collation_server, @@lower_case_table_names"

	databasesQuery = "SELECT SCHEMA_NAME, DEFAULT_CHARACTER_SET_NAME, DEFAULT_COLLATION_NAME" +
		" FROM information_schema.SCHEMATA ORDER BY SCHEMA_NAME"

	tablesQuery = "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES" +
		" WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE') ORDER BY TABLE_SCHEMA, TABLE_NAME"
)

// Load queries the server for its default character sets and the definition of every table and
// sequence that passes t's filter, and stores them in t. A definition that cannot be parsed, or
// that q replaces with an error in a third column, is recorded as unknown. The caller must determine
// the binlog position at which the definitions are valid. Load sends its queries in batches, never
// uses q concurrently, and stops using q before it returns.
func Load(ctx context.Context, q Querier, t *Tracker) error {
	if err := loadDefaults(ctx, q, t); err != nil {
		return err
	}
	tables, err := queryRows(ctx, q, 2, tablesQuery)
	if err != nil {
		return fmt.Errorf("list tables: %w", err)
	}
	var ids []ID
	for _, row := range tables {
		if id := (ID{Database: row[0], Name: row[1]}); t.isTracked(id) {
			ids = append(ids, id)
		}
	}
	if err := loadTables(ctx, q, t, ids); err != nil {
		return err
	}
	for _, id := range ids {
		t.loadLabels(ctx, q, id, false)
	}
	return nil
}

// loadTables fetches table definitions in batches to save round trips, and parses each batch
// while the next is fetched. This matters with thousands of tables, when the round trips, the
// queries and the parsing each take seconds.
func loadTables(ctx context.Context, q Querier, t *Tracker, ids []ID) error {
	const batchSize, prefetch = 128, 2
	texts := make(chan [][]string, prefetch)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) {
		defer panics.Recover(ctx, &err)
		defer close(texts)
		for batch := range slices.Chunk(ids, batchSize) {
			definitions, err := fetchDefinitions(ctx, q, batch)
			if err != nil {
				return err
			}
			select {
			case texts <- definitions:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		return nil
	})
	g.Go(func() (err error) {
		defer panics.Recover(ctx, &err)
		for batch := range slices.Chunk(ids, batchSize) {
			definitions, more := <-texts
			if !more {
				return nil // the fetching goroutine returns the error
			}
			for i, id := range batch {
				if err := t.applyDefinition(id, definitions[i]); errors.Is(err, ErrDDL) {
					t.unknown[t.normalizeID(id)] = err.Error()
				} else if err != nil {
					return err
				}
			}
		}
		return nil
	})
	return g.Wait()
}

// Reload reads all table definitions from the server like [Load], but continues an existing
// schema history. Version numbers resume after the newest one in it, and tables that no longer
// exist are marked as dropped. It returns the entries to append to the history.
func Reload(ctx context.Context, q Querier, t *Tracker, history []*Table) ([]*Table, error) {
	newest := Version(0)
	for _, tb := range history {
		newest = max(newest, tb.Version)
	}
	if err := t.Restore(history, newest); err != nil {
		return nil, err
	}
	// Discard the replacement definitions that were passed to [Tracker.Give]. They apply only
	// to transactions before this reload.
	t.supplied = nil
	unknown := t.Unread()
	clear(t.unknown)
	if err := Load(ctx, q, t); err != nil {
		return nil, err
	}
	var fresh []*Table
	for _, tb := range t.Versions() {
		if tb.Version <= newest && tb.Version > 0 {
			t.version++
			delete(t.tables, tb.ID)
			tb = &Table{ID: tb.ID, Dropped: true, Version: t.version}
		}
		fresh = append(fresh, tb)
	}
	// A formerly unknown table that no longer exists gets an entry without Unread.
	maps.DeleteFunc(unknown, func(id ID, _ string) bool { return t.tables[id] != nil })
	maps.Copy(unknown, t.unknown)
	for _, id := range slices.SortedFunc(maps.Keys(unknown), ID.compare) {
		t.version++
		fresh = append(fresh, &Table{ID: id, Dropped: true, Unread: t.unknown[id], Version: t.version})
	}
	return fresh, nil
}

// ShowCreate is the prefix of the statements that fetch table definitions.
const ShowCreate = "SHOW CREATE TABLE "

// ShowCreateTable returns the statement that fetches a table's definition.
func ShowCreateTable(id ID) string { return ShowCreate + Backquoted(id) }

// LoadTable reads the definition of one table into t. It returns ErrDDL if the definition
// cannot be parsed.
func LoadTable(ctx context.Context, q Querier, t *Tracker, id ID) error {
	texts, err := fetchDefinitions(ctx, q, []ID{id})
	if err == nil {
		err = t.applyDefinition(id, texts[0])
	}
	if err == nil {
		t.loadLabels(ctx, q, id, true)
	}
	return err
}

// applyDefinition applies the result of SHOW CREATE TABLE. Every error wraps ErrDDL.
func (t *Tracker) applyDefinition(id ID, row []string) error {
	if len(row) > 2 && row[1] == "" {
		return fmt.Errorf("%w: the server cannot open table %s: %s", ErrDDL, id, row[2])
	}
	_, err := t.Apply(DDL{Database: id.Database, Statement: row[1], Printed: true})
	if err != nil && !errors.Is(err, ErrDDL) {
		err = fmt.Errorf("%w: %w", ErrDDL, err)
	}
	return err
}

// fetchDefinitions runs SHOW CREATE TABLE for each table.
func fetchDefinitions(ctx context.Context, q Querier, ids []ID) ([][]string, error) {
	statements := make([]string, len(ids))
	for i, id := range ids {
		statements[i] = ShowCreateTable(id)
	}
	rows, err := queryRows(ctx, q, 2, statements...)
	if err == nil && len(rows) != len(ids) {
		err = errUnexpectedResult
	}
	if err != nil {
		return nil, fmt.Errorf("read the definition of %s%s: %w", ids[0], batchSuffix(len(ids)-1), err)
	}
	return rows, nil
}

// batchSuffix returns the part of an error message that mentions the n other tables in a batch.
func batchSuffix(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" or of a later table in the same batch (%d more)", n)
}

// loadDefaults reads lower_case_table_names, and the default character set and collation of the
// server and of each database.
func loadDefaults(ctx context.Context, q Querier, t *Tracker) error {
	server, err := queryRows(ctx, q, 3, serverQuery)
	if err != nil {
		return fmt.Errorf("read the server's character set: %w", err)
	}
	if len(server) != 1 {
		return fmt.Errorf("read the server's character set: %w", errUnexpectedResult)
	}
	t.lowerCase = t.lowerCase || server[0][2] == "1"
	databases, err := queryRows(ctx, q, 3, databasesQuery)
	if err != nil {
		return fmt.Errorf("list databases: %w", err)
	}
	for _, row := range append(databases, []string{"", server[0][0], server[0][1]}) {
		if err := t.loadDefault(row[0], row[1], row[2]); err != nil {
			return err
		}
	}
	return nil
}

// loadDefault sets a database's default character set and collation. It normalizes their names,
// so that utf8 becomes utf8mb3, for example.
func (t *Tracker) loadDefault(database, charset, collation string) error {
	e, err := (&charsetClause{charset, collation}).resolve(encoding{}, encoding{})
	if err != nil && database == "" {
		return fmt.Errorf("read the server's character set: %w", err)
	} else if err != nil {
		e = encoding{charset: unknownCharset}
	}
	if !isSystem(database) {
		t.SetDatabase(database, e.charset, e.collation)
	}
	return nil
}

var errUnexpectedResult = errors.New("the server returned an unexpected number of rows or columns; bypass any SQL proxy, or report a bug")

// queryRows runs statements and returns their rows, which must have at least n columns.
func queryRows(ctx context.Context, q Querier, n int, statements ...string) ([][]string, error) {
	rows, err := q.Ask(ctx, statements...)
	if err != nil {
		return nil, err
	}
	out := make([][]string, len(rows))
	for i, row := range rows {
		if len(row) < n {
			return nil, errUnexpectedResult
		}
		for _, v := range row {
			out[i] = append(out[i], v.String)
		}
	}
	return out, nil
}
