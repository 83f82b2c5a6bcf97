package children

import (
	"slices"
	"sort"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
)

var (
	errNoView    = problem.New("keyed.interrupted", "no read view precedes the cascade, as after a start or while the connector lags")
	errUnknownXA = problem.New("keyed.interrupted", "XA RECOVER does not confirm that the read view contains every committed XA branch")
	errGap       = problem.New("keyed.interrupted", "the read view lacks changes of the tables that the stream could not follow")
)

// journal holds the transactions of a family that the oldest view may lack. Tracer.mu guards it.
type journal struct {
	number    uint64          // see Tracer.journals
	committed []*txn          // in binlog order
	open      *txn            // nil until the open transaction changes the family
	prepared  map[string]*txn // by xid
	bytes     int
}

// txn holds the changes of one transaction in one family. After the commit, only [Tracer.Run] uses events.
type txn struct {
	events []*rowsEvent
	claims map[mark.Output]int
	bytes  int

	start     place
	end       event.Position
	xaCommits uint64 // see Tracer.xaCommits

	unresolved bool // it may have cascaded, and the children are not known yet
	gap        bool // it, or an earlier transaction, has changes that the journal lacks
}

// rowsEvent is an event of a journal.
type rowsEvent struct {
	table *table
	// rows is nil once changes holds its rows, each followed by its cascade.
	rows     *event.Rows
	cascades bool
	changes  []change
}

// place is a file and offset in the server's binlog.
type place struct {
	file   string
	offset uint64
}

// hasReached is false if p is unknown.
func (p place) hasReached(target event.Position) bool {
	return p.file != "" && binlog.Reached(p.file, p.offset, target)
}

// newJournal returns a journal that lacks the transactions before a position.
func newJournal(number uint64, start event.Position, xaCommits uint64) *journal {
	return &journal{number: number, committed: []*txn{{end: start, xaCommits: xaCommits, gap: true}}, prepared: map[string]*txn{}}
}

// trim removes the leading transactions that a view certainly contains. Repeating the others on the view's
// rows gives the right result, whichever of them it contains.
func (j *journal) trim(v *view) {
	n := sort.Search(len(j.committed), func(i int) bool { return !v.contains(j.committed[i]) })
	if i := slices.IndexFunc(j.committed[:n], func(t *txn) bool { return t.unresolved }); i >= 0 {
		n = i
	}
	for _, t := range j.committed[:n] {
		j.bytes -= t.bytes
	}
	j.committed = slices.Delete(j.committed, 0, n)
}

// needsLaterView reports whether a trimmed journal has a gap or an unresolved cascade. MariaDB can send a
// transaction to the stream before a new view contains it.
func (j *journal) needsLaterView() bool {
	return slices.ContainsFunc(j.committed, func(t *txn) bool { return t.gap || t.unresolved })
}

// batch is the part of a journal that ends with the cascades which one view serves.
type batch struct {
	family  *family
	journal *journal
	txns    []*txn
	claims  map[mark.Output]int
	err     error // why the view cannot serve them
}

// takeBatch takes over the claims of the cascades before limit, which is nil for all. It returns nil if there
// are none. v may be nil.
func (j *journal) takeBatch(v *view, limit *event.Position) *batch {
	if v != nil {
		j.trim(v)
	}
	b := &batch{journal: j, claims: map[mark.Output]int{}}
	for i, t := range j.committed {
		if limit != nil && t.start.hasReached(*limit) {
			break
		}
		if !t.unresolved {
			continue
		}
		b.txns = j.committed[:i+1]
		for o, n := range t.claims {
			b.claims[o] += n
		}
		t.claims = nil
		if v == nil || !t.start.hasReached(v.high) {
			b.err = errNoView
		}
	}
	if b.txns == nil {
		return nil
	}
	b.txns = slices.Clone(b.txns)
	if b.err == nil && slices.ContainsFunc(b.txns, func(t *txn) bool { return t.gap }) {
		b.err = errGap
		if b.txns[0].xaCommits > v.xaCommits {
			b.err = errUnknownXA
		}
	}
	return b
}

// all returns the transactions in any state.
func (j *journal) all() []*txn {
	all := slices.Clone(j.committed)
	for _, t := range j.prepared {
		all = append(all, t)
	}
	if j.open != nil {
		all = append(all, j.open)
	}
	return all
}
