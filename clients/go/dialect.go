package cdcd

import (
	"context"
	"database/sql"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Dialect is the kind of database that the consumer writes changes to.
type Dialect int

// The supported dialects. Use MySQL for MariaDB.
const (
	MySQL Dialect = iota
	Postgres
	SQLite
)

// schemaStatements returns the statements that create the tables in which a [Ledger] records
// the applied changes.
func (d Dialect) schemaStatements() []string {
	const (
		ledgers = "CREATE TABLE IF NOT EXISTS cdcd_ledgers " +
			"(name VARCHAR(190) NOT NULL PRIMARY KEY, stream TEXT NOT NULL, truncated BIGINT NOT NULL)"
		revisions = "CREATE TABLE IF NOT EXISTS cdcd_revisions (ledger VARCHAR(190) NOT NULL, key_hash VARCHAR(64) NOT NULL, " +
			"revision BIGINT NOT NULL, deleted_at BIGINT, PRIMARY KEY (ledger, key_hash)"
		index  = "CREATE INDEX IF NOT EXISTS cdcd_deleted ON cdcd_revisions (ledger, deleted_at) WHERE deleted_at IS NOT NULL"
		innoDB = " ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin"
	)
	if d == MySQL {
		return []string{ledgers + innoDB, revisions + ", KEY cdcd_deleted (deleted_at))" + innoDB}
	}
	return []string{ledgers, revisions + ")", index}
}

// lockQuery returns the query that locks and reads one row of cdcd_ledgers. On Postgres it also
// takes an advisory lock, because those are granted in request order. With row locks alone,
// consumers that hold shared locks could block the exclusive lock for a TRUNCATE indefinitely.
func (d Dialect) lockQuery(exclusive bool) string {
	// The subquery reports whether the change's source table has been seen before. Including it
	// here saves a separate query per change.
	const (
		state = "stream, truncated, (SELECT COUNT(*) FROM cdcd_revisions WHERE ledger = ? AND key_hash = ?)"
		query = "SELECT " + state + " FROM cdcd_ledgers"
	)
	switch {
	case d == MySQL && exclusive:
		return query + " WHERE name = ? FOR UPDATE"
	case d == MySQL:
		return query + " WHERE name = ? LOCK IN SHARE MODE"
	case d == Postgres && exclusive:
		return query + ", pg_advisory_xact_lock(1667523428, hashtext(name)) WHERE name = ? FOR UPDATE OF cdcd_ledgers"
	case d == Postgres:
		return query + ", pg_advisory_xact_lock_shared(1667523428, hashtext(name)) WHERE name = ? FOR SHARE OF cdcd_ledgers"
	}
	return "UPDATE cdcd_ledgers SET truncated = truncated WHERE name = ? RETURNING " + state
}

// execCount executes a statement with ? placeholders and returns the number of affected rows.
func (d Dialect) execCount(ctx context.Context, tx *sql.Tx, statement string, values ...any) (int64, error) {
	result, err := tx.ExecContext(ctx, d.rewritePlaceholders(statement), values...)
	if err != nil {
		return 0, fmt.Errorf("%.300s: %w", statement, err)
	}
	return result.RowsAffected()
}

// exec executes a statement with ? placeholders.
func (d Dialect) exec(ctx context.Context, tx *sql.Tx, statement string, values ...any) error {
	_, err := d.execCount(ctx, tx, statement, values...)
	return err
}

// splitRows splits rows into batches that each fit in one SQL statement. For each batch it
// yields an SQL fragment, made by repeating a pattern such as "(?, ?)" once per row, and the
// values to bind.
func splitRows(pattern, separator string, rows [][]any) iter.Seq2[string, []any] {
	// A statement stays below SQLite's limits of 32,766 values and 1,000 nested expressions.
	const maxRows, maxValues = 250, 30_000
	return func(yield func(string, []any) bool) {
		if len(rows) == 0 {
			return
		}
		for chunk := range slices.Chunk(rows, min(maxRows, maxValues/len(rows[0]))) {
			if !yield(pattern+strings.Repeat(separator+pattern, len(chunk)-1), slices.Concat(chunk...)) {
				return
			}
		}
	}
}

// rewritePlaceholders converts ? placeholders to $1, $2 and so on for Postgres. It skips
// question marks in quoted names.
func (d Dialect) rewritePlaceholders(statement string) string {
	if d != Postgres {
		return statement
	}
	var out strings.Builder
	n, quoted := 0, false
	for _, c := range statement {
		quoted = quoted != (c == '"')
		if c == '?' && !quoted {
			n++
			fmt.Fprintf(&out, "$%d", n)
		} else {
			out.WriteRune(c)
		}
	}
	return out.String()
}

func (d Dialect) quote(name string) string {
	mark := "`"
	if d == Postgres {
		mark = `"`
	}
	return mark + strings.ReplaceAll(name, mark, mark+mark) + mark
}

// onConflict returns the start of an upsert's ON CONFLICT or ON DUPLICATE KEY clause. The
// caller appends the column assignments.
func (d Dialect) onConflict(key string) string {
	if d == MySQL {
		return " ON DUPLICATE KEY UPDATE "
	}
	return " ON CONFLICT (" + key + ") DO UPDATE SET "
}

// insertedValue returns the SQL expression for the value that an upsert tried to insert.
func (d Dialect) insertedValue(column string) string {
	if d == MySQL {
		return "VALUES(" + column + ")"
	}
	return "excluded." + column
}
