package cdcd

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"maps"
	"slices"
)

// entry holds a change and the decision whether to apply it. Duplicate and outdated changes are
// skipped.
type entry struct {
	Change
	// invalid reports why the change cannot be written to the target table, for example because
	// a column is missing. The error is ignored for duplicate or outdated changes.
	invalid error

	keyHash string // hash of the row's key; empty for a TRUNCATE
	// sourceHash is the hash of the source database and table name. It is empty for tombstones
	// and for rows without a Debezium envelope, which do not name their table.
	sourceHash string
	admitted   bool
}

// prepare checks that the change has its revision and stream headers, and computes the hashes
// of its row key and source table name.
func (e *entry) prepare() (err error) {
	if e.Revision <= 0 || e.Stream == "" {
		return e.Record.errorf("the cdcd.revision or cdcd.stream header is missing: set cdcd.revision.headers=true on the connector")
	}
	db, hasDB := e.Source["db"].(string)
	if table, ok := e.Source["table"].(string); ok && hasDB {
		e.sourceHash = hashPair(db, table)
	}
	if e.Op != Truncate {
		e.keyHash, err = keyHash(e.Change)
	}
	return err
}

// admission collects what one batch of changes must write to the deduplication tables,
// cdcd_ledgers and cdcd_revisions.
type admission struct {
	ledgerState
	sources    revisions
	newSources []string
	candidates []*entry // the row changes that are later than the last TRUNCATE
	truncate   *entry   // the newest TRUNCATE in the batch to apply, or nil
}

// admitAll reports for each change whether it is new and should be applied. It stores the
// revisions of the new changes. If any change is invalid, it stores nothing.
func (l *Ledger) admitAll(ctx context.Context, tx *sql.Tx, entries []entry) ([]bool, error) {
	if len(entries) == 0 {
		return nil, nil
	}
	for i := range entries {
		if err := entries[i].prepare(); err != nil {
			return nil, err
		}
	}
	a, err := l.lockFor(ctx, tx, entries)
	if err != nil {
		return nil, err
	}
	if err := l.selectCandidates(ctx, tx, a, entries); err != nil {
		return nil, err
	}
	if err := l.recordAdmission(ctx, tx, a, entries[0].Stream); err != nil {
		return nil, err
	}
	admitted := make([]bool, len(entries))
	for i, e := range entries {
		admitted[i] = e.admitted
	}
	return admitted, nil
}

// lockFor locks this ledger's row in cdcd_ledgers. It checks that the cdcd.stream header of
// every change matches the stream stored in that row. It also finds the source tables that are
// new to the ledger.
func (l *Ledger) lockFor(ctx context.Context, tx *sql.Tx, entries []entry) (_ *admission, err error) {
	exclusive, stream, sources := !l.hasStream.Load(), entries[0].Stream, map[string]bool{}
	for _, e := range entries {
		exclusive = exclusive || e.Op == Truncate
		sources[e.sourceHash] = true
	}
	a := &admission{sources: l.sourceRevisions(stream)}
	for _, source := range slices.Sorted(maps.Keys(sources)) {
		if a.ledgerState, err = l.lock(ctx, tx, exclusive, stream, source); err != nil {
			return nil, err
		}
		if source != "" && !a.hasSource {
			a.newSources = append(a.newSources, source)
		}
	}
	l.hasStream.Store(a.stream != "")
	stream = cmp.Or(a.stream, stream)
	for _, e := range entries {
		if e.Stream != stream {
			return nil, fmt.Errorf("%w at %v: ledger %s follows stream %s, not %s (the record's cdcd.stream header); "+
				"their revisions are not comparable: call SwitchStream to accept the new stream", ErrStreamMismatch, e.Record, l.name, stream, e.Stream)
		}
	}
	return a, nil
}

func (l *Ledger) selectCandidates(ctx context.Context, tx *sql.Tx, a *admission, entries []entry) error {
	truncates := map[string]int64{}
	for _, source := range a.newSources {
		truncates[source] = 0
	}
	if slices.ContainsFunc(entries, func(e entry) bool { return e.Op == Truncate || e.Revision <= a.truncated }) {
		if err := a.sources.query(ctx, tx, truncates, ""); err != nil {
			return err
		}
	}
	for i := range entries {
		e := &entries[i]
		err := l.checkSource(e, a.truncated, truncates)
		switch {
		case err != nil || e.Revision <= a.truncated:
		case e.Op == Truncate:
			err = l.checkIsolation(ctx, tx)
			e.admitted, a.truncated, a.truncate = true, e.Revision, e
		case e.invalid != nil:
			var stored map[string]int64
			if stored, err = l.keys.readKeys(ctx, tx, []string{e.keyHash}); err == nil && stored[e.keyHash] < e.Revision {
				err = e.invalid
			}
		default:
			a.candidates = append(a.candidates, e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkSource protects source tables that share a [Ledger]. It returns an error if a TRUNCATE
// of one table would delete another table's rows, or cause that table's changes to be skipped.
func (l *Ledger) checkSource(e *entry, truncated int64, truncates map[string]int64) error {
	const fix = "use one ledger for each source table"
	if e.Revision <= truncated {
		if e.sourceHash != "" && truncates[e.sourceHash] != truncated && slices.Contains(slices.Collect(maps.Values(truncates)), truncated) {
			return e.Record.errorf("ledger %s has applied a later TRUNCATE of another source table: %s", l.name, fix)
		}
	} else if e.Op == Truncate && len(truncates) > 1 {
		return e.Record.errorf("cannot truncate: ledger %s contains rows of several source tables: %s", l.name, fix)
	}
	return nil
}

func (l *Ledger) recordAdmission(ctx context.Context, tx *sql.Tx, a *admission, stream string) error {
	if a.stream == "" {
		if err := l.setStream(ctx, tx, stream); err != nil {
			return err
		}
	}
	if err := a.sources.reserveKeys(ctx, tx, a.newSources); err != nil {
		return err
	}
	if err := l.keys.advanceKeys(ctx, tx, a.candidates); err != nil || a.truncate == nil {
		return err
	}
	if err := l.recordTruncate(ctx, tx, a.truncated); err != nil {
		return err
	}
	_, err := a.sources.advanceKey(ctx, tx, a.truncate.sourceHash, a.truncate.Change)
	return err
}
