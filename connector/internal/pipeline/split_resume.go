package pipeline

import (
	"cmp"
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// ErrSplitMismatch means that the connector stopped after publishing part of a source
// transaction, and cannot find the rest of it in the binlog.
var ErrSplitMismatch = problem.Kind{
	Code: "position.split", OtherServer: true,
	Advice: problem.Advise("restore the previous server and table filter, or rewind to before it with %s, then run %s", problem.ResetOffsets("TIME"), problem.Repair()),
}.
	New("cannot resume a split transaction")

// skipPublished advances r past the rows that an earlier session published as part of a split
// transaction, and reports whether none are left. It counts rows rather than events, because
// each server divides a transaction into events differently.
func (p *pipeline) skipPublished(r *event.Rows) (done bool, err error) {
	if got, want := txnIDOf(r), p.state.Split.Group; got != want {
		return false, fmt.Errorf("got transaction %s, expected %s: %w", got, want, ErrSplitMismatch)
	}
	published := p.publishedCounter(r)
	if published == nil {
		return false, nil
	}
	n, err := countRows(r)
	switch {
	case err != nil && p.SkipRows != nil && p.SkipRows(r, err):
		return true, nil // the earlier session skipped the event too, and counted no rows
	case err != nil:
		return false, problem.Locatef("%s: %w", describeRows(r), err)
	case n >= *published && p.mayBeReordered(r):
		return false, fmt.Errorf("%s: cannot identify the published rows of a table without a key on another server: %w", describeRows(r), ErrSplitMismatch)
	}
	skip := min(n, *published)
	*published -= skip
	if published == &p.published {
		p.skipped += tableChecksum(r.Table.ID, skip)
	}
	if want := p.state.Split.Checksum; p.published == 0 && want != 0 && p.skipped != want {
		return false, fmt.Errorf("transaction %s has rows of other tables than when its first part was published: %w", p.state.Split.Group, ErrSplitMismatch)
	}
	if skip < n {
		r.Skipped += int(skip)
		_, err = discardRows(r, skip)
	}
	return skip == n, err
}

// publishedCounter returns the count of rows to skip that applies to r, or nil if none remain.
func (p *pipeline) publishedCounter(r *event.Rows) *int64 {
	if i := indexOfCount(p.publishedByTable, r.Table.ID, r.Output); i >= 0 && p.publishedByTable[i].Events > 0 {
		return &p.publishedByTable[i].Events
	}
	if p.published > 0 && p.Contracts.hasChangeTopic(r.Table.ID) && !isForOneContract(r) {
		return &p.published
	}
	return nil
}

// endSplit clears the stored split if the transaction that ends is the partly published one. That
// transaction has no captured rows if their contracts were removed.
func (p *pipeline) endSplit() error {
	split := p.state.Split
	if p.rows == 0 && (split.Rows > 0 || p.lastTxn == nil || p.lastTxn.ID() != split.Group) {
		return nil
	}
	missing := p.published > 0
	for _, rows := range p.publishedByTable {
		missing = missing || (rows.Events > 0 && rows.Contract == "" && p.Capture(rows.Table))
	}
	if missing {
		return fmt.Errorf("transaction %s has fewer rows than were published: %w", split.Group, ErrSplitMismatch)
	}
	p.state.Split = nil
	return nil
}

// isUncapturedBranchSplit reports whether the stored split may be that of an XA branch, and counts
// only rows of removed contracts. The source yields nothing for a branch without captured rows, so
// endSplit would not recognize it.
func (c *Config) isUncapturedBranchSplit() bool {
	s := c.State.Split
	return s != nil && len(c.State.Position.Prepared) > 0 && s.Rows == 0 && s.Counts == nil && len(s.ContractRows) > 0 &&
		!slices.ContainsFunc(s.ContractRows, func(rows event.TableCount) bool { return c.Capture(rows.Table) })
}

// tableChecksum returns a table's term in event.Split.Checksum: its row count times an odd
// FNV-1a hash of its name. The sum does not depend on how rows are divided into events.
func tableChecksum(id schema.ID, rows int64) uint32 {
	const basis, prime = 2166136261, 16777619
	h := uint32(basis)
	for _, name := range [...]string{id.Database, ".", id.Name} {
		for i := range len(name) {
			h = (h ^ uint32(name[i])) * prime
		}
	}
	return (h | 1) * uint32(rows)
}

// isForeignSplit reports whether the last published part of a split transaction was read from
// another server. Until the next part is committed, the position keeps naming that server.
func (p *pipeline) isForeignSplit() bool {
	return p.state.Split != nil && p.Server != "" && p.state.Position.Server != p.Server
}

// mayBeReordered reports whether this server may have logged r's rows in another order than the
// previous one.
func (p *pipeline) mayBeReordered(r *event.Rows) bool {
	server := cmp.Or(r.Meta.Txn.Foreign, p.Server)
	return server != "" && p.state.Position.Server != server && hasServerOrder(p.state.Position.Flavor, r)
}

// countRows returns the number of rows in r without consuming them.
func countRows(r *event.Rows) (int64, error) {
	if r.Reader == nil { // TRUNCATE counts as one row
		return 1, nil
	}
	return discardRows(r.Again(), -1)
}

// discardRows decodes up to limit rows, or all rows if limit is negative.
func discardRows(r *event.Rows, limit int64) (n int64, err error) {
	before, after := make([]event.Value, len(r.Table.Columns)), make([]event.Value, len(r.Table.Columns))
	for ; n != limit; n++ {
		if ok, err := r.Next(before, after); !ok || err != nil {
			return n, err
		}
	}
	return n, nil
}
