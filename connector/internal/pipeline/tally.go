package pipeline

import (
	"time"

	"cdcd/event"
)

// Tally counts the row events, bytes and transactions of a batch until they are added to the
// metrics.
type Tally struct {
	Events, Bytes, Transactions int
	Newest                      int64 // the time of the last row event, in microseconds
	LastCommit                  int64 // the time of the last transaction, captured or not; 0 if unknown
	// Commits holds the commit times of the complete transactions that changed captured rows. The
	// next batch reuses it.
	Commits []int64

	Bounded bool
	// The end of the last complete transaction splits the batch in two. Before is the time of
	// the earliest change in the first part. After is the same for the second part.
	Before, After changeTime
}

// changeTime is the optional timestamp of a change.
type changeTime struct {
	Micros int64
	Known  bool
}

func (t *Tally) addRows(r *event.Rows) {
	t.Events, t.Bytes, t.Newest = t.Events+1, t.Bytes+r.Size, lagStartMicros(&r.Meta)
	t.addChange(t.Newest)
}

// lagStartMicros returns the time from which the lag of rows is measured. The time of an initial or
// blocking snapshot's rows is the start of their table, which may be hours before they are read.
func lagStartMicros(m *event.Meta) int64 {
	if m.Snapshot == "" || m.Snapshot == event.IncrementalRead {
		return m.Micros
	}
	return time.Now().UnixMicro()
}

func (t *Tally) addChange(micros int64) {
	if !t.After.Known {
		t.After = changeTime{micros, true}
	}
}

func (t *Tally) addBoundary() {
	if !t.Before.Known {
		t.Before = t.After
	}
	t.Bounded, t.After = true, changeTime{}
}
