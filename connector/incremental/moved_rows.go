package incremental

import (
	"cmp"
	"slices"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
)

// contractMoves holds the rows that the open transaction has moved without a record for an output.
type contractMoves struct {
	snapshot.MovedRows
	table schema.ID
	topic string
}

// isReading reports whether a snapshot may have read part of a table for an output, or for any if output is "".
func (e *Stream) isReading(id schema.ID, output string) bool {
	feeds := func(b event.Backfill, isBackfill bool) bool {
		return !isBackfill || output == "" || b.Output() == output
	}
	for _, t := range e.signals.Tables {
		if t.ID == id && (t.After != nil || e.hasChunk(t)) && feeds(t.Backfills()) {
			return true
		}
	}
	request := e.signals.NextBlocking()
	return request != nil && request.Progress.PartlyRead(id) && feeds(request.Backfills())
}

// IsReading reports whether a snapshot may have read part of a table. Only the stream's source may call it.
func (b *Inbox) IsReading(id schema.ID) bool {
	h := b.handler.Load()
	return h != nil && h.stream.isReading(id, "")
}

// mayMoveRows reports whether trackMoves must inspect a row event.
func (e *Stream) mayMoveRows(r *event.Rows) bool {
	return len(e.signals.Tables)+len(e.signals.Blocking) > 0 && r.Op != event.Create && e.cfg.Outputs.MayDrop(r.Table.ID)
}

// trackMoves collects the moved rows of an event for each output whose snapshot could miss them.
func (e *Stream) trackMoves(r *event.Rows) error {
	if !e.mayMoveRows(r) {
		return nil
	}
	outputs, err := e.cfg.Outputs.All(r.Table)
	if err != nil {
		return err
	}
	for _, o := range outputs.All() {
		keepsAllChanges := !o.IsContract() && o.Encode == nil
		if keepsAllChanges || !e.isReading(r.Table.ID, cmp.Or(o.Name, event.ChangeTopicOnly)) {
			continue
		}
		i := slices.IndexFunc(e.moves, func(m contractMoves) bool { return m.table == r.Table.ID && m.topic == o.Name })
		if i < 0 {
			i, e.moves = len(e.moves), append(e.moves, contractMoves{table: r.Table.ID, topic: o.Name})
		}
		if err := e.moves[i].Add(r, o); err != nil {
			return err
		}
	}
	return nil
}

// emitMoves queues the moved rows before the commit of their transaction.
func (e *Stream) emitMoves() {
	for i := range e.moves {
		if m := &e.moves[i]; m.Overflowed() {
			e.restartSnapshots(m.table)
		} else if rows := m.Rows(); rows != nil {
			e.ready = append(e.ready, rows)
		}
	}
	e.moves = nil
}

func (e *Stream) restartSnapshots(id schema.ID) {
	e.log.Warn("the snapshot of a table restarts, because the stream dropped key changes that cdcd cannot track; "+
		"postpone bulk key updates, and set binlog_row_image=FULL", zap.Stringer("table", id))
	e.restartTable(id)
	if request := e.signals.NextBlocking(); request != nil && request.Progress.PartlyRead(id) {
		e.queue.UpdateView(*request, request.Progress.Restarted(map[schema.ID]bool{id: true}))
	}
}
