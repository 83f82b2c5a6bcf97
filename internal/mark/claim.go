package mark

import (
	"maps"
	"slices"

	"go.uber.org/zap"
)

// A claim is the promise to repair one cause by key. It exists only in memory, so after a restart, the
// mark needs a scan like any other.

// claims describes the causes of one mark.
type claims struct {
	open    int
	newest  Serial // the mark's serial after the last claim; any other serial belongs to an unclaimed cause
	scanned Serial // the newest unclaimed cause before that, or 0
}

// Claim is like Repeat for a cause whose keys the caller knows. The caller must end the claim of each
// output with Settle or Abandon.
func (r *Recorder) Claim(c Cause, text string, position func() string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c.Recurs = true
	for _, o := range c.Outputs {
		key := Key{o, c.Reason}
		r.claims[key] = claims{open: r.claims[key].open + 1, scanned: r.findUnclaimed(key)}
	}
	if r.isDue(c) {
		r.add(c.At(position()), text, zap.DebugLevel)
	}
	for _, o := range c.Outputs {
		key := Key{o, c.Reason}
		held := r.claims[key]
		held.newest = r.set.marks[key].Serial
		r.claims[key] = held
	}
}

// Settle ends n claims whose keys are durably repaired. It clears the mark if no other cause remains.
func (r *Recorder) Settle(key Key, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.release(key, n)
}

// Abandon ends n claims, and leaves their causes to a scan.
func (r *Recorder) Abandon(key Key, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m, exists := r.set.marks[key]; exists && n > 0 {
		m.Serial, m.Snapshot = 0, ""
		r.put(m, false)
	}
	r.release(key, n)
}

// Unclaimed returns those of some marks that need a scan, each with the serial of the newest cause that needs
// it. It modifies the slice.
func (r *Recorder) Unclaimed(marks []Mark) []Mark {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range marks {
		marks[i].Serial = r.findUnclaimed(marks[i].Key)
	}
	return slices.DeleteFunc(marks, func(m Mark) bool { return m.Serial == 0 })
}

// IsAllClaimed reports whether there are claims, and no mark of damage needs a scan.
func (r *Recorder) IsAllClaimed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.ContainsFunc(slices.Collect(maps.Values(r.claims)), func(held claims) bool { return held.open > 0 }) {
		return false
	}
	for key := range r.set.marks {
		if key.Reason.IsDamage() && r.findUnclaimed(key) != 0 {
			return false
		}
	}
	return true
}

// The caller of these methods holds r.mu.

// findUnclaimed returns the serial of the newest cause that only a scan can repair, or 0.
func (r *Recorder) findUnclaimed(key Key) Serial {
	m, exists := r.set.marks[key]
	if held := r.claims[key]; exists && held.newest == m.Serial {
		return held.scanned
	}
	return m.Serial
}

func (r *Recorder) release(key Key, n int) {
	held := r.claims[key]
	held.open -= n
	r.claims[key] = held
	_, exists := r.set.marks[key]
	switch unclaimed := r.findUnclaimed(key); {
	case held.open > 0, unclaimed != 0 && unclaimed != r.set.marks[key].Serial:
		return
	case exists && unclaimed == 0:
		r.remove(key)
	}
	delete(r.claims, key)
}

// unclaim records a cause for which Repeat keeps the serials of the marks.
func (r *Recorder) unclaim(c Cause) {
	for _, o := range c.Outputs {
		key := Key{o, c.Reason}
		if held, ok := r.claims[key]; ok {
			held.newest = 0
			r.claims[key] = held
		}
	}
}

// endUnclaimed records that a scan has repaired the selected causes. Without it, recurring claims would
// keep a mark beyond every scan's checkpoint.
func (r *Recorder) endUnclaimed(selected Selector) {
	for key, held := range r.claims {
		matches := (len(selected.Outputs) == 0 || slices.Contains(selected.Outputs, key.Output)) && (selected.Reason == "" || selected.Reason == key.Reason)
		if matches && r.findUnclaimed(key) <= selected.Through {
			held.scanned = 0
			r.claims[key] = held
			r.release(key, 0)
		}
	}
}
