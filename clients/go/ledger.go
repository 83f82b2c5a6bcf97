package cdcd

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// Ledger detects duplicate and outdated changes of one source table. For each row key, it
// stores the highest revision applied so far in the consumer's database. A revision is the
// number in the cdcd.revision header, which orders the changes.
//
// Its methods run in the caller's transaction and never commit. Roll back after an error.
// Goroutines and processes may share a ledger.
//
// Use one ledger name per source table and read model. A row is identified by a hash of its key's
// names and values, so keyless rows are rejected. Rebuild the read model if the key's columns or
// representation change; a new schema id or a wider integer is safe.
//
// Consumers in different languages can share a ledger. A change locks its key until the commit.
// Truncates, Purge, DeleteStale, SwitchStream and a process's first changes lock the whole
// ledger. After a deadlock, roll back and retry.
//
// On Postgres, use READ COMMITTED: truncates, DeleteStale and SwitchStream reject REPEATABLE
// READ. The first key of the advisory locks is 1667523428. SQLite must be 3.35 or later, and
// needs a busy timeout.
type Ledger struct {
	dialect Dialect
	name    string
	keys    revisions
	// hasStream is true once this ledger's row in cdcd_ledgers is known to hold a stream id.
	// Until then the row is locked exclusively, because it may need an update, and two
	// consumers that upgrade shared locks would deadlock.
	hasStream atomic.Bool
}

// NewLedger returns a [Ledger] whose state is stored under the given name. It does not access
// the database; see [Ledger.Install].
func NewLedger(dialect Dialect, name string) *Ledger {
	return &Ledger{dialect: dialect, name: name, keys: revisions{dialect, name}}
}

// Install creates the tables cdcd_ledgers and cdcd_revisions and this ledger's row, unless they
// exist. Commit tx before you apply any change.
//
// Call it from one process, in its own transaction.
func (l *Ledger) Install(ctx context.Context, tx *sql.Tx) error {
	for _, statement := range l.dialect.schemaStatements() {
		if err := l.dialect.exec(ctx, tx, statement); err != nil {
			return err
		}
	}
	return l.dialect.exec(ctx, tx, "INSERT INTO cdcd_ledgers (name, stream, truncated) VALUES (?, '', 0)"+
		l.dialect.onConflict("name")+"truncated = cdcd_ledgers.truncated", l.name)
}

// Admit reports whether c should be applied, and if so records its revision. It returns false
// if c, or a newer change to the same row, was already recorded.
//
// If it returns true, apply the change in the same transaction. For a [Truncate], delete only
// rows with a smaller revision, because newer rows may have arrived first.
//
// Unlike a Table, a Ledger does not check the change's Unavailable list.
//
// To protect merged shards, it rejects a truncate once it has seen two source tables, and a
// change that precedes another table's truncate. Skip that record, snapshot all shards and delete
// the stale rows. If the table was only renamed, call DeleteStale with the change's revision
// instead.
func (l *Ledger) Admit(ctx context.Context, tx *sql.Tx, c Change) (bool, error) {
	admitted, err := l.admitAll(ctx, tx, []entry{{Change: c}})
	return err == nil && admitted[0], err
}

// Purge removes the stored revisions of rows that have been deleted for at least the retention
// period. It returns how many it removed.
//
// Deleted keys are kept so that a late insert cannot restore a row, and are never purged
// automatically. The retention is measured by the consumer's clock. It must exceed the delay of
// any record, including one from a dead letter topic.
func (l *Ledger) Purge(ctx context.Context, tx *sql.Tx, retention time.Duration) (int64, error) {
	if _, err := l.lock(ctx, tx, true, "", ""); err != nil {
		return 0, err
	}
	return l.keys.purge(ctx, tx, retention)
}

// DeleteStale makes the Ledger skip all changes up to and including the given revision from now
// on. Use it after a snapshot has replaced those changes. In the same transaction, delete the
// rows of your table that still have such a revision.
func (l *Ledger) DeleteStale(ctx context.Context, tx *sql.Tx, revision int64) error {
	state, err := l.lock(ctx, tx, true, "", "")
	if err != nil {
		return err
	}
	if err := l.checkIsolation(ctx, tx); err != nil || revision <= state.truncated {
		return err
	}
	return l.recordTruncate(ctx, tx, revision)
}

// SwitchStream makes the Ledger accept changes with a different cdcd.stream header. It deletes
// all stored revisions, because revisions from different streams cannot be compared. It returns
// false if the Ledger already uses that stream.
func (l *Ledger) SwitchStream(ctx context.Context, tx *sql.Tx, stream string) (bool, error) {
	state, err := l.lock(ctx, tx, true, "", "")
	if err != nil || state.stream == stream {
		return false, err
	}
	if err := l.checkIsolation(ctx, tx); err != nil {
		return false, err
	}
	if err := l.setStream(ctx, tx, stream); err != nil {
		return false, err
	}
	if err := l.keys.deleteAll(ctx, tx); err != nil {
		return false, err
	}
	err = l.sourceRevisions(state.stream).deleteAll(ctx, tx)
	return err == nil, err
}

// sourceRevisions returns the store for the revision of each source table's last TRUNCATE,
// which is 0 if there was none. The store reuses the cdcd_revisions table, so that a database
// set up by release 0.2 needs no migration.
func (l *Ledger) sourceRevisions(stream string) revisions {
	return revisions{l.dialect, "cdcd.sources:" + hashPair(l.name, stream)}
}

func hashPair(first, second string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(first+"\x00"+second)))
}

type ledgerState struct {
	stream string
	// truncated is the revision of the last TRUNCATE or DeleteStale call. Changes up to that
	// revision are skipped.
	truncated int64
	hasSource bool
}

// lock locks and reads this ledger's row in cdcd_ledgers. The result also reports whether a
// change from the given source table has been seen before.
func (l *Ledger) lock(ctx context.Context, tx *sql.Tx, exclusive bool, stream, source string) (s ledgerState, err error) {
	sources := l.sourceRevisions(stream).name
	values := []any{sources, source, l.name}
	if l.dialect == SQLite {
		values = []any{l.name, sources, source}
	}
	err = tx.QueryRowContext(ctx, l.dialect.rewritePlaceholders(l.dialect.lockQuery(exclusive)), values...).Scan(&s.stream, &s.truncated, &s.hasSource)
	if errors.Is(err, sql.ErrNoRows) {
		return s, fmt.Errorf("ledger %s is not installed: call Install first", l.name)
	}
	if err != nil {
		return s, fmt.Errorf("lock ledger %s: %w", l.name, err)
	}
	return s, nil
}

func (l *Ledger) setStream(ctx context.Context, tx *sql.Tx, stream string) error {
	return l.dialect.exec(ctx, tx, "UPDATE cdcd_ledgers SET stream = ?, truncated = 0 WHERE name = ?", stream, l.name)
}

func (l *Ledger) recordTruncate(ctx context.Context, tx *sql.Tx, revision int64) error {
	if err := l.dialect.exec(ctx, tx, "UPDATE cdcd_ledgers SET truncated = ? WHERE name = ?", revision, l.name); err != nil {
		return err
	}
	return l.keys.deleteBefore(ctx, tx, revision)
}

// checkIsolation rejects a Postgres transaction that uses REPEATABLE READ. Such a transaction
// would not see, and so not delete, rows that other consumers committed while it waited for the
// lock on cdcd_ledgers.
func (l *Ledger) checkIsolation(ctx context.Context, tx *sql.Tx) error {
	if l.dialect != Postgres {
		return nil
	}
	var level string
	if err := tx.QueryRowContext(ctx, "SHOW transaction_isolation").Scan(&level); err != nil {
		return fmt.Errorf("read the isolation level: %w", err)
	}
	if level == "repeatable read" {
		return errors.New("a REPEATABLE READ transaction can miss rows that other consumers have just committed: use READ COMMITTED")
	}
	return nil
}
