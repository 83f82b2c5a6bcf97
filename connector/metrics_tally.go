package connector

import (
	"time"

	"cdcd/event"
)

// tally is what the metrics have not been told of the items of a batch.
type tally struct {
	events, bytes, transactions int
	newest                      int64 // time of the last rows

	bounded       bool
	before, after changeTime // of the first change before the last boundary, and after it
}

// changeTime is when a change happened, where there is one.
type changeTime struct {
	micros int64
	known  bool
}

func (t *tally) rows(r *event.Rows) {
	t.events, t.bytes, t.newest = t.events+1, t.bytes+r.Size, r.Meta.Micros
	t.change(r.Meta.Micros)
}

func (t *tally) change(micros int64) {
	if !t.after.known {
		t.after = changeTime{micros, true}
	}
}

func (t *tally) boundary() {
	if !t.before.known {
		t.before = t.after
	}
	t.bounded, t.after = true, changeTime{}
}

// accepted counts items that came at about that time. It returns the number of their last
// boundary, 0 where they have none.
func (m *Metrics) accepted(t *tally, now time.Time) (boundary uint64) {
	m.transactions.Add(float64(t.transactions))
	if t.events > 0 {
		m.rows.Add(float64(t.events))
		m.sourceBytes.Add(uint64(t.bytes))
		m.lagMicros.Store(max(0, now.UnixMicro()-t.newest))
	}
	if t.before.known {
		m.commits.read(t.before.micros)
	}
	if t.bounded {
		boundary = m.commits.pass()
	}
	if t.after.known {
		m.commits.read(t.after.micros)
	}
	return boundary
}
