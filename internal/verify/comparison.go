package verify

import (
	"context"
	"path/filepath"
	"time"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/spill"
	"cdcd/internal/verify/topic"
	"cdcd/snapshot"
)

// comparison runs the scan, the join and the recheck of one output.
type comparison struct {
	table tableReader
	topic topicReader
	// barrier waits until the connector has committed all changes that earlier reads have seen.
	barrier func(context.Context) error
	// findExisting is [rows.Table.FindExisting], or nil unless a filter can drop rows.
	findExisting func(context.Context, []rows.Key) ([]bool, error)
	yield        <-chan struct{} // see Unattended.Yield; may be nil
	meter        *meter
	scanned      scanState

	path        string // the prefix of the checkpoints' file names
	identity    string
	share       *spill.Share  // may be nil
	keyBytes    int64         // the expected size of the files for each row
	bufferBytes int           // for each sorter
	retryDelay  time.Duration // before the first retry of keys that changed

	maxRejections int // the number of rows that cannot be encoded whose findings are kept
	maxValues     int // the number of findings of each outcome that keep their column values
	keptValues    [compare.Different + 1]int
}

func (c *comparison) newSorter() *spill.Sorter {
	s := spill.New(filepath.Dir(c.path), c.bufferBytes)
	s.Share = c.share
	return s
}

// openSorter is like [spill.Open] for one of the comparison's checkpoints.
func (c *comparison) openSorter(suffix string, state any) (_ *spill.Sorter, resumed bool, _ error) {
	s, resumed, err := spill.Open(c.path+suffix, c.identity, c.bufferBytes, state)
	s.Share = c.share
	return s, resumed, err
}

// tableReader reads an output's rows. Their digests have the same [compare.Form] as those of the topicReader.
// A row is valid only during the call that receives it.
type tableReader interface {
	rowComparer
	estimateRows(ctx context.Context) (int64, error)
	// readRange reads the range after a key, and returns its last key, or nil at the table's end.
	readRange(ctx context.Context, after snapshot.Key, keepReadings bool, visit func(*row) error) (snapshot.Key, error)
	readKeys(ctx context.Context, keys []rows.Key, visit func(*row) error) error
}

// rowComparer relates rows to records.
type rowComparer interface {
	// decodeValues returns the values of a row with readings in the form [compare.Decoded].
	decodeValues(r *row) [2]uint64
	// lookupKey returns the key of the record's row, or nil if it cannot be mapped to columns.
	lookupKey(ctx context.Context, r *record) rows.Key
	// compareRow returns the printable key of a row from readKeys, and compares the row with the
	// record unless that is nil.
	compareRow(ctx context.Context, r *row, with *record) (string, compare.Result, error)
}

// topicReader reads an output's records. A record is valid only during the call that receives it.
type topicReader interface {
	offsetLister
	read(ctx context.Context, from, to topic.Offsets, visit func(*record) error) error
	// readAt skips the offsets whose records no longer exist.
	readAt(ctx context.Context, partition int32, offsets []int64, visit func(*record) error) error
	// decode changes the digest of a record to the form [compare.Decoded].
	decode(ctx context.Context, r *record) error
}

// offsetLister returns an offset for each partition of a topic.
type offsetLister interface {
	startOffsets() topic.Offsets
	endOffsets(ctx context.Context) (topic.Offsets, error)
	offsetsAt(ctx context.Context, timestamp int64) (topic.Offsets, error)
}

// row is a row of the table, encoded as the connector would publish it.
type row struct {
	rowDigest
	key, snapshotKey keyHash            // in the stream's and the snapshot's reading
	rejection        *Finding           // nil unless the connector cannot encode the row
	readings         []compare.Expected // set by readKeys, and on request
}

func (r *row) hasAlias() bool { return r.key != r.snapshotKey }

// record is a record of the topic.
type record struct {
	recordDigest
	key keyHash
	raw *topic.Record

	oldRow []event.Value // set by restoreOldRows
}

// hasKey reports whether the record describes a row of this output.
func (r *record) hasKey() bool {
	return r.kind == compare.Live || r.kind == compare.Deleted || r.kind == compare.Unreadable || r.kind == compare.Revealing
}

// affectsKey reports whether the record belongs in the history of its key.
func (r *record) affectsKey() bool {
	return r.hasKey() || (r.kind == compare.Foreign && r.key != keyHash{})
}

// readToEnd reads from a position to the topic's current end. It advances the position after each
// record, so a checkpoint is valid at any time.
func (c *comparison) readToEnd(ctx context.Context, position *topic.Offsets, visit func(*record) error) error {
	end, err := c.topic.endOffsets(ctx)
	if err != nil {
		return err
	}
	from := *position
	if countOffsets(end, from) > 0 {
		return problem.Kind{Advice: problem.Advise("run the command again with --restart")}.New("the topic has lost records that were already read")
	}
	next := make(topic.Offsets, len(end))
	copy(next, from)
	*position = next
	c.meter.total.Add(countOffsets(from, end))
	err = c.topic.read(ctx, from, end, func(r *record) error {
		if err := visit(r); err != nil {
			return err
		}
		c.meter.done.Add(r.Offset + 1 - next[r.Partition])
		next[r.Partition] = r.Offset + 1
		return nil
	})
	if err != nil {
		return err
	}
	c.meter.done.Add(countOffsets(next, end))
	copy(next, end)
	return nil
}

// catchUp reads the records of all changes that earlier reads of the table have seen.
func (c *comparison) catchUp(ctx context.Context, position *topic.Offsets, visit func(*record) error) error {
	if err := c.barrier(ctx); err != nil {
		return err
	}
	c.meter.startStep(Reading, 0, 0)
	if err := c.readToEnd(ctx, position, visit); err != nil {
		return err
	}
	// During a long read, compaction can replace a key's records with one beyond the read's end.
	return c.readToEnd(ctx, position, visit)
}

// countOffsets returns the number of offsets in [from, to).
func countOffsets(from, to topic.Offsets) (n int64) {
	for p, offset := range to {
		n += max(0, offset-from.At(int32(p)))
	}
	return n
}
