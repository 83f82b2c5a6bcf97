package cdcd

import (
	"context"
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"time"
)

// revisions accesses one [Ledger]'s rows in the cdcd_revisions table. For each source row, the
// table stores the revision of the last applied change.
type revisions struct {
	dialect Dialect
	name    string
}

// reserveKeys locks the rows of cdcd_revisions for the given key hashes, and inserts the
// missing ones with revision 0.
func (r revisions) reserveKeys(ctx context.Context, tx *sql.Tx, keys []string) error {
	rows := make([][]any, len(keys))
	for i, key := range keys {
		rows[i] = []any{r.name, key, int64(0), nil}
	}
	return r.upsert(ctx, tx, rows, "revision = cdcd_revisions.revision")
}

// readKeys returns the stored revision of each given key hash. Keys that are not in
// cdcd_revisions are omitted.
func (r revisions) readKeys(ctx context.Context, tx *sql.Tx, keys []string) (map[string]int64, error) {
	rows, found := make([][]any, len(keys)), map[string]int64{}
	for i, key := range keys {
		rows[i] = []any{key}
	}
	for marks, values := range splitRows("?", ", ", rows) {
		if err := r.query(ctx, tx, found, " AND key_hash IN ("+marks+")", values...); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// query reads the rows of cdcd_revisions that satisfy an SQL condition into the given map, from
// key hash to revision.
func (r revisions) query(ctx context.Context, tx *sql.Tx, found map[string]int64, condition string, values ...any) error {
	// Use a locking read, because under REPEATABLE READ a plain SELECT may miss recently
	// committed rows.
	if r.dialect == MySQL {
		condition += " LOCK IN SHARE MODE"
	}
	rows, err := tx.QueryContext(ctx, r.dialect.rewritePlaceholders("SELECT key_hash, revision FROM cdcd_revisions WHERE ledger = ?"+condition),
		append([]any{r.name}, values...)...)
	if err != nil {
		return fmt.Errorf("read cdcd_revisions: %w", err)
	}
	defer rows.Close()
	for rows.Next() {
		var key string
		var revision int64
		if err := rows.Scan(&key, &revision); err != nil {
			return fmt.Errorf("read cdcd_revisions: %w", err)
		}
		found[key] = revision
	}
	return rows.Err()
}

// advanceKeys marks each change as admitted (to be applied) if its revision is higher than the
// one stored for its row key. It then stores the new revisions.
func (r revisions) advanceKeys(ctx context.Context, tx *sql.Tx, entries []*entry) (err error) {
	keys := make([]string, len(entries))
	for i, e := range entries {
		keys[i] = e.keyHash
	}
	slices.Sort(keys) // a fixed lock order avoids deadlocks
	keys = slices.Compact(keys)
	if err := r.reserveKeys(ctx, tx, keys); err != nil {
		return err
	}
	if len(entries) == 1 {
		entries[0].admitted, err = r.advanceKey(ctx, tx, keys[0], entries[0].Change)
		return err
	}
	stored, err := r.readKeys(ctx, tx, keys)
	if err != nil {
		return err
	}
	rows := map[string][]any{}
	for _, e := range entries {
		if e.admitted = e.Revision > stored[e.keyHash]; e.admitted {
			stored[e.keyHash] = e.Revision
			rows[e.keyHash] = []any{r.name, e.keyHash, e.Revision, deletedAt(e.Change)}
		}
	}
	return r.upsert(ctx, tx, slices.Collect(maps.Values(rows)),
		"revision = "+r.dialect.insertedValue("revision")+", deleted_at = "+r.dialect.insertedValue("deleted_at"))
}

// advanceKey stores c's revision for a key if it is higher than the stored one, and reports
// whether it did. The key's row must exist; see reserveKeys. It uses UPDATE because the
// affected-row count of an upsert depends on the MySQL driver's options.
func (r revisions) advanceKey(ctx context.Context, tx *sql.Tx, key string, c Change) (bool, error) {
	n, err := r.dialect.execCount(ctx, tx,
		"UPDATE cdcd_revisions SET revision = ?, deleted_at = ? WHERE ledger = ? AND key_hash = ? AND revision < ?",
		c.Revision, deletedAt(c), r.name, key, c.Revision)
	return n > 0, err
}

func (r revisions) purge(ctx context.Context, tx *sql.Tx, retention time.Duration) (int64, error) {
	return r.dialect.execCount(ctx, tx, "DELETE FROM cdcd_revisions WHERE ledger = ? AND deleted_at <= ?",
		r.name, time.Now().Add(-retention).UnixMilli())
}

func (r revisions) deleteBefore(ctx context.Context, tx *sql.Tx, revision int64) error {
	return r.dialect.exec(ctx, tx, "DELETE FROM cdcd_revisions WHERE ledger = ? AND revision < ?", r.name, revision)
}

func (r revisions) deleteAll(ctx context.Context, tx *sql.Tx) error {
	return r.dialect.exec(ctx, tx, "DELETE FROM cdcd_revisions WHERE ledger = ?", r.name)
}

func (r revisions) upsert(ctx context.Context, tx *sql.Tx, rows [][]any, assignments string) error {
	for marks, values := range splitRows("(?, ?, ?, ?)", ", ", rows) {
		statement := "INSERT INTO cdcd_revisions (ledger, key_hash, revision, deleted_at) VALUES " + marks +
			r.dialect.onConflict("ledger, key_hash") + assignments
		if err := r.dialect.exec(ctx, tx, statement, values...); err != nil {
			return err
		}
	}
	return nil
}

func deletedAt(c Change) sql.NullInt64 {
	return sql.NullInt64{Int64: time.Now().UnixMilli(), Valid: c.Op == Delete}
}
