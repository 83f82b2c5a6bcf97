package pipeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

const (
	// sizeThreshold is the size above which a worker checks a record. Checking every record
	// would look up new topics one by one. A lower topic limit costs one restart of the session.
	sizeThreshold = 64 << 10
	// addedBytes bounds the message id, other headers, transaction metadata and framing that are
	// added to a record after its size was checked.
	addedBytes = 1024
	// maxSent is the number of checked records that can be traced back to their changes.
	maxSent = 1 << 16
	// maxRejected bounds the restarts without progress.
	maxRejected = 1000
)

// Oversized remembers the changes that passed the size check, but that the sink or the broker
// then rejected. The next session replaces them with dead letters. It is safe for concurrent use.
type Oversized struct {
	mu       sync.Mutex
	sent     []sentRecord // the session's latest checked records, oldest first
	rejected []rejectedChange
	expired  []uint64 // the latest changes removed from rejected, oldest first
	setting  string   // the TooLargeError.Setting of the last rejection; constant during a session
	lowered  int      // subtracted from sizeThreshold
}

// sentRecord maps a record to its change. The record contains the processing time, so only the
// change's fingerprint is the same in the next session.
type sentRecord struct {
	checksum uint32
	change   uint64
}

type rejectedChange struct {
	change   uint64
	replaced bool // the current session has replaced it with a dead letter
	repeated bool // it was rejected again after it had expired
}

// checkedRecord is a large record of a chunk. Its index is relative to its task, because
// numberChunk may insert records between tasks.
type checkedRecord struct {
	task, index int
	change      uint64
}

// EndSession returns a session's error, and makes it retryable if the next session may replace
// the rejected record. progressed is true if the session committed a later position.
func (o *Oversized) EndSession(err error, progressed bool) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	sent, lowered := o.sent, o.lowered
	o.sent = nil
	e, ok := errors.AsType[*target.TooLargeError](err)
	if progressed {
		o.expireReplaced(ok)
	}
	for i := range o.rejected {
		o.rejected[i].replaced = false
	}
	if !ok || len(o.rejected) >= maxRejected {
		return err
	}
	o.setting = e.Setting
	o.lowered = max(lowered, sizeThreshold-min(e.Limit, e.Size)+addedBytes)
	for _, r := range slices.Backward(sent) {
		if r.checksum == e.Checksum {
			o.rejected = append(o.rejected, rejectedChange{change: r.change, repeated: slices.Contains(o.expired, r.change)})
			return target.Retryable("sink", err)
		}
	}
	if o.lowered > lowered {
		return target.Retryable("sink", err)
	}
	return err // the record is not a row, but a schema change, for example
}

// expireReplaced forgets the replaced changes after progress. Progress does not prove that their
// letters were committed: the binlog position also advances before a snapshot chunk is read again.
// Repeated changes are therefore kept while rejections continue, or two rows could restart the
// connector in turn forever.
func (o *Oversized) expireReplaced(keepRepeated bool) {
	kept := o.rejected[:0]
	for _, r := range o.rejected {
		if !r.replaced || (r.repeated && keepRepeated) {
			kept = append(kept, r)
		} else {
			o.expired = append(o.expired, r.change)
		}
	}
	o.rejected, o.expired = kept, o.expired[max(0, len(o.expired)-maxRejected):]
}

// claimRejection reports whether an earlier session saw the change rejected. A rejection applies
// once, so that a later snapshot can publish the row after the limit was raised.
func (o *Oversized) claimRejection(change uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	i := slices.IndexFunc(o.rejected, func(r rejectedChange) bool { return r.change == change && !r.replaced })
	if i >= 0 {
		o.rejected[i].replaced = true
	}
	return i >= 0
}

// recordSent remembers the checked records of a numbered chunk.
func (o *Oversized) recordSent(c *chunk) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, r := range c.checked {
		if i := c.taskStart(r.task) + r.index; i < c.tasks[r.task].end { // SkipRows may have removed it
			o.sent = append(o.sent, sentRecord{target.Checksum(c.batch.Key(i), c.batch.Value(i)), r.change})
		}
	}
	o.sent = o.sent[max(0, len(o.sent)-maxSent):]
}

func (o *Oversized) threshold() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return sizeThreshold - o.lowered
}

// taskStart returns the index of a task's first record.
func (c *chunk) taskStart(task int) int {
	if task == 0 {
		return 0
	}
	return c.tasks[task-1].end
}

// setSizeLimit installs the size check of a chunk, which keeps it when it is reused.
func (p *pipeline) setSizeLimit(ctx context.Context, c *chunk) {
	if sink, ok := p.Sink.(target.SizeChecker); ok && c.sizeLimit == nil {
		o := p.DeadLetters.Oversized
		c.sizeLimit = &format.SizeLimit{
			Threshold: o.threshold(),
			Check:     func(i int, change uint64) (string, error) { return o.checkSize(ctx, sink, c, i, change) },
		}
	}
	c.batch.SizeLimit, c.checked = c.sizeLimit, c.checked[:0]
}

// TrialSizeLimit returns the size check for a batch that is not sent, or nil if the sink has no limit.
// It gives the same results as the pipeline's check, but has no effect on it.
func (o *Oversized) TrialSizeLimit(ctx context.Context, sink target.Sink, b *format.Batch) *format.SizeLimit {
	checker, ok := sink.(target.SizeChecker)
	if !ok {
		return nil
	}
	return &format.SizeLimit{Threshold: o.threshold(), Check: func(i int, change uint64) (string, error) {
		err := checker.CheckSize(ctx, b, i)
		if _, tooLarge := errors.AsType[*target.TooLargeError](err); tooLarge || o.hasRejection(change) {
			return "the record is too large", nil
		}
		return "", err
	}}
}

// hasRejection reports whether claimRejection would return true.
func (o *Oversized) hasRejection(change uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.rejected, func(r rejectedChange) bool { return r.change == change && !r.replaced })
}

// checkSize returns the reason why record i of c is too large, or "". The reason omits the topic,
// because a transform may derive its name from a column.
func (o *Oversized) checkSize(ctx context.Context, sink target.SizeChecker, c *chunk, i int, change uint64) (string, error) {
	rejected, err := o.claimRejection(change), sink.CheckSize(ctx, &c.batch, i)
	switch e, tooLarge := errors.AsType[*target.TooLargeError](err); {
	case tooLarge:
		return fmt.Sprintf("a record of %d bytes is larger than %s=%d", e.Size, cmp.Or(e.Setting, "the topic's max.message.bytes"), e.Limit), nil
	case err != nil:
		return "", err
	case rejected && o.setting != "":
		return fmt.Sprintf("a record of %d bytes is too large for %s once its metadata is added", c.batch.Records[i].Size(), o.setting), nil
	case rejected:
		return fmt.Sprintf("Kafka rejected a record of %d bytes, before compression, as too large", c.batch.Records[i].Size()), nil
	}
	c.checked = append(c.checked, checkedRecord{task: c.encoding, index: i - c.taskStart(c.encoding), change: change})
	return "", nil
}
