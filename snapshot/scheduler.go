package snapshot

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"cdcd/event"
	"cdcd/schema"
)

// table holds the state of a table during a snapshot.
type table struct {
	Table
	keys    keyCodec
	keyed   bool // the table has a key that supports range reads
	decoder *decoder
	first   bool // this is the first table of the snapshot

	// The following fields are guarded by scheduler.mu.
	parts    []*part // the key ranges in order; nil until the table is split
	planning bool
	create   string // SHOW CREATE TABLE output from before the first read
	micros   int64  // the server time at which reading started

	// Only the goroutine that calls Reader.Next accesses the following fields.
	openParts int  // the number of key ranges not yet read completely
	started   bool // some rows have been emitted
	// held is the newest batch. It is not emitted yet, because it may contain the table's last
	// row, which must be marked as such.
	held          *batch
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

	notified bool  // the range's in-progress notification has been queued
	rows     int64 // the number of rows emitted
}

// batch holds consecutive MySQL row packets from one key range of a table.
type batch struct {
	part  *part
	data  []byte
	count int  // the number of rows in the batch
	last  int  // the byte offset in batch.data of the last row
	key   Key  // the key of the last row
	end   bool // this is the last batch of its key range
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
	mu       sync.Mutex // guards the fields below
	changed  sync.Cond  // wakes waiting workers; uses mu
	tables   []*table   // the tables with key ranges that no worker has taken yet
	started  bool       // a worker has taken the first key range
	released bool       // the first batch has arrived, so all workers may run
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
		exact, err := src.Table.Key, error(nil)
		if cfg.Floats {
			exact = withFloats(src.Table, exact)
		}
		if t.decoder, err = newDecoder(src.Table, exact); err != nil {
			return fmt.Errorf("table %s: %w", src.Table.ID, err)
		}
		t.keys, t.keyed = newKeyCodec(src.Table)
		t.restoreParts(left[src.Table.ID])
		w.tables = append(w.tables, t)
	}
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
func (w *scheduler) claimPart(ctx context.Context, plan func(*table) error) (*part, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer context.AfterFunc(ctx, w.wake)()
	for ctx.Err() == nil {
		switch {
		case len(w.tables) == 0:
			return nil, nil //nolint:nilnil // nil means that no key ranges are left
		case w.started && !w.released || w.tables[0].planning:
			w.changed.Wait()
		case w.tables[0].create == "":
			if err := w.runPlanner(w.tables[0], plan); err != nil {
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

// runPlanner calls the given function to split t into key ranges. It releases w.mu during the
// call, and the other workers wait for the result.
func (w *scheduler) runPlanner(t *table, plan func(*table) error) error {
	t.planning = true
	w.mu.Unlock()
	defer func() { // relock even after a panic, because the caller unlocks
		w.mu.Lock()
		t.planning = false
		w.changed.Broadcast()
	}()
	return plan(t)
}

// takePart assigns the first table's next free key range to the caller. There must be one.
func (w *scheduler) takePart() *part {
	t := w.tables[0]
	free := func(p *part) bool { return !p.taken }
	p := t.parts[slices.IndexFunc(t.parts, free)]
	p.taken, w.started = true, true
	if !slices.ContainsFunc(t.parts, free) {
		w.tables = w.tables[1:]
		w.changed.Broadcast()
	}
	return p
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

// allClaimed reports whether every key range of every table has been assigned to a worker.
func (w *scheduler) allClaimed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.tables) == 0
}
