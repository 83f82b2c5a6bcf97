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

// Ledger remembers the latest revision of each key of one source table.
//
// Its methods run in the caller's transaction and never commit. Roll back after an error.
// Goroutines and processes may share a ledger.
type Ledger struct {
	dialect Dialect
	name    string
	keys    revisions
	// Until the stream is known, locks are exclusive: upgrading shared ones would deadlock.
	hasStream atomic.Bool
}

// NewLedger returns the ledger with the given name.
func NewLedger(dialect Dialect, name string) *Ledger {
	return &Ledger{dialect: dialect, name: name, keys: revisions{dialect, name}}
}

// Install creates the ledger unless it exists. Commit before consuming.
func (l *Ledger) Install(ctx context.Context, tx *sql.Tx) error {
	for _, statement := range l.dialect.schemaStatements() {
		if err := l.dialect.exec(ctx, tx, statement); err != nil {
			return err
		}
	}
	return l.dialect.exec(ctx, tx, "INSERT INTO cdcd_ledgers (name, stream, truncated) VALUES (?, '', 0)"+
		l.dialect.onConflict("name")+"truncated = cdcd_ledgers.truncated", l.name)
}

// Admit records a change and returns true, unless it or a later one was recorded.
//
// On true, apply the change in the same transaction. For a [Truncate], delete only rows with
// a smaller revision: later rows may have arrived first.
func (l *Ledger) Admit(ctx context.Context, tx *sql.Tx, c Change) (bool, error) {
	admitted, err := l.admitAll(ctx, tx, []entry{{Change: c}})
	return err == nil && admitted[0], err
}

// Purge forgets keys whose delete was applied at least retention ago, and returns their number.
func (l *Ledger) Purge(ctx context.Context, tx *sql.Tx, retention time.Duration) (int64, error) {
	if _, err := l.lock(ctx, tx, true, "", ""); err != nil {
		return 0, err
	}
	return l.keys.purge(ctx, tx, retention)
}

// DeleteStale skips all changes up to and including revision from now on, because a snapshot has
// replaced them. Delete your rows with these revisions in the same transaction.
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

// SwitchStream forgets all revisions and follows another stream. It returns false if the
// ledger follows that stream already.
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

// sourceRevisions returns the rows of cdcd_revisions that map each source table to its last TRUNCATE, or
// to 0. They need no table of their own, so a ledger of release 0.2 works without a migration.
func (l *Ledger) sourceRevisions(stream string) revisions {
	return revisions{l.dialect, "cdcd.sources:" + hashPair(l.name, stream)}
}

func hashPair(first, second string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(first+"\x00"+second)))
}

type ledgerState struct {
	stream    string
	truncated int64 // changes up to this revision are skipped
	hasSource bool
}

// lock locks the ledger and returns its state, including whether the given source table is
// recorded.
func (l *Ledger) lock(ctx context.Context, tx *sql.Tx, exclusive bool, stream, source string) (s ledgerState, err error) {
	sources := l.sourceRevisions(stream).name
	values := []any{sources, source, l.name}
	if l.dialect == SQLite {
		values = []any{l.name, sources, source}
	}
	err = tx.QueryRowContext(ctx, l.dialect.rewritePlaceholders(l.dialect.lockQuery(exclusive)), values...).Scan(&s.stream, &s.truncated, &s.hasSource)
	if errors.Is(err, sql.ErrNoRows) {
		return s, fmt.Errorf("ledger %s is not installed", l.name)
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

// checkIsolation refuses a snapshot that may hide rows which were committed while we waited
// for the lock.
func (l *Ledger) checkIsolation(ctx context.Context, tx *sql.Tx) error {
	if l.dialect != Postgres {
		return nil
	}
	var level string
	if err := tx.QueryRowContext(ctx, "SHOW transaction_isolation").Scan(&level); err != nil {
		return fmt.Errorf("read the isolation level: %w", err)
	}
	if level == "repeatable read" {
		return errors.New("REPEATABLE READ hides rows of other consumers: use READ COMMITTED")
	}
	return nil
}
