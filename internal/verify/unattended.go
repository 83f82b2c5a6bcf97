package verify

import (
	"context"
	"errors"
	"slices"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/spill"
)

// unattendedSorterBytes replaces sorterBytes in the daemon, which has no memory limit that would make
// the garbage collector run sooner.
const unattendedSorterBytes = 6 << 20

// ErrYielded means that a run has obeyed Unattended.Yield.
var ErrYielded = errors.New("the scan was interrupted for another one")

// Unattended configures a run whose findings no operator sees.
type Unattended struct {
	Output mark.Output // the only one to verify
	All    bool        // see [decide.Request]
	Cache  *OutputCache
	Quota  *spill.Quota
	// Pace is called before each query. It blocks to give the stream priority.
	Pace func(context.Context) error
	// Yield is closed to end the scan with [ErrYielded], after a checkpoint of all that it has read. The later
	// steps ignore it, and so does the scan of a table that is read with a single query.
	Yield <-chan struct{}
	// ProducerID returns the ID with which the connector currently writes to Kafka.
	ProducerID func() int64
	// Marks and Guards return the current facts, which may be newer than the scan.
	Marks  func() []mark.Mark
	Guards func(topic string) decide.Guards
}

// NeedsNoRepair reports whether a conclusive comparison has found nothing to write.
func (r *Result) NeedsNoRepair() bool {
	return r.Skipped == "" && !r.transient && r.Decision.Action == decide.Run && r.Repairable == 0
}

// IsTransient reports whether another run may succeed without a new cause or an operator.
func (r *Result) IsTransient() bool { return r.transient }

const (
	maxProducers = 8                  // the length of a partition's remembered sequence
	maxWriterAge = 7 * 24 * time.Hour // a writer that has been silent for longer is assumed to be gone
)

// writers detects a topic with several writers. One writer uses its producer IDs one after another, so
// an ID that returns shows that the records in between came from another one.
type writers struct {
	Recent  map[int32][]producerRun // for each partition, oldest first
	Foreign int64                   // the newest timestamp of another writer's record
}

// producerRun describes consecutive records of one producer.
type producerRun struct{ ID, Timestamp int64 }

func (w *writers) add(partition int32, producerID, timestamp int64) {
	runs := w.Recent[partition]
	if n := len(runs); n > 0 && runs[n-1].ID == producerID {
		runs[n-1].Timestamp = timestamp
		return
	}
	if w.Recent == nil {
		w.Recent = map[int32][]producerRun{}
	}
	w.Foreign = max(w.Foreign, lastInterruption(runs, producerID))
	if len(runs) == maxProducers {
		runs = slices.Delete(runs, 0, 1)
	}
	w.Recent[partition] = append(runs, producerRun{producerID, timestamp})
}

// lastInterruption returns the timestamp of the last run if it is another producer's, and follows one of the
// given producer. Otherwise it returns 0.
func lastInterruption(runs []producerRun, producerID int64) int64 {
	if !slices.ContainsFunc(runs, func(r producerRun) bool { return r.ID == producerID }) || runs[len(runs)-1].ID == producerID {
		return 0
	}
	return runs[len(runs)-1].Timestamp
}

// showsOther reports whether another writer was recently active. own will write the next record.
func (w *writers) showsOther(own int64, now time.Time) bool {
	newest := w.Foreign
	for _, runs := range w.Recent {
		newest = max(newest, lastInterruption(runs, own))
	}
	return now.Sub(time.UnixMilli(newest)) < maxWriterAge
}
