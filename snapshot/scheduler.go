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

	// Guarded by the scheduler.
	parts    []*part // the key ranges in order; nil until the table is planned
	planning bool
	create   string // the CREATE TABLE statement; set by planning
	micros   int64  // the server time at which reading started

	// Owned by the goroutine that calls Reader.Next.
	openParts     int    // the number of unfinished parts
	started       bool   // some rows have been emitted
	held          *batch // the newest batch, not yet emitted
	notified      bool   // the table's start has been reported
	rows          int64  // the rows emitted, including by earlier sessions
	completedRows int64  // the rows emitted from completed parts
}

// part is the key range (after, to] of a table.
type part struct {
	table     *table
	after, to Key // nil means unbounded
	taken     bool
	cursor    Key // the last key emitted
	view      int // the view in which the part was completed, or event.Unread

	notified bool  // the part's start has been reported
	rows     int64 // the number of rows emitted
}

// batch holds consecutive row packets of one part.
type batch struct {
	part  *part
	data  []byte
	count int  // rows in data
	last  int  // the offset of the last row in data
	key   Key  // the key of the last row
	end   bool // this is the part's last batch
}

// progressParts returns the table's parts for the stored progress. A partly read part is split
// at its cursor.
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

// scheduler assigns parts to workers, table by table.
type scheduler struct {
	mu       sync.Mutex // guards the fields below
	changed  sync.Cond  // wakes waiting workers; uses mu
	tables   []*table   // the tables that still have unclaimed parts
	started  bool       // the first part has been claimed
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

// restoreParts restores the parts of a partly read table from its stored progress.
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

// claimPart waits for an unclaimed part, and returns nil if none is left. Other workers wait
// until the first part delivers a batch, so that the snapshot's first row is emitted first.
func (w *scheduler) claimPart(ctx context.Context, plan func(*table) error) (*part, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer context.AfterFunc(ctx, w.wake)()
	for ctx.Err() == nil {
		switch {
		case len(w.tables) == 0:
			return nil, nil //nolint:nilnil // no parts are left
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

// runPlanner calls plan with the lock released, while the other workers wait.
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

// takePart claims the next part of the first table, which must have an unclaimed one.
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

// releaseWorkers lets the remaining workers start.
func (w *scheduler) releaseWorkers() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.released {
		w.released = true
		w.changed.Broadcast()
	}
}

// allClaimed reports whether every part has been claimed.
func (w *scheduler) allClaimed() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.tables) == 0
}
