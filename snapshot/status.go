package snapshot

import (
	"slices"
	"sync"
	"time"

	"cdcd/schema"
)

// Count holds the progress counters of a snapshot or of one table.
type Count struct {
	Began    time.Time // zero until reading starts
	Ended    time.Time // zero until reading ends
	Complete bool      // all rows have been read
	Rows     int64
	Bytes    int64 // the size of the rows as sent by the server
	// Expected is the server's row estimate, or 0 if unknown.
	Expected int64
}

// Status is the progress of a snapshot since this process started or resumed it. It holds the
// totals and one entry per table, in the order of reading. The zero Status means that there is
// no snapshot.
type Status struct {
	Count
	Tables    int // the total number of tables
	Remaining int // the number of tables not yet read completely
	Of        []TableStatus

	earlierRows int64 // the rows read before this process resumed the snapshot
}

// TableStatus is the snapshot progress of one table. Rows are counted when they are emitted and
// not when they are read, so the count may still rise shortly after Complete is set.
type TableStatus struct {
	ID schema.ID
	Count
	Parts int // the number of key ranges; 0 until the table is split
	Read  int // the number of key ranges read completely
}

// Took returns the elapsed time.
func (c Count) Took() time.Duration {
	switch {
	case c.Began.IsZero():
		return 0
	case c.Ended.IsZero():
		return time.Since(c.Began)
	}
	return c.Ended.Sub(c.Began)
}

// Share returns the fraction of rows read, from 0 to 1. It is 1 only if Complete is set.
func (c Count) Share() float64 {
	switch {
	case c.Complete:
		return 1
	case c.Expected <= 0:
		return 0
	}
	return min(float64(c.Rows)/float64(c.Expected), 0.99)
}

// Speed returns the average number of rows per second.
func (c Count) Speed() float64 { return float64(c.Rows) / max(c.Took().Seconds(), 1e-3) }

// Left returns the estimated remaining time, or 0 if unknown.
func (c Count) Left() time.Duration {
	rows := c.Expected - c.Rows
	if c.Complete || c.Rows == 0 || rows <= 0 {
		return 0
	}
	return time.Duration(float64(rows) / c.Speed() * float64(time.Second)).Round(time.Second)
}

// correctedEstimate returns the expected total number of rows. The server's estimate can be off
// by half, so c.Rows replaces it once reading is complete or c.Rows is higher.
func (c Count) correctedEstimate() int64 {
	if c.Complete || (c.Expected > 0 && c.Rows > c.Expected) {
		return c.Rows
	}
	return c.Expected
}

// statusTracker holds a Status for concurrent use. Totals are computed when it is read.
type statusTracker struct {
	mu     sync.Mutex // guards status and final
	status Status
	final  *Status           // the last result after the end; a node polls it for as long as the connector runs
	index  map[schema.ID]int // each table's index in status.Of; read-only after construction
}

// newStatusTracker returns a tracker whose counters start from cfg.Before, the status of an
// interrupted snapshot. A table that is no longer in cfg.Tables counts as complete unless it
// is missing: either the table has been read, or all its rows will be streamed from the binlog.
func newStatusTracker(cfg Config) *statusTracker {
	now := time.Now()
	g := &statusTracker{status: Status{Count: Count{Began: cfg.Before.Began}, Remaining: len(cfg.Tables), Of: slices.Clone(cfg.Before.Of)}, index: map[schema.ID]int{}}
	s := &g.status
	s.earlierRows = cfg.Before.earlierRows
	if s.Began.IsZero() {
		s.Began, s.earlierRows = now, cfg.Progress.Rows
	}
	for i := range s.Of {
		ts := &s.Of[i]
		g.index[ts.ID] = i
		ts.Complete = ts.Complete || !cfg.Missing[ts.ID]
		if ts.Ended.IsZero() {
			ts.Ended = now
		}
	}
	g.addTables(cfg)
	g.subtractRows(g.currentStatus().Rows - (cfg.Progress.Rows - s.earlierRows))
	s.Tables = len(s.Of)
	return g
}

// subtractRows lowers the row counts of the unfinished tables. Rows that were read but not
// committed to Kafka will be read again, and must not count twice.
func (g *statusTracker) subtractRows(rows int64) {
	for i := range g.status.Of {
		ts := &g.status.Of[i]
		if n := min(rows, ts.Rows); n > 0 && !ts.Complete {
			ts.Bytes -= int64(float64(ts.Bytes) * float64(n) / float64(ts.Rows))
			ts.Rows, rows = ts.Rows-n, rows-n
		}
	}
}

// addTables adds a status entry for each unfinished table. A table's counters restart at zero
// if none of its snapshot progress was stored.
func (g *statusTracker) addTables(cfg Config) {
	read := map[schema.ID]bool{}
	for _, p := range cfg.Progress.Tables {
		read[p.ID] = p.Parts != nil
	}
	for _, t := range cfg.Tables {
		id := t.Table.ID
		ts := TableStatus{ID: id, Count: Count{Expected: t.Rows}}
		i, known := g.index[id]
		if !known {
			g.index[id] = len(g.status.Of)
			g.status.Of = append(g.status.Of, ts)
			continue
		}
		previous := g.status.Of[i]
		if read[id] {
			ts.Began, ts.Rows, ts.Bytes = previous.Began, previous.Rows, previous.Bytes
		}
		g.status.Of[i] = ts
	}
}

func (g *statusTracker) update(f func(*Status)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.final = nil
	f(&g.status)
}

// updateTable applies f to the status of one table.
func (g *statusTracker) updateTable(id schema.ID, f func(*TableStatus)) {
	g.update(func(s *Status) { f(&s.Of[g.index[id]]) })
}

// currentStatus returns a copy of the status with its totals.
func (g *statusTracker) currentStatus() (s Status) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.final != nil {
		return *g.final
	}
	s = g.status
	s.Of = slices.Clone(s.Of)
	for i := range s.Of {
		t := &s.Of[i]
		t.Expected = t.correctedEstimate()
		s.Rows, s.Bytes, s.Expected = s.Rows+t.Rows, s.Bytes+t.Bytes, s.Expected+t.Expected
	}
	if !s.Ended.IsZero() {
		g.final = new(s)
	}
	return s
}

// Status returns the snapshot's progress, which must not be modified. It is safe for concurrent use.
func (r *Reader) Status() Status { return r.stats.currentStatus() }

// countParts stores in the status how many key ranges t has, and how many of them are already
// read.
func (r *Reader) countParts(t *table) {
	r.stats.updateTable(t.Table.Table.ID, func(s *TableStatus) { s.Parts, s.Read = len(t.parts), len(t.parts)-t.openParts })
}

// countBatch counts the rows and bytes of a batch.
func (r *Reader) countBatch(b *batch) {
	r.stats.updateTable(b.part.table.Table.Table.ID, func(s *TableStatus) {
		s.Rows += int64(b.count)
		s.Bytes += int64(len(b.data))
	})
}

// recordArrival updates the status of b's table: it sets the start time on the first batch, and
// counts a key range as read on the range's last batch.
func (r *Reader) recordArrival(b *batch) {
	now := time.Now()
	r.stats.updateTable(b.part.table.Table.Table.ID, func(s *TableStatus) {
		if s.Began.IsZero() {
			s.Began = now
		}
		if b.end {
			s.Read++
		}
	})
}

// markTableComplete records that a table has been read completely.
func (r *Reader) markTableComplete(t *table) {
	now := time.Now()
	r.stats.update(func(s *Status) { s.Remaining-- })
	r.stats.updateTable(t.Table.Table.ID, func(s *TableStatus) { s.Ended, s.Complete = now, true })
}
