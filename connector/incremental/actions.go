package incremental

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/jobs"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// rowSignal is an unparsed signal from a row of the signal table.
type rowSignal struct{ id, kind, data string }

// handleRows inspects a row event. It extracts signals if the event belongs to the signal
// table. It also records the keys of changed rows, so that those rows can be dropped from
// snapshot chunks in progress.
func (e *Stream) handleRows(r *event.Rows) error {
	e.meta = r.Meta
	if e.cfg.Signals(r.Table.ID) {
		if err := e.readSignalRows(r.Again()); err != nil {
			return err
		}
	}
	if err := e.trackMoves(r); err != nil {
		return err
	}
	for _, b := range e.barriers {
		b.repair.trackRows(r)
	}
	return e.trackRows(r)
}

// readSignalRows extracts signals and watermarks from rows of the signal table.
func (e *Stream) readSignalRows(r *event.Rows) error {
	before, after := make([]event.Value, len(r.Table.Columns)), make([]event.Value, len(r.Table.Columns))
	for {
		more, err := r.Next(before, after)
		if !more || err != nil {
			return err
		}
		op, err := r.Shown(before, after)
		if err != nil {
			return err
		}
		switch op {
		case event.Create:
			id, kind, data, ok := parseSignalRow(r.Table, after)
			if ok && !e.handleWatermark(id, false) && e.cfg.Source {
				e.signalRows = append(e.signalRows, rowSignal{id, kind, data})
			}
		case event.Delete:
			e.handleWatermark(string(before[0].Bytes), true)
		case event.Update, event.Read, event.Truncate:
		}
	}
}

// applyRowSignals applies the signals of a committed transaction. It returns an error only if the
// stream has ended. The transaction must then be read again.
func (e *Stream) applyRowSignals() error {
	rows := e.signalRows
	e.signalRows, e.patternTime = nil, 0
	for _, row := range rows {
		if s, err := signal.Parse(row.id, row.kind, row.data); err != nil {
			e.log.Warn("ignoring an invalid signal", zap.String("id", row.id), zap.Error(err))
		} else {
			_ = e.applySignal(s) // applySignal logs its errors
		}
		if err := e.ended(); err != nil {
			return err
		}
	}
	return nil
}

// handleRequest applies a signal from Kafka, a file or HTTP, and marks it as processed in the
// connector state.
func (e *Stream) handleRequest(s Request) {
	previousMove := e.moved
	e.patternTime = 0
	switch err := e.applySignal(s.Signal); {
	case errors.Is(err, errNotApplied):
		if s.onDropped != nil {
			s.onDropped()
		}
		return
	case err != nil && s.onError != nil:
		s.onError(err)
	}
	e.updateSignals(func(n *event.Signals) {
		if s.Next > 0 {
			n.Offset = s.Next
		} else {
			n.Taken++
		}
	})
	e.expediteCommit(s.ID)
	switch {
	case s.Done == nil:
	case e.moved != previousMove:
		e.moved.Done = e.inbox.onMoved(e.signals.Taken, s)
	default:
		e.inbox.onDurable(e.signals.Taken, s)
	}
}

var errNotApplied = errors.New("the stream ended before it applied the signal")

// applySignal performs a signal's action. Any error is errNotApplied or matches [ErrNotCaptured].
func (e *Stream) applySignal(s signal.Signal) error {
	if e.ended() != nil { // an earlier signal may have been dropped, and this one must not overtake it
		return errNotApplied
	}
	e.cfg.Backfill.reexamine()
	switch a := s.Action.(type) {
	case signal.Execute:
		tables, unmatched, err := e.matchTables(a)
		if err != nil {
			return e.rejectSignal(s.ID, err)
		}
		if strings.HasPrefix(s.ID, repair.ReceiptPrefix) {
			return e.executeWithReceipt(s.ID, a, tables, unmatched)
		}
		e.executeSnapshot(s.ID, a, tables)
		if len(unmatched) > 0 {
			tables := strings.Join(unmatched, ", ")
			return problem.Kind{Subject: tables}.Errorf("%w: %s", ErrNotCaptured, tables)
		}
	case signal.Stop:
		named, err := e.matchQueued(a)
		if err != nil {
			return e.rejectSignal(s.ID, err)
		}
		e.stopSnapshot(s.ID, named)
	case signal.Pause:
		e.setPaused(s.ID, true)
	case signal.Resume:
		e.setPaused(s.ID, false)
	case signal.Log:
		// Truncate both before and after the replacement. Otherwise a message with many "{}"
		// placeholders could expand to a huge string.
		message := strings.ReplaceAll(jobs.TruncateForLog(a.Message), "{}", e.cursor.lastCommit.Position.String())
		e.log.Info(jobs.TruncateForLog(message), zap.String("signal", jobs.TruncateForLog(s.ID)))
	case signal.SetPosition:
		if s.ID != "" && !slices.Contains(e.signals.Moved, s.ID) {
			e.moved = &MoveError{ID: s.ID, to: a}
			return nil
		}
		e.log.Warn("ignoring a set-binlog-position signal that has no id or was already applied; to apply it, send it with a new id", zap.String("id", s.ID))
	case signal.Window: // nothing to do: handleWatermark processes these signals
	}
	return nil
}

// rejectSignal reports a signal that cannot be applied. The signal is ignored,
// because a failed connector would read it again after every restart.
func (e *Stream) rejectSignal(id string, cause error) error {
	if e.ended() != nil {
		return errNotApplied
	}
	e.log.Warn("ignoring an invalid signal", zap.String("id", jobs.TruncateForLog(id)), zap.Error(cause))
	err := fmt.Errorf("the signal was ignored: %w", cause)
	e.reportError(err)
	return requestError{err, ErrNotCaptured}
}

// executeSnapshot queues the tables of an execute-snapshot signal.
func (e *Stream) executeSnapshot(id string, a signal.Execute, tables []jobs.Job) {
	if len(tables) == 0 {
		e.log.Warn("ignoring a signal that names no captured table; use names of the form database.table", zap.String("id", id))
		return
	}
	for i := range tables {
		j := &tables[i]
		j.Signal, j.Method, j.Surrogate = id, jobs.Chunks, a.Surrogate
		if a.Blocking {
			j.Method, j.After = jobs.View, e.meta.Txn
		}
	}
	if a.Blocking {
		e.queue.Add(tables...)
		return
	}
	if err := e.cfg.Marks.checkSupported(); err != nil {
		e.log.Error("cannot start the requested incremental snapshot", zap.String("id", id), zap.Error(err))
		e.reportNotStarted(err)
		e.notify(id, event.Aborted, nil)
		return
	}
	defer e.notifyStarted(len(e.signals.Tables))
	e.queue.Add(tables...)
	e.log.Info("incremental snapshot requested", zap.String("id", id), zap.Int("tables", len(tables)))
}

// reportNotStarted reports why the snapshot of an acknowledged signal cannot start.
func (e *Stream) reportNotStarted(cause error) {
	e.reportError(problem.Errorf("snapshot.cannot-start", "cannot start the requested incremental snapshot: %w", cause))
}

// reportError adds err to the connector's recent errors.
func (e *Stream) reportError(err error) {
	if e.cfg.OnError != nil {
		e.cfg.OnError(err)
	}
}

// matchTables returns the captured tables that match a signal's patterns, and the patterns that
// match no table. The tables are in pattern order, and the matches of one pattern are in Debezium's
// order.
// Source: AbstractIncrementalSnapshotChangeEventSource.expandAndDedupeDataCollectionIds.
func (e *Stream) matchTables(a signal.Execute) (tables []jobs.Job, unmatched []string, err error) {
	known := map[string]schema.ID{}
	for _, t := range e.cfg.Known() {
		if e.cfg.Capture(t.ID) {
			known[t.ID.String()] = t.ID
		}
	}
	// Reproduce Debezium's table order, which is that of a Java ConcurrentHashMap.
	m := e.newTableMatcher(java.ConcurrentOrder(slices.Sorted(maps.Keys(known))))
	added := make([]bool, len(m.names))
	for _, c := range a.Collections {
		found, err := m.find(c)
		if err != nil {
			return nil, nil, err
		}
		for _, i := range found {
			if !added[i] {
				tables, added[i] = append(tables, jobs.Job{Table: known[m.names[i]]}), true
			}
		}
		if len(found) == 0 {
			unmatched = append(unmatched, c.Text)
			if id, ok := config.LiteralName(c.Text); ok {
				// Queue the table anyway, so that a notification reports it as UNKNOWN_SCHEMA.
				tables = append(tables, jobs.Job{Table: id})
			}
		}
	}
	if err := e.assignFilters(tables, a.Conditions); err != nil {
		return nil, nil, err
	}
	for _, text := range unmatched {
		e.log.Warn("a signal names a table that is not captured; check its name and table.include.list", zap.String("name", text))
	}
	return tables, unmatched, nil
}

// assignFilters sets each table's filter to that of the first condition that matches it.
func (e *Stream) assignFilters(tables []jobs.Job, conditions []signal.Condition) error {
	names := make([]string, len(tables))
	for i, t := range tables {
		names[i] = t.Table.String()
	}
	m := e.newTableMatcher(names)
	for _, c := range conditions {
		found, err := m.find(c.Collection)
		if err != nil {
			return err
		}
		for _, i := range found {
			tables[i].Condition = cmp.Or(tables[i].Condition, c.Filter)
		}
	}
	return nil
}

// matchQueued returns a function that reports whether a stop-snapshot signal applies to a table
// whose snapshot is queued or suspended. A signal without patterns applies to all of them.
func (e *Stream) matchQueued(a signal.Stop) (func(schema.ID) bool, error) {
	var names []string
	for _, j := range jobs.List(e.signals) {
		if isStoppable(j) {
			names = append(names, j.Table.String())
		}
	}
	m, named := e.newTableMatcher(names), map[string]bool{}
	for _, c := range a.Collections {
		found, err := m.find(c)
		if err != nil {
			return nil, err
		}
		for _, i := range found {
			named[names[i]] = true
		}
	}
	return func(id schema.ID) bool { return len(a.Collections) == 0 || named[id.String()] }, nil
}

// isStoppable reports whether stop-snapshot applies to a job. As in Debezium, it spares a blocking snapshot.
func isStoppable(j jobs.Job) bool { return j.Method != jobs.View || j.Phase == jobs.Suspended }

// stopSnapshot removes the named tables from the queue.
func (e *Stream) stopSnapshot(id string, named func(schema.ID) bool) {
	cancelled := e.queue.Cancel(jobs.Stopped, func(j jobs.Job) bool { return isStoppable(j) && named(j.Table) }, zap.String("id", id))
	if len(cancelled) == 0 {
		e.log.Warn("ignoring a stop-snapshot signal: no matching incremental snapshot is running", zap.String("id", id))
	}
	var stopped []string
	for _, j := range cancelled {
		if j.Phase != jobs.Suspended { // its end was notified when it was suspended
			stopped = append(stopped, j.Table.String())
		}
	}
	if len(stopped) == 0 {
		return
	}
	e.cancelUnlisted()
	clear(e.attempts)
	data := map[string]string{}
	if len(e.signals.Tables) > 0 {
		data[event.DataCollections] = strings.Join(stopped, ",")
	}
	e.notify(id, event.Aborted, data)
}

// setPaused pauses or resumes the reading of new chunks.
func (e *Stream) setPaused(id string, paused bool) {
	pausesNothing := paused && len(e.signals.Tables) == 0
	if e.signals.Paused == paused || pausesNothing {
		e.log.Warn("ignoring a pause or resume signal: no incremental snapshot is running, or it is already in that state", zap.String("id", id))
		return
	}
	e.updateSignals(func(n *event.Signals) { n.Paused = paused })
	kind := event.Resumed
	if paused {
		kind = event.Paused
	}
	e.notify(id, kind, e.queuedTablesData())
}

// completeTable removes a table from the queue and sends its completion notification.
func (e *Stream) completeTable(t *event.Incremental, rows int64, status string) {
	data := e.queuedTablesData()
	if e.cfg.Totals && status == "SUCCEEDED" {
		data[totalRows] = strconv.FormatInt(t.Expected, 10)
	}
	data[event.ScannedCollection], data[event.RowsScanned], data[event.ScanStatus] = t.ID.String(), strconv.FormatInt(rows, 10), status
	e.notify(t.Signal, event.ScanCompleted, data)
	delete(e.attempts, t.ID)
	e.cfg.Backfill.reexamine()
	e.expediteCommit(t.Signal)
	if e.queue.EndChunks(t, status, rows) {
		if clearMarks := e.inbox.Marks.EndSnapshot(e.queue.Snapshot(jobs.OfChunks(t))); clearMarks != nil {
			e.afterCommit = append(e.afterCommit, clearMarks)
		}
	}
	if len(e.signals.Tables) == 0 {
		e.notify(t.Signal, event.Completed, nil)
	}
}
