package children

import (
	"context"
	"slices"
	"sync"

	"cdcd/connector/internal/cascade"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/verify/keyed"
	"cdcd/schema"
	"cdcd/source"
)

const (
	// maxJournalBytes limits the binlog events of all journals.
	maxJournalBytes = 32 << 20
	// eventOverhead is the approximate memory of a recorded event and its transaction, without the rows.
	eventOverhead = 1 << 10
)

var (
	errInterrupted = problem.New("keyed.interrupted", "the stream has lost its connection, or reads the archive")
	errAltered     = problem.New("keyed.interrupted", "DDL has changed a related table")
	errUnknownRows = problem.New("keyed.partial-rows", "a related table has a change with unknown rows")
	errOverflow    = problem.New("keyed.too-large", "the related tables have too many changes")
)

// Config holds the dependencies of a [Tracer].
type Config struct {
	Watch   *cascade.Watch
	Server  source.ServerInfo
	Start   event.Position // the stream's first position
	Marks   *mark.Recorder
	Repairs *keyed.Queue
	// Dial opens a connection to the stream's server.
	Dial func(context.Context) (*source.Server, error)
}

// Tracer finds the children of the cascades in one stream. It extends [cascade.Watch] for the binlog
// reader. Only Run and Await may be concurrent with the other methods.
type Tracer struct {
	*cascade.Watch

	cfg    Config
	wake   chan struct{} // requests a new view
	rounds keyed.Rounds

	mu       sync.Mutex // guards the fields below
	revision uint64     // the Watch's revision of families
	families []*family
	tables   map[schema.ID]*table

	recording bool              // views are open
	missing   bool              // a family may lack a journal
	journals  uint64            // counts the journals that were created
	branches  map[string]uint64 // the value of journals at each XA PREPARE
	inTxn     bool
	touched   []*family // those that the open transaction has changed
	bytes     int       // at least the size of all journals

	before, after []event.Value // reused by changesKeys

	last event.Position // the end of the last transaction, or zero
	// xaCommits counts the ends of prepared XA branches. Those before the stream's start count as one.
	xaCommits uint64
	lastXA    uint64 // the value of xaCommits at last
	sawXA     bool   // one of them is real
	progress  progress
}

// NewTracer returns a tracer that is not running yet.
func NewTracer(cfg Config) *Tracer {
	t := &Tracer{Watch: cfg.Watch, cfg: cfg, wake: make(chan struct{}, 1), branches: map[string]uint64{}, last: cfg.Start, xaCommits: 1, lastXA: 1}
	t.progress.advance(cfg.Start.File, cfg.Start.Offset)
	return t
}

// Await waits until the cascades that the stream has passed are in Config.Repairs, or left to a scan.
func (t *Tracer) Await(ctx context.Context) { t.rounds.Await(ctx) }

// needsViews reports whether a cascade may be traced. Only the stream can compile the families.
func (t *Tracer) needsViews() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.families) > 0 || (t.revision != t.Revision() && t.HasUnloggedCascades())
}

func (t *Tracer) notify() {
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// Interrupt reports that the stream may continue in another history.
func (t *Tracer) Interrupt() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.replaceFamilies(nil, errInterrupted)
	t.last, t.revision, t.inTxn, t.touched, t.progress.read = event.Position{}, 0, false, nil, place{}
	clear(t.branches)
	t.xaCommits++ // one may have been skipped
	t.lastXA = t.xaCommits
}

// refresh applies the changes of the Watch, and starts the missing journals. It runs between transactions,
// so that a journal has all changes of a transaction or none.
func (t *Tracer) refresh() {
	if revision := t.Revision(); revision != t.revision {
		t.revision = revision
		t.replaceFamilies(compileFamilies(t.Links(), func(database string) bool { return !t.cfg.Server.Ignores(database) }), errAltered)
	}
	if !t.missing || !t.recording || !isComparable(t.last) {
		return
	}
	t.missing = false
	for _, f := range t.families {
		if f.journal == nil {
			t.journals++
			f.journal = newJournal(t.journals, t.last, t.xaCommits)
			t.notify()
		}
	}
}

// replaceFamilies keeps the families that have not changed.
func (t *Tracer) replaceFamilies(families []*family, reason error) {
	tables := map[schema.ID]*table{}
	for i, f := range families {
		if old := t.tables[f.tables[0].ID]; old != nil && !old.family.void.Load() && old.family.equal(f) {
			families[i] = old.family
		}
		for _, member := range families[i].tables {
			tables[member.ID] = member
		}
	}
	for _, f := range t.families {
		if first := f.tables[0]; tables[first.ID] != first {
			f.void.Store(true)
			t.dropJournal(f, reason)
		}
	}
	t.families, t.tables, t.missing = families, tables, true
	t.notify()
}

// dropJournal leaves the unresolved cascades of a family to a scan.
func (t *Tracer) dropJournal(f *family, reason error) {
	if f.journal == nil {
		return
	}
	for _, dropped := range f.journal.all() {
		t.abandon(dropped.claims, reason)
	}
	f.journal, t.missing = nil, true
}

func (t *Tracer) dropJournals(reason error) {
	for _, f := range t.families {
		t.dropJournal(f, reason)
	}
}

func (t *Tracer) abandon(claims map[mark.Output]int, reason error) {
	for o, n := range claims {
		t.cfg.Repairs.Abandon(mark.Key{Output: o, Reason: mark.Cascade}, n, reason)
	}
}

// findRecorded returns a table whose family has a journal, or nil.
func (t *Tracer) findRecorded(id schema.ID) *table {
	if !t.inTxn {
		t.inTxn = true
		t.refresh()
	}
	if found := t.tables[id]; found != nil && found.family.journal != nil {
		return found
	}
	return nil
}

// TracedTable implements the tracer of package binlog, as do the following methods.
func (t *Tracer) TracedTable(id schema.ID, op event.Op, cascades bool) *schema.Table {
	t.mu.Lock()
	defer t.mu.Unlock()
	if found := t.findRecorded(id); found != nil && (len(found.parents) > 0 || (cascades && found.mayCascade(op))) {
		return found.Table
	}
	return nil
}

// AddRows records an event. It decodes only the updates of parents.
func (t *Tracer) AddRows(id schema.ID, rows *event.Rows, cascades bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	changed := t.findRecorded(id)
	switch {
	case changed == nil:
		return
	case rows != nil && rows.Table != changed.Table: // the definition was replaced without DDL
		changed.family.void.Store(true)
		t.revision = 0
		fallthrough
	case rows == nil:
		t.dropJournal(changed.family, errUnknownRows)
		return
	}
	cascades = cascades && changed.mayCascade(rows.Op) && (rows.Op == event.Delete || t.changesKeys(changed, rows))
	if !cascades && len(changed.parents) == 0 {
		return
	}
	f, j, size := changed.family, changed.family.journal, rows.Size+eventOverhead
	if j.open == nil {
		j.open, t.touched = &txn{}, append(t.touched, f)
	}
	j.open.events, j.open.unresolved = append(j.open.events, &rowsEvent{table: changed, rows: rows, cascades: cascades}), j.open.unresolved || cascades
	j.open.bytes, j.bytes, t.bytes = j.open.bytes+size, j.bytes+size, t.bytes+size
	if t.bytes > maxJournalBytes/4 {
		t.notify()
	}
	if t.bytes > maxJournalBytes {
		t.dropLargest()
	}
}

// changesKeys reports whether an update may change a column that a foreign key refers to.
func (t *Tracer) changesKeys(parent *table, rows *event.Rows) bool {
	n := len(parent.Columns)
	t.before, t.after = slices.Grow(t.before[:0], n)[:n], slices.Grow(t.after[:0], n)[:n]
	defer func() { // release the event
		clear(t.before)
		clear(t.after)
	}()
	differs := func(i int) bool { return !t.before[i].Same(&t.after[i]) }
	for r := rows.Reader.Again(); ; {
		if more, err := r.Next(t.before, t.after); !more {
			return err != nil
		}
		if slices.ContainsFunc(parent.children, func(k *key) bool { return k.onUpdate != "" && slices.ContainsFunc(k.referenced, differs) }) {
			return true
		}
	}
}

func (t *Tracer) dropLargest() {
	size := func(f *family) int {
		if f.journal == nil {
			return 0
		}
		return f.journal.bytes
	}
	if t.measure() > maxJournalBytes {
		t.dropJournal(slices.MaxFunc(t.families, func(a, b *family) int { return size(a) - size(b) }), errOverflow)
		t.measure()
	}
}

// measure updates and returns t.bytes.
func (t *Tracer) measure() int {
	t.bytes = 0
	for _, f := range t.families {
		if f.journal != nil {
			t.bytes += f.journal.bytes
		}
	}
	return t.bytes
}

// ClaimTraced claims the outputs of the families in which the open transaction has a recorded cascade.
func (t *Tracer) ClaimTraced(c mark.Cause, text string, source *event.Txn) mark.Cause {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.touched) == 0 {
		return c
	}
	claimed, others := c, c
	claimed.Outputs, others.Outputs = nil, nil
	for _, o := range c.Outputs {
		child := t.findRecorded(o.Table)
		if child == nil || child.family.journal.open == nil || !child.family.journal.open.unresolved {
			others.Outputs = append(others.Outputs, o)
			continue
		}
		open := child.family.journal.open
		if open.claims == nil {
			open.claims = map[mark.Output]int{}
		}
		open.claims[o]++
		claimed.Outputs = append(claimed.Outputs, o)
	}
	t.cfg.Marks.Claim(claimed, text, source.ID)
	return others
}

// visitOpen calls visit for each journal that has a part of the open transaction.
func (t *Tracer) visitOpen(visit func(*family, *journal)) {
	for _, f := range t.touched {
		if f.journal != nil && f.journal.open != nil {
			visit(f, f.journal)
		}
	}
}

// UndoRows keeps the claims of a transaction that is rolled back, which then end without a key.
func (t *Tracer) UndoRows(all bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.visitOpen(func(f *family, j *journal) {
		j.open.events = nil
		if !all {
			t.dropJournal(f, errUnknownRows)
		}
	})
}

// PrepareBranch moves the changes of an XA branch to its commit. Its locks keep the order of each row's changes.
func (t *Tracer) PrepareBranch(xid string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.visitOpen(func(_ *family, j *journal) { j.prepared[xid], j.open = j.open, nil })
	t.branches[xid], t.touched, t.inTxn = t.journals, t.touched[:0], false
}

// ResumeBranch leaves a gap in the journals that began after the branch was prepared.
func (t *Tracer) ResumeBranch(xid string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inTxn, t.sawXA = true, true
	t.xaCommits++
	for _, f := range t.families {
		switch j := f.journal; {
		case j == nil:
		case j.number > t.branches[xid]:
			j.open, t.touched = &txn{gap: true}, append(t.touched, f)
		case j.prepared[xid] != nil:
			j.open, t.touched = j.prepared[xid], append(t.touched, f)
			delete(j.prepared, xid)
		}
	}
	delete(t.branches, xid)
}

// EndTransaction commits the open transaction to its journals.
func (t *Tracer) EndTransaction(ended *event.Txn, end event.Position) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !isComparable(end) {
		t.dropJournals(errInterrupted)
	}
	t.visitOpen(func(_ *family, j *journal) {
		if ended != nil {
			j.open.start = place{ended.File, ended.Pos}
		}
		if j.open.unresolved {
			t.rounds.Request()
			t.notify()
		}
		j.open.end, j.open.xaCommits = end, t.xaCommits
		j.committed, j.open = append(j.committed, j.open), nil
	})
	t.last, t.lastXA, t.touched, t.inTxn = end, t.xaCommits, t.touched[:0], false
	t.refresh()
	t.progress.advance(end.File, end.Offset)
}

// Heartbeat advances the stream's position while the server is idle.
func (t *Tracer) Heartbeat(beat event.Heartbeat) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !isComparable(t.last) {
		t.last = beat.Position
	}
	t.progress.advance(beat.File, beat.Offset)
}

// progress is how far the stream has read the binlog. Tracer.mu guards it.
type progress struct {
	read    place
	awaited event.Position
	reached chan struct{} // closed when read reaches awaited; nil if no position is awaited
}

func (p *progress) advance(file string, offset uint64) {
	if file != "" {
		p.read = place{file, offset}
	}
	if p.reached != nil && p.read.hasReached(p.awaited) {
		close(p.reached)
		p.reached = nil
	}
}

// await returns a channel that is closed when the stream has reached a position. It replaces an earlier wait.
func (p *progress) await(target event.Position) <-chan struct{} {
	reached := make(chan struct{})
	p.awaited, p.reached = target, reached
	p.advance("", 0)
	return reached
}
