package pipeline

import "cdcd/event"

// Tally counts the items of a batch that are not yet in the metrics.
type Tally struct {
	Events, Bytes, Transactions int
	Newest                      int64 // time of the last rows

	Bounded       bool
	Before, After changeTime // the first change before the last boundary, and the first after it
}

// changeTime is when a change happened, where there is one.
type changeTime struct {
	Micros int64
	Known  bool
}

func (t *Tally) rows(r *event.Rows) {
	t.Events, t.Bytes, t.Newest = t.Events+1, t.Bytes+r.Size, r.Meta.Micros
	t.change(r.Meta.Micros)
}

func (t *Tally) change(micros int64) {
	if !t.After.Known {
		t.After = changeTime{micros, true}
	}
}

func (t *Tally) boundary() {
	if !t.Before.Known {
		t.Before = t.After
	}
	t.Bounded, t.After = true, changeTime{}
}
