package snapshot

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// table holds the state of a table during a snapshot.
type table struct {
	Table
	keys    keyCodec
	keyed   bool // the table has a key that supports range reads
	decoder *decoder
	first   bool        // this is the first table of the snapshot
	last    bool        // this is the last table of the snapshot or of its change topics, or is prefetched with it
	group   *tableGroup // nil if the table is not prefetched
	locked  atomic.Bool // a worker has taken the table's metadata lock in this view

	// The following fields are guarded by scheduler.mu.
	parts    []*part // the key ranges in order; nil until the table is split
	planning bool    // a worker is splitting the table, or its group has yet to be prefetched
	create   string  // SHOW CREATE TABLE output from before the first read
	micros   int64   // the server time at which reading started

	// Only the goroutine that calls Reader.Next accesses the following fields.
	documents []int // see decoder.checkDocuments
	openParts int   // the number of key ranges not yet read completely
	started   bool  // some rows have been emitted
	// held is the newest batch. It is not emitted yet, because it may contain the table's last
	// row, which must be marked as such.
	held          *batch
	movesEmitted  bool  // emitMovedRows has run
	notified      bool  // the table's in-progress notification has been queued
	rows          int64 // the rows emitted, including before a restart
	completedRows int64 // the rows emitted from completed key ranges
}

// part is the key range (after, to] of a table.
type part struct {
	table     *table
	after, to Key // nil means unbounded
	taken     bool
	cursor    Key // the last key emitted
	// view identifies the consistent read view that was open when this key range was finished.
	// It is an index into Progress.Views, or event.Unread for an unfinished range.
	view int

	prefetched *prefetchedRows // all rows of the range, or nil if they must be queried

	notified bool  // the range's in-progress notification has been queued
	rows     int64 // the number of rows emitted
}

// batch holds consecutive MySQL row packets from one key range of a table.
type batch struct {
	part  *part
	data  []byte
	count int       // the number of rows in the batch
	last  int       // the byte offset in batch.data of the last row
	key   Key       // the key of the last row
	end   bool      // this is the last batch of its key range
	kept  []keptRow // rows for only some outputs, which count does not include
	// omitted lists the rows in batch.data that a contract does not receive, in order.
	omitted []omittedRow
	// consumed, if not nil, is closed when the Reader needs the next batch.
	consumed chan struct{}
}

// isRead reports whether all key ranges of t are finished.
func (t *table) isRead() bool {
	return !slices.ContainsFunc(t.parts, func(p *part) bool { return p.view == event.Unread })
}

// progressParts converts the table's key ranges to the form in which snapshot progress is
// stored. A partly read range is split after its last emitted key into a finished range and an
// unread range.
func (t *table) progressParts(view int) (parts []event.Part) {
	add := func(to Key, view int) {
		if n := len(parts); n > 0 && parts[n-1].View == view {
			parts = parts[:n-1]
		}
		parts = append(parts, event.Part{To: to, View: view})
	}
	for _, p := range t.parts {
		if p.view == event.Unread && p.cursor != nil {
			add(p.cursor, view)
		}
		add(p.to, p.view)
	}
	return parts
}

// scheduler assigns key ranges to the snapshot's workers, table by table.
type scheduler struct {
	mu       sync.Mutex    // guards the fields below
	changed  sync.Cond     // wakes waiting workers; uses mu
	tables   []*table      // the tables with key ranges that no worker has taken yet
	groups   []*tableGroup // the groups that no worker has taken yet
	workers  int
	started  bool // a worker has taken the first key range
	released bool // the first batch has arrived, so all workers may run
	// changeParts counts the key ranges that workers are reading for change topics. Tables that only
	// contracts receive wait for them, so that the Reader can mark the change topics' last row.
	changeParts int
}

// prepareTables initializes the scheduler with the unfinished tables.
func (w *scheduler) prepareTables(cfg Config) error {
	w.changed.L = &w.mu
	left := map[schema.ID]*event.TableProgress{}
	for _, p := range cfg.Progress.Tables {
		left[p.ID] = p
	}
	for i, src := range cfg.Tables {
		t := &table{Table: src, first: i == 0 && cfg.Progress.Rows == 0}
		if err := t.compileDecoder(&cfg); err != nil {
			return err
		}
		t.keys, t.keyed = newKeyCodec(src.Table)
		if cfg.MySQL56 {
			t.keys = t.keys.forMySQL56()
		}
		t.restoreParts(left[src.Table.ID])
		w.tables = append(w.tables, t)
	}
	w.groups, w.workers = groupTables(&cfg, w.tables), len(cfg.Sessions)
	for i, t := range w.tables {
		if i == len(w.tables)-1 || t.endsChangeTopics(w.tables[i+1]) {
			t.markLast()
		}
	}
	return nil
}

// endsChangeTopics reports whether no change topic receives rows after t, given a later table.
func (t *table) endsChangeTopics(next *table) bool {
	return !t.Outputs.ContractsOnly() && next.Outputs.ContractsOnly()
}

func (t *table) markLast() {
	t.last = true
	if t.group != nil {
		for _, other := range t.group.tables {
			other.last = true
		}
	}
}

func (t *table) compileDecoder(cfg *Config) (err error) {
	definition := t.Table.Table
	exact := definition.Key
	if cfg.Floats {
		exact = withFloats(definition, exact)
	}
	if t.decoder, err = newDecoder(definition, exact); err != nil {
		return problem.Locatef("table %s: %w", definition.ID, err)
	}
	t.decoder = t.decoder.forFlavor(cfg.Position.Flavor).forOutputs(definition, t.Outputs)
	t.documents = t.decoder.documentColumns()
	return nil
}

// restoreParts restores the key ranges of a partly read table from the stored snapshot
// progress.
func (t *table) restoreParts(p *event.TableProgress) {
	if p == nil {
		return
	}
	var after Key
	for _, read := range p.Parts {
		next := &part{table: t, after: after, to: read.To, view: read.View, taken: read.View != event.Unread}
		if !next.taken {
			t.openParts++
		}
		t.parts = append(t.parts, next)
		after = read.To
	}
	t.started = p.Begun()
	t.notified, t.rows, t.completedRows = t.started, p.Rows, p.Rows
}

// claimPart returns the next key range for a worker to read, or nil if none is left. Only one
// worker runs until the first batch arrives. Otherwise another row could overtake the row that
// is marked as the start of the snapshot.
func (w *scheduler) claimPart(ctx context.Context, plan func(context.Context, *table) error, prefetch func(context.Context, *tableGroup) error) (*part, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer context.AfterFunc(ctx, w.wake)()
	for ctx.Err() == nil {
		switch {
		case len(w.tables) == 0:
			return nil, nil //nolint:nilnil // nil means that no key ranges are left
		case w.canPrefetch():
			g := w.groups[0]
			w.groups[0], w.groups = nil, w.groups[1:]
			if err := w.runPlanner(g.tables, func() error { return prefetch(ctx, g) }); err != nil {
				return nil, err
			}
		case (w.started && !w.released) || w.tables[0].planning, w.changeParts > 0 && w.tables[0].Outputs.ContractsOnly():
			w.changed.Wait()
		case w.tables[0].create == "":
			t := w.tables[0]
			t.planning = true
			if err := w.runPlanner(w.tables[:1], func() error { return plan(ctx, t) }); err != nil {
				return nil, err
			}
		default:
			return w.takePart(), nil
		}
	}
	return nil, context.Cause(ctx)
}

func (w *scheduler) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.changed.Broadcast()
}

// canPrefetch reports whether a worker may take the next group. At most one group per worker is
// buffered.
func (w *scheduler) canPrefetch() bool {
	current := w.tables[0].group
	return current != nil && len(w.groups) > 0 && w.groups[0].index < current.index+w.workers
}

// runPlanner releases w.mu while it calls plan, and then wakes the workers that wait for the
// given tables.
func (w *scheduler) runPlanner(tables []*table, plan func() error) error {
	w.mu.Unlock()
	defer func() { // relock even after a panic, because the caller unlocks
		w.mu.Lock()
		for _, t := range tables {
			t.planning = false
		}
		w.changed.Broadcast()
	}()
	return plan()
}

// takePart assigns the first table's next free key range to the caller. There must be one.
func (w *scheduler) takePart() *part {
	t := w.tables[0]
	free := func(p *part) bool { return !p.taken }
	p := t.parts[slices.IndexFunc(t.parts, free)]
	p.taken, w.started = true, true
	if !t.Outputs.ContractsOnly() {
		w.changeParts++
	}
	if !slices.ContainsFunc(t.parts, free) {
		w.tables[0], w.tables = nil, w.tables[1:] // let the finished table be collected
		w.changed.Broadcast()
	}
	return p
}

// finishPart records that a worker has sent the last batch of p.
func (w *scheduler) finishPart(p *part) {
	if p.table.Outputs.ContractsOnly() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.changeParts--; w.changeParts == 0 {
		w.changed.Broadcast()
	}
}

// releaseWorkers unblocks the workers that wait for the snapshot's first batch to arrive.
func (w *scheduler) releaseWorkers() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.released {
		w.released = true
		w.changed.Broadcast()
	}
}

// hasLaterTables reports whether another table is certain to be queried after t, whose last
// batch has arrived.
func (w *scheduler) hasLaterTables(t *table) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !t.last && ((len(w.tables) > 0 && !t.endsChangeTopics(w.tables[0])) || w.workers == 1)
}
