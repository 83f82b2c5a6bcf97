package incremental

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/internal/jobs"
	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// Differences from Debezium:
//   - A read-only chunk ends when the stream reaches the position of the read, without waiting for
//     another transaction. Watermark rows lack the correlationId and dataCollectionId of 3.7.
//   - A chunk is read again if its table is altered, and a row if it changes with a partial image.
//   - A keyless table with a surrogate-key is published completely; Debezium publishes one row per
//     chunk.
//   - Stopping a paused snapshot also ends the pause, so that the next one does not wait silently.

// pendingChunk tracks a chunk from the start of its query until its rows are emitted.
type pendingChunk struct {
	table     *event.Incremental // the table's entry in the snapshot queue
	version   *schema.Table
	increment *snapshot.ChunkReader
	watermark string // the ID of the chunk's watermarks; "" without watermarks
	closed    bool   // the stream has read the closing watermark
	stale     bool   // DDL or a repair has affected the table since the chunk started
	txns      []txnKeys
	keyCount  int // the approximate number of keys in txns
	result    *chunkResult
	cancel    context.CancelFunc
}

// chunkResult is the result of a chunk query.
type chunkResult struct {
	chunk *snapshot.Chunk
	max   snapshot.Key
	// expected is the server's estimate of the table's row count, or 0 if it was not queried.
	expected int64
	// visible reports whether the chunk query is known to have seen a transaction's changes. It
	// is nil if visibility cannot be determined, as with watermarks.
	visible func(txnKeys) (bool, error)
	high    event.Position // upper bound on the binlog position that the query saw
	err     error
	cause   error // the reason for errRetryChunk
}

const (
	// maxTrackedKeys limits the changed row keys recorded during a chunk query. Above it,
	// streaming pauses until the query returns.
	maxTrackedKeys = 200_000
	maxChunkBytes  = 16 << 20 // the size limit for the rows of one chunk
	// maxChunkAttempts limits how often a chunk is read if concurrent changes keep invalidating
	// it.
	maxChunkAttempts = 100
)

// tooFarAhead reports whether streaming must pause, because more than maxTrackedKeys rows have
// changed during a chunk query that is still running.
func (e *Stream) tooFarAhead() bool {
	return slices.ContainsFunc(e.chunks, func(c *pendingChunk) bool { return c.result == nil && c.keyCount > maxTrackedKeys })
}

// startChunks starts chunk queries for up to Threads tables at a time.
func (e *Stream) startChunks(ctx context.Context) {
	if e.signals.Paused || len(e.signals.Blocking) > 0 || !e.cursor.hasFilePos() {
		return
	}
	if slices.ContainsFunc(e.ready, isLargeRows) {
		return // the next chunk starts after the caller has consumed these rows
	}
	for i := 0; i < min(e.cfg.Threads, len(e.signals.Tables)); {
		t := e.signals.Tables[i]
		if !e.hasChunk(t) && !e.isThrottled() && !e.startChunk(ctx, t) {
			continue // startChunk dequeued t, so index i is the next table
		}
		i++
	}
}

func (e *Stream) hasChunk(t *event.Incremental) bool {
	return slices.ContainsFunc(e.chunks, func(c *pendingChunk) bool { return c.table == t })
}

func isLargeRows(item event.Item) bool {
	r, ok := item.(*event.Rows)
	return ok && r.Size >= largebuf.Threshold
}

// startChunk starts reading a table's next chunk. It returns false if it removed the table from
// the queue instead.
func (e *Stream) startChunk(ctx context.Context, t *event.Incremental) bool {
	version := e.cfg.Current(t.ID)
	if version == nil || !e.cfg.Capture(t.ID) {
		if j := jobs.OfChunks(t); !e.queue.Retries(j) {
			e.queue.Suspend(j, e.cfg.Capture(t.ID))
		}
		e.completeTable(t, t.Rows, "UNKNOWN_SCHEMA")
		return false
	}
	if err := e.cfg.Marks.checkSupported(); err != nil { // an edit has followed the signal
		e.failTable(t, err)
		return false
	}
	inc, err := snapshot.NewIncrement(version, t.Surrogate, t.Filter)
	if err == nil && e.cfg.Floats {
		inc, err = inc.WithFloats()
	}
	if err != nil {
		e.log.Warn("a table has no usable key for an incremental snapshot; set surrogate-key in the signal, or request a blocking snapshot", zap.Error(err))
		e.reportNotStarted(err)
		e.queue.RecordFailure(t.Signal, err.Error())
		if j := jobs.OfChunks(t); t.Rows > 0 && !e.queue.Retries(j) {
			e.queue.Mark("the table lost its key during an incremental snapshot", j)
		}
		e.completeTable(t, 0, "NO_PRIMARY_KEY")
		return false
	}
	outputs, err := e.cfg.Outputs.Requested(t.Backfills())(version)
	if err != nil {
		e.chunkTask(t).Report(errAwaitsDefinition)
		return true
	}
	inc = inc.WithFlavor(e.cursor.filePos.Flavor).WithOutputs(outputs)
	e.inbox.Marks.CountRead(t.ID)
	e.orders[t.ID] = version
	if t.After == nil {
		e.inbox.Marks.BeginSnapshot(e.queue.Snapshot(jobs.OfChunks(t)))
	}
	c := &pendingChunk{table: t, version: version, increment: inc, watermark: e.cfg.Marks.newID()}
	ctx, c.cancel = context.WithCancel(ctx)
	e.chunks = append(e.chunks, c)
	rows, grant := e.reserveChunk(version)
	job := chunkJob{
		increment: inc, table: version, after: t.After, max: t.Max, filtered: t.Filter != "", rows: rows, watermark: c.watermark,
		position: e.cursor.lastCommit.Position, filePos: e.cursor.filePos, sameTable: e.cfg.Same, totals: e.cfg.Totals,
	}
	task := e.chunkTask(t)
	task.Wait(source.ErrNoResponse)
	e.reading.Go(func() {
		defer panics.Recover(ctx, nil)
		r := e.reader.readChunk(ctx, job)
		e.cfg.Throttle.Settle(grant, r.usage())
		e.postTask(ctx, func() {
			c.result, e.lastChunks[t.ID] = &r, r.usage()
			switch {
			case ctx.Err() != nil: // the chunk was discarded
			case r.cause != nil:
				task.Report(r.cause)
			default:
				task.Advance(errAwaitsStream)
			}
		})
	})
	return true
}

// discardChunks cancels all pending chunks, so that they are read again.
func (e *Stream) discardChunks() {
	for _, c := range e.chunks {
		c.cancel()
	}
	e.chunks = nil
}

// cancelUnlisted cancels the chunks of tables that are no longer queued.
func (e *Stream) cancelUnlisted() {
	e.chunks = slices.DeleteFunc(e.chunks, func(c *pendingChunk) bool {
		gone := !slices.Contains(e.signals.Tables, c.table)
		if gone {
			c.cancel()
		}
		return gone
	})
}

// handleTableChange marks the pending chunks of a changed table as stale. If the key order may
// have changed, it restarts the table from its first row.
func (e *Stream) handleTableChange(ch schema.Change) {
	for _, c := range e.chunks {
		c.stale = c.stale || c.table.ID == ch.ID || c.table.ID == ch.Previous
	}
	before := e.orders[ch.ID]
	if altered := before != nil && ch.Table != nil; altered && (!snapshot.SameOrder(before, ch.Table) || e.usesSurrogateKey(ch.ID)) {
		e.restartTable(ch.ID)
	}
}

// restartTable makes the incremental snapshots of a table start again from its first row.
func (e *Stream) restartTable(id schema.ID) {
	delete(e.orders, id)
	e.queue.RestartChunks(func(j jobs.Job) bool { return j.Table == id })
	e.cancelUnlisted()
}

// usesSurrogateKey reports whether a table is read in the order of a surrogate key.
func (e *Stream) usesSurrogateKey(id schema.ID) bool {
	return slices.ContainsFunc(e.signals.Tables, func(t *event.Incremental) bool { return t.ID == id && t.Surrogate != "" })
}

// finishChunks emits or discards the chunks that are ready. A chunk is ready once its query has
// returned and the binlog stream has passed every transaction that the query may have seen.
func (e *Stream) finishChunks() {
	for _, c := range slices.Clone(e.chunks) {
		if c.result == nil || !e.windowClosed(c) {
			continue
		}
		e.chunks = slices.DeleteFunc(e.chunks, func(o *pendingChunk) bool { return o == c })
		c.cancel()
		e.finishChunk(c)
	}
}

// windowClosed reports whether the stream has passed every transaction that the chunk's query
// may have seen.
func (e *Stream) windowClosed(c *pendingChunk) bool {
	if c.watermark != "" && c.result.err == nil {
		return c.closed
	}
	return e.cursor.hasReached(c.result.high)
}

// finishChunk emits a chunk, or discards it for a retry if concurrent changes made it
// unreliable.
func (e *Stream) finishChunk(c *pendingChunk) {
	err := c.result.err
	differs, isDifference := errors.AsType[*snapshot.DefinitionError](err)
	outdated := (err == nil || isDifference) && (c.stale || e.cfg.Current(c.table.ID) != c.version)
	if errors.Is(err, errRetryChunk) || outdated {
		return // the chunk is read again with the current definition
	}
	e.chunkTask(c.table).Done()
	var rows []*event.Rows
	if err == nil {
		rows, err = e.dropStreamedRows(c)
	}
	if errors.Is(err, snapshot.ErrChanged) || errors.Is(err, snapshot.ErrWindow) {
		if e.attempts[c.table.ID]++; e.attempts[c.table.ID] < maxChunkAttempts {
			return
		}
	}
	if isDifference {
		err = differs.Unexplained()
	}
	if err != nil {
		e.failTable(c.table, err)
		return
	}
	delete(e.attempts, c.table.ID) // the next chunk starts with no failed attempts
	e.cfg.Backfill.forget(c.table.ID)
	e.emitChunk(c, rows)
}

// failTable logs err and removes a table from the queue.
func (e *Stream) failTable(t *event.Incremental, err error) {
	e.log.Error("incremental snapshot of a table failed", zap.Stringer("table", jobs.OfChunks(t)), zap.Error(err))
	e.queue.RecordFailure(t.Signal, err.Error())
	e.reportError(problem.Locatef("incremental snapshot of %s: %w", t.ID, err))
	cause := "an incremental snapshot failed"
	if source.IsDenied(err) {
		cause += ", because the account lacks a privilege"
	}
	e.queue.Mark(cause, jobs.OfChunks(t))
	if e.queue.Retries(jobs.OfChunks(t)) {
		e.cfg.Backfill.Fail(t.ID, err)
	}
	status := "SQL_EXCEPTION"
	if t.Surrogate != "" && errors.Is(err, snapshot.ErrSurrogate) {
		status = "NO_PRIMARY_KEY"
	}
	e.completeTable(t, t.Rows, status)
}

// emitChunk queues a chunk's rows and notifications, and updates the table's progress.
func (e *Stream) emitChunk(c *pendingChunk, rows []*event.Rows) {
	chunk, t := c.result.chunk, *c.table
	if chunk.Read() == 0 && t.Rows == 0 {
		e.completeTable(c.table, 0, "EMPTY")
		return
	}
	t.Max, t.Expected = c.result.max, max(t.Expected, c.result.expected)
	t.Rows += int64(chunk.Read())
	if chunk.Read() > 0 {
		t.After = chunk.Last()
		data := e.queuedTablesData()
		data[event.CurrentCollection], data[event.LastProcessedKey], data[event.MaximumKey] = t.ID.String(), e.formatKey(c, t.After), e.formatKey(c, t.Max)
		e.addTotals(data, &t)
		e.notify(t.Signal, event.InProgress, data)
	}
	for _, r := range rows {
		e.ready = append(e.ready, r)
	}
	e.queue.AdvanceChunks(c.table, &t)
	if !chunk.Full() || slices.Equal(t.After, t.Max) {
		e.completeTable(&t, t.Rows, "SUCCEEDED")
	}
}

// sourceMeta returns the source metadata for snapshot rows: the stream's position and the
// current time.
// Source: AbstractIncrementalSnapshotChangeEventSource.sendEvent.
func (e *Stream) sourceMeta() event.Meta {
	m := event.Meta{
		ServerID: e.meta.ServerID, File: e.meta.File, Pos: e.meta.Pos, Micros: time.Now().UnixMicro(), Snapshot: event.IncrementalRead,
	}
	if m.File == "" {
		m.File, m.Pos = e.cursor.filePos.File, e.cursor.filePos.Offset
	}
	if txn := e.meta.Txn; txn != nil {
		m.Txn = &event.Txn{GTID: txn.GTID, Thread: txn.Thread, HasThread: txn.HasThread, File: txn.File, Pos: txn.Pos}
	}
	return m
}
