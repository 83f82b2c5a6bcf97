package binlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
)

// An XA branch is logged as two separate event groups. The first contains XA START, the rows,
// XA END and XA PREPARE. The second, possibly in a later file, contains XA COMMIT or XA
// ROLLBACK. Between the two, the reader buffers the rows and lists the branch in
// event.Position.Prepared. Source: MySQL WL#6860, manual "Restrictions on XA Transactions".

// errNotPrepared means that a transaction that was read again to recover the rows of a prepared
// XA branch does not end in XA PREPARE.
var errNotPrepared = fmt.Errorf("the transaction that prepared an XA branch has changed since it was first read: %w", ErrBranchLost)

// onXA handles the XA statements.
func (r *reader) onXA(start uint64, q queryEvent, stmt string) error {
	words := strings.Fields(stmt)
	if len(words) < 3 {
		return errXID
	}
	_, text, _ := strings.Cut(stmt, words[1])
	x, _, err := parseXIDText(text)
	if err != nil {
		return err
	}
	switch verb := strings.ToUpper(words[1]); verb {
	case "START", "BEGIN":
		return r.onBegin(start, q.thread, true)
	case "END":
		return nil
	case "PREPARE":
		return r.onPrepared(x, false)
	case "COMMIT", "ROLLBACK":
		return r.onResolved(x, start, verb == "COMMIT")
	default:
		return fmt.Errorf("unknown XA statement %q", verb)
	}
}

// onPrepared handles XA PREPARE. The branch's rows stay buffered until XA COMMIT or XA
// ROLLBACK. For a one-phase commit they are emitted immediately.
func (r *reader) onPrepared(x xid, onePhase bool) error {
	b := r.xa.detachCurrent()
	if b != nil {
		b.isPartial = r.replay != nil && r.replay.lacksTables
	}
	switch {
	case b == nil:
		return fmt.Errorf("XA branch %s was prepared without XA START; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog", x)
	case r.action == actionReread:
		return r.restoreBranch(x, b)
	case onePhase:
		r.resolveBranch(b, true)
		return nil
	}
	r.prepareCascades(x, b)
	e := event.Branch{XID: string(x)}
	captured := b.len() > 0
	if s := r.cfg.survey; s != nil {
		s.group.Prepares, captured = e.XID, len(s.group.Tables) > 0
	}
	if captured {
		e.GTID, e.File, e.Offset = b.txn.GTID, b.txn.File, b.resumeOffset()
		if r.cfg.flavor == event.MariaDB && r.gtids != nil {
			e.Before = r.gtids.String()
		}
		r.xa.storePrepared(x, b)
	}
	r.prepared = withoutBranch(r.prepared, x)
	if captured || !b.isPartial { // otherwise even a later session must report its commit as unknown
		r.prepared = append(r.prepared, e)
	}
	r.yield(event.Commit{Position: r.endGroupWithPosition()})
	return nil
}

// resumeOffset returns the value of event.Branch.Offset.
func (b *branch) resumeOffset() uint64 {
	if b.txn.Foreign != "" {
		return 0
	}
	return b.txn.Pos
}

// withoutBranch returns a copy of the list without the XA branch whose XID is x.
func withoutBranch(prepared []event.Branch, x xid) []event.Branch {
	return slices.DeleteFunc(slices.Clone(prepared), func(b event.Branch) bool { return b.XID == string(x) })
}

// restoreBranch buffers the rows of a prepared XA branch that was read again after a resume. It
// also updates the branch's binlog file and offset in r.prepared, because they change after a
// failover.
func (r *reader) restoreBranch(x xid, b *branch) error {
	if err := r.catchUp.markFound(b.txn, x); err != nil {
		return err
	}
	r.prepareCascades(x, b)
	r.xa.storePrepared(x, b)
	r.prepared = slices.Clone(r.prepared)
	for i := range r.prepared {
		if e := &r.prepared[i]; e.XID == string(x) {
			e.File, e.Offset = b.txn.File, b.resumeOffset()
		}
	}
	r.resetGroup()
	return nil
}

// onResolved handles XA COMMIT and XA ROLLBACK.
func (r *reader) onResolved(x xid, start uint64, commit bool) error {
	if r.action == actionReread {
		return errNotPrepared
	}
	if b := r.xa.detachCurrent(); b != nil { // a one-phase commit, or a branch that was never prepared
		r.resolveBranch(b, commit)
		return nil
	}
	if r.txn == nil {
		r.txn = &event.Txn{File: r.file, Pos: start}
	}
	if s := r.cfg.survey; s != nil {
		s.group.Resolves, s.group.RollsBack = string(x), !commit
	}
	b := r.xa.branches[x]
	i := slices.IndexFunc(r.prepared, func(e event.Branch) bool { return e.XID == string(x) })
	switch {
	case i < 0 && commit:
		r.reportUnknownBranch(x)
	case i >= 0 && hasRows(r.prepared[i]) && b == nil:
		return fmt.Errorf("XA branch %s: %w", x, ErrBranchLost)
	case commit && b != nil && b.isPartial: // a verification may have cleared the chain's marks
		r.cfg.marks.Add(mark.OfAll(mark.Skipped).At(r.txn.ID()), "an XA branch has committed whose rows were read from an archive that may lack some tables")
	}
	r.prepared = withoutBranch(r.prepared, x)
	delete(r.xa.branches, x)
	r.resolveCascades(x, commit)
	r.resolveBranch(b, commit)
	return nil
}

// reportUnknownBranch reports the XA COMMIT of a branch that is not in r.prepared. The branch
// was prepared before the connector first started reading, so its rows were never read.
func (r *reader) reportUnknownBranch(x xid) {
	if r.cfg.onUnknownBranch != nil {
		r.cfg.onUnknownBranch(r.txn.ID())
		return
	}
	if r.cfg.logger == nil {
		return
	}
	r.cfg.marks.Warn(r.cfg.logger, mark.OfAll(mark.Skipped).At(r.txn.ID()),
		"an XA branch that was prepared before reading began has committed, and its changes are not published; run cdcd verify --repair",
		zap.String("xid", string(x)), zap.String("file", r.file), zap.Uint64("pos", r.txn.Pos), zap.String("gtid", r.txn.GTID))
}

// resolvedBranch is a committed or rolled-back XA branch whose rows are being emitted.
type resolvedBranch struct {
	branch *branch
	group  string // Txn.ID of the XA COMMIT or XA ROLLBACK statement
	commit bool
	rows   *branchReader
	last   event.Item
	begun  bool
}

// resolveBranch ends the current transaction and schedules the buffered rows of XA branch b to
// be emitted: all of them after a commit, and only those of non-transactional tables after a
// rollback.
func (r *reader) resolveBranch(b *branch, commit bool) {
	group := ""
	if r.txn != nil {
		group = r.txn.ID()
	}
	if !commit {
		r.traceUndo(true)
	}
	micros := r.txnMicros()
	last := event.Commit{Position: r.endGroupWithPosition(), Micros: micros}
	if b == nil {
		r.yield(last)
		return
	}
	r.resolved = &resolvedBranch{branch: b, group: group, commit: commit, last: last, rows: &branchReader{}}
	if commit || b.mayOutliveRollback() {
		r.resolved.rows = r.xa.openBranch(b)
	}
}

// mayOutliveRollback reports whether the XA branch may have changed a non-transactional table.
// If not, which is usual, a rollback can discard the buffered rows without reading them.
func (b *branch) mayOutliveRollback() bool {
	return slices.ContainsFunc(b.bindings, func(bound *tableBinding) bool {
		persists, err := outlivesRollback(bound.table)
		return persists || err != nil
	})
}

// stepResolvedBranch emits the next buffered rows event of the XA branch in r.resolved. It
// emits event.Begin before the first event and event.Commit after the last.
func (r *reader) stepResolvedBranch() error {
	out := r.resolved
	held, err := out.rows.next()
	switch {
	case errors.Is(err, io.EOF) && !errors.Is(err, errSpillShort):
		r.xa.freeBranch(out.branch)
		r.resolved = nil
		r.yield(out.last)
		return nil
	case err != nil:
		return fmt.Errorf("rows of the transaction prepared at %s:%d: %w (%w)", out.branch.txn.File, out.branch.txn.Pos, ErrSpill, problem.Quote(err)) // an I/O error must not pass for a network error
	}
	if err := r.yieldBranchRows(held); err != nil {
		return problem.Locatef("binlog %s:%d, GTID %s: %w", out.branch.txn.File, held.start, cmp.Or(out.branch.txn.GTID, "none"), err)
	}
	return nil
}

func (r *reader) yieldBranchRows(held rawRows) error {
	out := r.resolved
	if !out.commit {
		if keep, err := outlivesRollback(held.binding.table); err != nil || !keep {
			return err
		}
	}
	rows, err := held.newItem(out.branch.txn, r.rows)
	if err != nil {
		return r.skipOrFail(out.branch.txn, held, problem.Locatef("table %s: %w", held.binding.id, err))
	}
	if !out.begun {
		out.begun = true
		r.yield(event.Begin{Txn: out.branch.txn, Branch: true, Decided: out.group})
	}
	r.yield(rows)
	return nil
}
