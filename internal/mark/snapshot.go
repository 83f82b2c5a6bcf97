package mark

import (
	"fmt"
	"hash/crc64"
	"maps"
	"slices"
	"time"

	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// Snapshot describes an unconditional snapshot.
type Snapshot struct {
	Request string // distinguishes it from other snapshots of the same outputs
	Tables  []schema.ID
	Covers  func(Output) bool // selects among the outputs of Tables
}

// id has a fixed length, because a request's ID is user input.
func (s Snapshot) id() string {
	return fmt.Sprintf("%016x", crc64.Checksum([]byte(s.Request), crc64.MakeTable(crc64.ISO)))
}

// BeginSnapshot is called before a snapshot reads its first row.
func (r *Recorder) BeginSnapshot(s Snapshot) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	id := s.id()
	for _, m := range r.marksOf(s.Tables...) {
		if m.SnapshotRepairs() && m.Snapshot != id && s.Covers(m.Output) {
			m.Snapshot = id
			r.put(m, true)
		}
	}
}

// DoubtSnapshot marks the outputs of a snapshot as incomplete, until EndSnapshot.
func (r *Recorder) DoubtSnapshot(s Snapshot, text string) {
	m := Mark{Key: Key{Reason: Incomplete}, Cause: text, Position: Clip(r.cfg.Position()), Time: time.Now().UTC(), Snapshot: s.id()}
	r.mu.Lock()
	defer r.mu.Unlock()
	var marked []Output
	for _, id := range s.Tables {
		for _, m.Output = range r.Outputs(id, m.Reason) {
			if _, known := r.set.marks[m.Key]; !known && s.Covers(m.Output) {
				marked = r.mark(marked, m, false)
			}
		}
	}
	r.logMarked(m, marked)
}

// EndSnapshot is called when a snapshot has read all rows. Once they are durable, the caller calls the
// result, which clears the marks that had no cause since BeginSnapshot. It is nil if there are none.
func (r *Recorder) EndSnapshot(s Snapshot) (onDurable func()) {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	id, repaired := s.id(), map[Key]Serial{}
	for _, m := range r.marksOf(s.Tables...) {
		if m.Snapshot == id && m.SnapshotRepairs() && s.Covers(m.Output) {
			repaired[m.Key] = m.Serial
		}
	}
	if len(repaired) == 0 {
		return nil
	}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		maps.DeleteFunc(repaired, func(key Key, serial Serial) bool { return r.set.marks[key].Serial != serial })
		for key, serial := range repaired {
			r.liftGuard(note.Omitted, key.Output, serial)
		}
		r.clear("snapshot", slices.Collect(maps.Keys(repaired)))
	}
}

// CountRead records that a snapshot or a repair reads a table beside the stream.
func (r *Recorder) CountRead(id schema.ID) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reads[id]++
}

// Reads returns a number that grows whenever a snapshot or a repair may publish rows of a table.
func (r *Recorder) Reads(id schema.ID) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reads[id]
}
