package snapshot

import (
	"encoding/binary"
	"slices"

	"cdcd/event"
	"cdcd/schema"
)

// handleBatch processes a batch of rows from a worker.
//
// The source.snapshot field marks the last row of each table and of the whole snapshot. A batch
// is therefore held back until it is clear what follows: more rows of the same table, rows of
// another table, or the end of the snapshot. Empty tables queue behind a held-back final batch,
// so that tables complete in order.
func (r *Reader) handleBatch(b *batch) {
	r.recordArrival(b)
	t := b.part.table
	if r.final != nil && r.final.part.table.endsChangeTopics(t) {
		r.flushFinal(event.LastRow)
	}
	if r.final != nil {
		if b.count == 0 && t.held == nil {
			r.deferred = append(r.deferred, b)
			return
		}
		r.flushFinal(event.LastOfTable)
	}
	held := t.held
	switch {
	case b.count > 0:
		t.held = b
		if held != nil {
			r.emitBatch(held, event.AnyRow)
		}
	case held != nil && held.part == b.part:
		held.end, held.kept = true, append(held.kept, b.kept...)
	default:
		r.emitKeptRows(b)
		r.completePart(b.part)
	}
	if !b.end {
		return
	}
	if t.openParts--; t.openParts == 0 {
		r.completeTable(t)
	}
}

// flushFinal emits r.final, the held-back last batch of a table. Its last row gets the given
// source.snapshot value. flushFinal then processes the empty batches that were queued behind
// it.
func (r *Reader) flushFinal(last event.Snapshot) {
	final, deferred := r.final, r.deferred
	r.final, r.deferred = nil, nil
	r.emitBatch(final, last)
	for _, b := range deferred {
		r.handleBatch(b)
	}
}

// chooseFinalMarker returns the source.snapshot value for the last row of r.final if the view ends early.
func (r *Reader) chooseFinalMarker() event.Snapshot {
	t, unread := r.final.part.table, map[schema.ID]bool{}
	for _, p := range r.progress.Tables { // it may omit complete tables
		unread[p.ID] = !p.IsComplete() && p.ID != t.Table.Table.ID
	}
	emptyParts := map[*table]int{}
	for _, b := range r.deferred {
		if b.end {
			emptyParts[b.part.table]++
		}
	}
	for other, n := range emptyParts {
		if n == other.openParts {
			delete(unread, other.Table.Table.ID)
		}
	}
	hasLaterRows := func(other Table) bool { return unread[other.Table.ID] && !other.Outputs.ContractsOnly() }
	if t.Outputs.ContractsOnly() || slices.ContainsFunc(r.cfg.Tables, hasLaterRows) {
		return event.LastOfTable
	}
	return event.LastRow
}

// completeTable is called when all rows of a table have arrived. It normally holds back the
// table's last batch, because that batch may turn out to end the snapshot.
func (r *Reader) completeTable(t *table) {
	held := t.held
	t.held = nil
	r.markTableComplete(t)
	switch {
	case held == nil:
	case !t.keyed && r.scheduler.hasLaterTables(t):
		// A table without a key is written in one Kafka transaction. Emit its last batch now,
		// so that the transaction does not stay open while later tables are read.
		r.emitBatch(held, event.LastOfTable)
	default:
		r.final = held
	}
}

// finishSnapshot emits the last row of the snapshot and the final [event.Commit].
func (r *Reader) finishSnapshot() {
	r.finished = true
	if r.final != nil {
		r.flushFinal(event.LastRow)
		return
	}
	r.notifyCompleted()
	r.emitCommit()
}

// emitBatch emits a batch's rows, with the given source.snapshot value on the last row, and
// then updates the snapshot progress.
func (r *Reader) emitBatch(b *batch, last event.Snapshot) {
	t := b.part.table
	r.notifyPartStarted(b.part)
	first := event.AnyRow
	if !t.started {
		first = event.FirstOfTable
		if t.first {
			first = event.FirstRow
		}
		r.beginTable(t)
	}
	from, to := 0, len(b.data)
	if b.count == 1 {
		first, last = event.AnyRow, singleRowMarker(first, last)
	}
	if first != event.AnyRow {
		from = firstPacketEnd(b.data)
		r.emitRows(b, b.data[:from], first)
	}
	r.emitKeptRows(b) // between the rows with markers
	if last != event.AnyRow {
		to = b.last
	}
	if to > from {
		r.emitRows(b, b.data[from:to], event.AnyRow)
	}
	if to < len(b.data) {
		r.emitRows(b, b.data[to:], last)
	}
	r.recordEmitted(b)
}

// singleRowMarker returns the source.snapshot value for the only row of a batch, which may be
// both a first and a last row.
//
// Source: RelationalSnapshotChangeEventSource.setSnapshotMarker.
func singleRowMarker(first, last event.Snapshot) event.Snapshot {
	if last == event.AnyRow || (first == event.FirstRow && last != event.LastRow) {
		return first
	}
	return last
}

func (r *Reader) beginTable(t *table) {
	t.started = true
	if !t.keyed && !r.cfg.Repeats {
		r.partial++
		r.readAhead.setUnlimited(true)
	}
}

// emitRows emits rows to each output. Contracts need no marker, so only the last output gets it.
func (r *Reader) emitRows(b *batch, data []byte, marker event.Snapshot) {
	t := b.part.table
	outputs := t.Outputs.All()
	for i, o := range outputs {
		if i < len(outputs)-1 {
			r.emitContractRows(b, data, o)
			continue
		}
		rows := r.emitPackets(t, data, o, marker)
		if i == 0 && len(data) == len(b.data) && cap(data) == bufferBytes { // no other event uses the pooled buffer
			rows.buffer, rows.buffers = data, &r.buffers
		}
	}
}

func (r *Reader) emitSecondary(t *table, data []byte, o Output) {
	r.emitPackets(t, data, o, event.AnyRow)
	r.ready[len(r.ready)-1].(*event.Rows).Secondary = true
}

func (r *Reader) emitPackets(t *table, data []byte, o Output, marker event.Snapshot) *packetReader {
	r.uncommitted = true
	rows, meta := newPacketReader(t.decoder, data), r.cfg.Meta
	meta.Micros, meta.Snapshot, rows.exact = t.micros, marker, o.IsContract()
	r.ready = append(r.ready, &event.Rows{Table: t.Table.Table, Op: event.Read, Size: len(data), Reader: rows, Meta: meta, Output: o.Name})
	return rows
}

// recordEmitted advances the progress after a batch's rows have been emitted.
func (r *Reader) recordEmitted(b *batch) {
	t := b.part.table
	r.countBatch(b)
	next := *r.progress
	next.Rows += int64(b.count)
	r.progress = &next
	b.part.rows += int64(b.count)
	b.part.table.rows += int64(b.count)
	if b.end {
		if !t.keyed && !r.cfg.Repeats {
			r.partial--
			r.readAhead.setUnlimited(r.partial > 0)
		}
		r.completePart(b.part)
		return
	}
	if t.keyed {
		b.part.cursor = b.key
	}
	if t.keyed || r.cfg.Repeats {
		r.updateProgress(t)
	}
	r.emitCommit()
}

// completePart records that the key range p has been read completely.
func (r *Reader) completePart(p *part) {
	r.notifyPartStarted(p)
	p.view = r.currentView(p.table)
	r.updateProgress(p.table)
	r.notifyPartCompleted(p)
	r.emitCommit()
}

// currentView returns the index in Progress.Views of the consistent read view that the workers
// use. Each resumption of the snapshot opens a new one. A repeated table counts as read in the first
// view, so that the stream also deletes the rows that only an earlier attempt has published.
func (r *Reader) currentView(t *table) int {
	if r.repeated[t] {
		return 0
	}
	return len(r.cfg.Progress.Views) - 1
}

// findRepeatedTables records the keyless tables that start over after some of their rows were committed.
func (r *Reader) findRepeatedTables() {
	r.repeated = map[*table]bool{}
	for _, t := range r.scheduler.tables {
		if t.parts == nil && t.rows > 0 {
			r.repeated[t], t.rows, t.completedRows = true, 0, 0
		}
	}
}

// updateProgress records in r.progress which key ranges of t have been read.
//
// If t was read completely before any interruption of the snapshot, its entry is removed
// instead. Streaming starts at the position at which t was read, so t's binlog changes need no
// filtering.
func (r *Reader) updateProgress(t *table) {
	next, id := *r.progress, t.Table.Table.ID
	i := slices.IndexFunc(next.Tables, func(p *event.TableProgress) bool { return p.ID == id })
	if i < 0 {
		return
	}
	switch parts := t.progressParts(r.currentView(t)); {
	case !t.keyed && parts[0].View == event.Unread: // the table would start over
		next.Tables = slices.Clone(next.Tables)
		next.Tables[i] = &event.TableProgress{ID: id, Rows: t.rows}
	case len(parts) != 1 || parts[0].View != 0:
		next.Tables = slices.Clone(next.Tables)
		next.Tables[i] = &event.TableProgress{ID: id, Parts: parts, Rows: t.rows}
	// Tables usually finish in order. Reslicing without a copy is safe, because the slice is
	// never modified in place.
	case i == 0:
		next.Tables = next.Tables[1:]
	default:
		next.Tables = slices.Concat(next.Tables[:i], next.Tables[i+1:])
	}
	r.progress = &next
}

// emitCommit emits an [event.Commit] with the current snapshot progress. It does nothing while
// a keyless table is partly emitted, because the snapshot could not resume there. A complete
// progress waits for Config.Finish.
func (r *Reader) emitCommit() {
	if r.partial == 0 && (r.finished || r.cfg.Finish == nil || !r.progress.IsComplete()) {
		r.ready, r.uncommitted = append(r.ready, event.Commit{Position: r.cfg.Position, Snapshot: r.progress}), false
	}
}

// firstPacketEnd returns the offset at which a buffer's first packet ends.
func firstPacketEnd(buffer []byte) int {
	return packetHeaderSize + int(binary.LittleEndian.Uint32(buffer))
}
