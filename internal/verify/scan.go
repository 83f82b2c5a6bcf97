package verify

import (
	"cmp"
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"cdcd/internal/base/panics"
	"cdcd/internal/mark"
	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/spill"
	"cdcd/internal/verify/topic"
	"cdcd/snapshot"
)

const (
	// endsInterval is multiplied by the number of noted end offsets, so that a day's scan needs about
	// 1,300. Old ones are safe: they only make more records acceptable.
	endsInterval = 100 * time.Millisecond

	minCheckpointInterval = 500 * time.Millisecond
	maxCheckpointInterval = 10 * time.Second

	// maxSendDelay is how far a later record's timestamp may precede that of a truncate, because each
	// partition's batch is stamped when it is sent.
	maxSendDelay = time.Minute
)

// tableState is the checkpointed state of the table's scan.
type tableState struct {
	Serial        mark.Serial // the checkpoint of the connector's marks before the first read
	Started       time.Time
	After         [][]byte // a snapshot.Key, whose literals need not be UTF-8
	Done          bool
	Ends          []topic.Offsets
	Aliases       bool
	Rows, Keyless int64
	Rejections    []Finding // for the first of the Keyless rows
	noted         time.Time // when the last of Ends was noted
}

// topicState is the checkpointed state of the topic's scan.
type topicState struct {
	Serial           mark.Serial // as in tableState; either side can resume alone
	Position         topic.Offsets
	Records, Keyless int64
	LastKeyless      Location
	Truncates        map[int32]truncate // the last one of each partition
	Writers          writers
	OtherTables      bool // see [decide.Topic]
}

// truncate describes a truncate record.
type truncate struct{ Offset, Timestamp int64 }

// scanState is the state of both scans.
type scanState struct {
	Table tableState
	Topic topicState
	// Truncated has the offsets before which a truncate has removed all rows.
	Truncated topic.Offsets
	// Stranded counts the rows with a live record that their next change does not replace, because it has
	// other key bytes or another partition. A repair keeps both.
	Stranded   int64
	LiveKeys   int64
	Collisions collisions
	resumed    bool
	stale      bool // the candidates are from a checkpoint, so their keys may have had further records
}

// findCandidates scans and joins, or resumes from a checkpoint. The caller closes the sorter.
func (c *comparison) findCandidates(ctx context.Context) (*spill.Sorter, error) {
	state := &c.scanned
	candidates, complete, err := c.openSorter("-candidates", state)
	state.resumed, state.stale = complete, complete
	if err == nil && !complete {
		err = c.scanAndJoin(ctx, state, candidates)
	}
	if err != nil {
		candidates.Close()
		return nil, err
	}
	return candidates, nil
}

func (c *comparison) scanAndJoin(ctx context.Context, state *scanState, candidates *spill.Sorter) error {
	rows, err := c.openScanWriter("-rows", &state.Table)
	if err != nil {
		return err
	}
	defer rows.Close()
	records, err := c.openScanWriter("-records", &state.Topic)
	if err != nil {
		return err
	}
	defer records.Close()
	state.resumed = rows.Len()+records.Len() > 0

	err = c.scan(ctx, state, rows, records)
	// A scan that succeeds before its first checkpoint stays in memory.
	if err != nil || rows.saved || records.saved {
		if err := cmp.Or(err, rows.Checkpoint(rows.state), records.Checkpoint(records.state)); err != nil {
			return err
		}
	}
	if state.Truncated, err = c.locateTruncates(ctx, state.Topic.Truncates); err != nil {
		return err
	}
	in := joinInput{sorters: []*spill.Sorter{rows.Sorter, records.Sorter}, ends: state.Table.Ends, aliases: state.Table.Aliases}
	if err := c.join(ctx, in, candidates); err != nil {
		return err
	}
	if err := candidates.Checkpoint(state); err != nil {
		return err
	}
	return cmp.Or(rows.Reset(), records.Reset())
}

// locateTruncates returns the offsets at the time of the last truncate, or nil if there is none. A truncate
// is written to only one partition, so timestamps decide its place in the others.
func (c *comparison) locateTruncates(ctx context.Context, truncates map[int32]truncate) (topic.Offsets, error) {
	if len(truncates) == 0 {
		return nil, nil
	}
	var last int64
	for _, t := range truncates {
		last = max(last, t.Timestamp)
	}
	offsets, err := c.topic.offsetsAt(ctx, max(0, last-maxSendDelay.Milliseconds()))
	for p := range offsets {
		offsets[p] = max(offsets[p], truncates[int32(p)].Offset)
	}
	return offsets, err
}

func (c *comparison) scan(ctx context.Context, state *scanState, rows, records *scanWriter) error {
	estimate, err := c.table.estimateRows(ctx)
	if err != nil {
		return err
	}
	if c.share != nil {
		if err := c.share.Claim(c.keyBytes * max(estimate, state.Table.Rows)); err != nil {
			return err
		}
	}
	if err := c.noteEnds(ctx, &state.Table); err != nil {
		return err
	}
	firstEnds := state.Table.Ends[0] // a later scan of the table has later ones
	records.Supersedes = func(entry, previous []byte) bool { return supersedes(entry, previous, firstEnds) }
	if state.Topic.Position == nil {
		state.Topic.Position = c.topic.startOffsets()
	}
	c.meter.startStep(Reading, state.Table.Rows+state.Topic.Records, max(estimate, state.Table.Rows)+state.Topic.Records)
	c.meter.rowsLeft.Store(estimate - state.Table.Rows)
	defer c.meter.setResumable(time.Time{})
	tableRead, topicRead := make(chan struct{}), make(chan struct{})
	group, groupCtx := errgroup.WithContext(ctx)
	addRecord := func(r *record) error { return state.Topic.addRecord(groupCtx, r, records) }
	// The table's reader decides when to yield, because the topic's state is valid at any time.
	group.Go(func() (err error) {
		defer panics.Recover(groupCtx, &err)
		if err := c.scanTable(groupCtx, &state.Table, rows); err != nil {
			return err
		}
		close(tableRead)
		select {
		case <-c.yield:
			return ErrYielded
		case <-topicRead:
			return nil
		case <-groupCtx.Done():
			return nil // the topic's reader reports the error
		}
	})
	group.Go(func() (err error) {
		defer panics.Recover(groupCtx, &err)
		if err := c.readToEnd(groupCtx, &state.Topic.Position, addRecord); err != nil {
			return err
		}
		select {
		case <-tableRead:
		case <-groupCtx.Done():
			return context.Cause(groupCtx)
		}
		if err = c.catchUp(groupCtx, &state.Topic.Position, addRecord); err == nil {
			close(topicRead)
		}
		return err
	})
	return group.Wait()
}

func (c *comparison) scanTable(ctx context.Context, state *tableState, out *scanWriter) error {
	if state.Started.IsZero() {
		state.Started = time.Now().UTC().Truncate(time.Second)
	}
	for !state.Done {
		if err := c.noteEnds(ctx, state); err != nil {
			return err
		}
		if err := c.scanRange(ctx, state, out); err != nil {
			return err
		}
		c.meter.setResumable(state.Started)
		select {
		case <-c.yield:
			return ErrYielded
		default:
		}
		if err := out.checkpointIfDue(ctx); err != nil {
			return err
		}
	}
	c.meter.rowsLeft.Store(0)
	c.meter.setResumable(state.Started)
	return nil
}

// noteEnds adds the topic's end offsets to the state if they are due.
func (c *comparison) noteEnds(ctx context.Context, state *tableState) error {
	if time.Since(state.noted) < endsInterval*time.Duration(len(state.Ends)) {
		return nil
	}
	end, err := c.topic.endOffsets(ctx)
	if err == nil {
		state.Ends, state.noted = append(state.Ends, end), time.Now()
	}
	return err
}

func (c *comparison) scanRange(ctx context.Context, state *tableState, out *scanWriter) error {
	var after snapshot.Key
	for _, literal := range state.After {
		after = append(after, string(literal))
	}
	var count, keyless int64
	rejections := state.Rejections
	latest := uint32(len(state.Ends) - 1)
	next, err := c.table.readRange(ctx, after, false, func(r *row) error {
		count++
		if r.rejection != nil {
			keyless++
			if len(rejections) < c.maxRejections {
				rejections = append(rejections, *r.rejection)
			}
			return nil
		}
		r.ends = latest
		if r.hasAlias() {
			state.Aliases = true
		}
		return out.writeRow(r)
	})
	if err != nil {
		return err
	}
	state.After, state.Done = nil, next == nil
	for _, literal := range next {
		state.After = append(state.After, []byte(literal))
	}
	state.Rows += count
	state.Keyless += keyless
	state.Rejections = rejections
	c.meter.addRows(count)
	return nil
}

func (s *topicState) addRecord(ctx context.Context, r *record, out *scanWriter) error {
	if err := out.checkpointIfDue(ctx); err != nil {
		return err
	}
	switch {
	case r.affectsKey():
		if err := out.writeRecord(r.key, &r.recordDigest); err != nil {
			return err
		}
	case r.kind == compare.Truncate:
		if s.Truncates == nil {
			s.Truncates = map[int32]truncate{}
		}
		s.Truncates[r.Partition] = truncate{r.Offset, r.raw.Timestamp}
	case r.kind == compare.Keyless:
		s.Keyless++
		s.LastKeyless = r.Location
	}
	s.Records++
	s.OtherTables = s.OtherTables || r.kind == compare.Foreign
	s.Writers.add(r.Partition, r.raw.ProducerID, r.raw.Timestamp)
	return nil
}

// scanWriter spills one side of the scan. The sides' checkpoints are independent of each other.
type scanWriter struct {
	entryWriter
	state  any
	opened time.Time
	due    time.Duration // the time from opened to the next checkpoint
	saved  bool
}

func (c *comparison) openScanWriter(suffix string, state any) (*scanWriter, error) {
	sorter, _, err := c.openSorter(suffix, state)
	return &scanWriter{entryWriter: entryWriter{Sorter: sorter}, state: state, opened: time.Now(), due: minCheckpointInterval}, err
}

func (w *scanWriter) checkpointIfDue(ctx context.Context) error {
	if w.NeedsCompaction() {
		w.saved = true
		return w.Compact(ctx, w.state)
	}
	elapsed := time.Since(w.opened)
	if elapsed < w.due {
		return nil
	}
	w.due, w.saved = elapsed+min(elapsed, maxCheckpointInterval), true
	return w.Checkpoint(w.state)
}
