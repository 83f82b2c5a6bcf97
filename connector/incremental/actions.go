package incremental

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/schema"
)

// rowSignal is a signal as a row of the signal table has it.
type rowSignal struct{ id, kind, data string }

// rows passes rows of the stream, and notes what of them concerns increments.
func (e *Stream) rows(r *event.Rows) error {
	e.meta = r.Meta
	if e.cfg.Signals(r.Table.ID) {
		if err := e.read(r.Again()); err != nil {
			return err
		}
	}
	return e.note(r)
}

// read takes signals, and marks of chunks, from rows of the signal table.
func (e *Stream) read(r *event.Rows) error {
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
			id, kind, data, ok := signalOfRow(r.Table, after)
			if ok && !e.marked(id, false) && e.cfg.Source {
				e.signalRows = append(e.signalRows, rowSignal{id, kind, data})
			}
		case event.Delete:
			e.marked(string(before[0].Bytes), true)
		case event.Update, event.Read, event.Truncate:
		}
	}
}

// actOnRows acts upon the signals of a transaction that is committed.
func (e *Stream) actOnRows() {
	rows := e.signalRows
	e.signalRows = nil
	for _, row := range rows {
		s, err := signal.Parse(row.id, row.kind, row.data)
		if err != nil {
			e.log.Warn("a signal is passed over", zap.String("id", row.id), zap.Error(err))
			continue
		}
		_ = e.act(s) // it is in the log
	}
}

// receive acts upon a signal of another channel, and remembers that it did.
func (e *Stream) receive(s Request) {
	if err := e.act(s.Signal); err != nil && s.refuse != nil {
		s.refuse(err)
	}
	e.change(func(n *event.Signals) {
		if s.Next > 0 {
			n.Offset = s.Next
		} else {
			n.Taken++
		}
	})
	switch {
	case s.Done == nil:
	case e.moved != nil && e.moved.ID == s.ID:
		e.moved.Done = s.Done
	default:
		e.inbox.await(e.signals.Taken, s.Done)
	}
}

// act does what a signal asks for. The error is an [ErrNotCaptured].
func (e *Stream) act(s signal.Signal) error {
	if err := e.checkPatterns(s.Action); err != nil {
		e.log.Warn("a signal is passed over", zap.String("id", s.ID), zap.Error(err))
		return fmt.Errorf("%w: %w", ErrNotCaptured, err)
	}
	switch a := s.Action.(type) {
	case signal.Execute:
		return e.execute(s.ID, a)
	case signal.Stop:
		e.stop(s.ID, a)
	case signal.Pause:
		e.pause(s.ID, true)
	case signal.Resume:
		e.pause(s.ID, false)
	case signal.Log:
		// The first truncation bounds the size of the replacement.
		message := strings.ReplaceAll(truncateForLog(a.Message), "{}", e.at.Position.String())
		e.log.Info(truncateForLog(message), zap.String("signal", truncateForLog(s.ID)))
	case signal.SetPosition:
		if s.ID != "" && !slices.Contains(e.signals.Moved, s.ID) {
			e.moved = &MoveError{ID: s.ID, to: a}
			return nil
		}
		e.log.Warn("a signal to move the connector is passed over: it has no id, or was followed before", zap.String("id", s.ID))
	case signal.Window: // a watermark, see marked
	}
	return nil
}

// checkPatterns returns an error if a name in a signal cannot be matched within the limits. If
// that failed the connector, it would read the same signal and fail again after each restart.
func (e *Stream) checkPatterns(action signal.Action) error {
	var patterns []signal.Collection
	switch a := action.(type) {
	case signal.Execute:
		patterns = slices.Clone(a.Collections)
		for _, c := range a.Conditions {
			patterns = append(patterns, c.Collection)
		}
	case signal.Stop:
		patterns = a.Collections
	}
	if len(patterns) == 0 {
		return nil
	}
	for _, t := range e.cfg.Known() {
		if !e.cfg.Capture(t.ID) {
			continue
		}
		name := t.ID.String()
		for _, c := range patterns {
			if _, err := c.TryMatch(name); err != nil {
				return err
			}
		}
	}
	return nil
}

// maxLogBytes is how much of a log signal's message or id is logged.
const maxLogBytes = 4096

func truncateForLog(s string) string {
	if len(s) <= maxLogBytes {
		return s
	}
	return strings.ToValidUTF8(s[:maxLogBytes], "") + " (truncated)"
}

// execute puts the captured tables that a signal names after those that wait.
func (e *Stream) execute(id string, a signal.Execute) (missing error) {
	tables, missing := e.named(a.Collections)
	if len(tables) == 0 {
		e.log.Warn("a signal names no captured table, and is passed over", zap.String("id", id))
		return missing
	}
	if a.Blocking {
		b := &event.Blocking{Signal: id}
		if t := e.meta.Txn; t != nil {
			b.GTID, b.Thread = t.GTID, t.Thread
		}
		for _, t := range tables {
			b.Tables = append(b.Tables, event.BlockingTable{ID: t, Select: a.Filter(t.String())})
		}
		e.change(func(n *event.Signals) { n.Blocking = append(slices.Clone(n.Blocking), b) })
		return missing
	}
	if err := e.cfg.Marks.possible(); err != nil {
		e.log.Error("an incremental snapshot was asked for, which is not possible", zap.String("id", id), zap.Error(err))
		e.notify(id, event.Aborted, nil)
		return missing
	}
	running := len(e.signals.Tables) > 0
	e.change(func(n *event.Signals) {
		n.Tables = slices.Clone(n.Tables)
		for _, t := range tables {
			n.Tables = append(n.Tables, &event.Incremental{ID: t, Signal: id, Filter: a.Filter(t.String()), Surrogate: a.Surrogate})
		}
	})
	e.log.Info("an incremental snapshot was asked for", zap.String("id", id), zap.Int("tables", len(tables)))
	if !running {
		e.notify(id, event.Started, e.collections())
	}
	return missing
}

// named are the captured tables that match, in the order of the names and, of one name,
// in Debezium's. The error has the names that match none.
// Source: AbstractIncrementalSnapshotChangeEventSource.expandAndDedupeDataCollectionIds.
func (e *Stream) named(names []signal.Collection) (out []schema.ID, missing error) {
	var strangers []string
	known := map[string]schema.ID{}
	for _, t := range e.cfg.Known() {
		if e.cfg.Capture(t.ID) {
			known[t.ID.String()] = t.ID
		}
	}
	// Debezium goes through a hash table.
	ordered := java.ConcurrentOrder(slices.Sorted(maps.Keys(known)))
	for _, name := range names {
		found := false
		for _, text := range ordered {
			if id := known[text]; name.Match(text) {
				found = true
				if !slices.Contains(out, id) {
					out = append(out, id)
				}
			}
		}
		if !found {
			e.log.Warn("a signal names a table that is not captured", zap.String("name", name.Text))
			strangers = append(strangers, name.Text)
			if id, ok := config.LiteralName(name.Text); ok {
				out = append(out, id) // to be told that it is not known
			}
		}
	}
	if len(strangers) > 0 {
		missing = fmt.Errorf("%w: %s", ErrNotCaptured, strings.Join(strangers, ", "))
	}
	return out, missing
}

// stop takes tables off the list: all, or those that are named.
func (e *Stream) stop(id string, a signal.Stop) {
	var stopped []string
	stops := func(t *event.Incremental) bool {
		name := t.ID.String()
		hit := len(a.Collections) == 0 || slices.ContainsFunc(a.Collections, func(c signal.Collection) bool { return c.Match(name) })
		if hit {
			stopped = append(stopped, name)
		}
		return hit
	}
	tables := slices.DeleteFunc(slices.Clone(e.signals.Tables), stops)
	if len(stopped) == 0 {
		e.log.Warn("a signal stops an incremental snapshot that does not run", zap.String("id", id))
		return
	}
	e.change(func(n *event.Signals) { n.Tables = tables })
	e.cancelUnlisted()
	clear(e.tries)
	data := map[string]string{}
	if len(tables) > 0 {
		data[event.DataCollections] = strings.Join(stopped, ",")
	}
	e.log.Info("an incremental snapshot was stopped", zap.String("id", id), zap.Strings("tables", stopped))
	e.notify(id, event.Aborted, data)
}

// pause has the next chunks of a snapshot that runs wait, or go on.
func (e *Stream) pause(id string, paused bool) {
	if e.signals.Paused == paused || paused && len(e.signals.Tables) == 0 {
		e.log.Warn("a signal pauses or resumes an incremental snapshot that does not run, or is paused already", zap.String("id", id))
		return
	}
	e.change(func(n *event.Signals) { n.Paused = paused })
	kind := event.Resumed
	if paused {
		kind = event.Paused
	}
	e.notify(id, kind, e.collections())
}

// collections are the tables that wait.
func (e *Stream) collections() map[string]string {
	names := make([]string, len(e.signals.Tables))
	for i, t := range e.signals.Tables {
		names[i] = t.ID.String()
	}
	return map[string]string{event.DataCollections: strings.Join(names, ",")}
}

// notify tells of an incremental snapshot. It becomes durable with the next Commit.
func (e *Stream) notify(id, kind string, data map[string]string) {
	e.dirty = true
	e.ready = append(e.ready, event.Notification{ID: id, Aggregate: event.IncrementalSnapshot, Type: kind, Data: data})
}

// complete takes a table off the list.
func (e *Stream) complete(t *event.Incremental, rows int64, status string) {
	e.completeWith(e.collections(), t, rows, status)
}

// completeWith is complete, with the data that its notification begins with.
func (e *Stream) completeWith(data map[string]string, t *event.Incremental, rows int64, status string) {
	data[event.ScannedCollection], data[event.RowsScanned], data[event.ScanStatus] = t.ID.String(), strconv.FormatInt(rows, 10), status
	e.notify(t.Signal, event.ScanCompleted, data)
	delete(e.tries, t.ID)
	e.change(func(n *event.Signals) {
		if len(n.Tables) > 0 && n.Tables[0] == t { // as a rule: of thousands no copy is made
			n.Tables = n.Tables[1:]
			return
		}
		n.Tables = slices.DeleteFunc(slices.Clone(n.Tables), func(o *event.Incremental) bool { return o == t })
	})
	e.log.Info("a table of an incremental snapshot is done", zap.Stringer("table", t.ID), zap.String("status", status), zap.Int64("rows", rows))
	if len(e.signals.Tables) == 0 {
		e.notify(t.Signal, event.Completed, nil)
	}
}
