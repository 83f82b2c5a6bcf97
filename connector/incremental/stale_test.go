package incremental

import (
	"io"
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
)

// A chunk that was read before a statement changed its table does not come after it, and
// is read again; whatever the statement did, and also where the rows keep their order.
func TestIncremental_ChunkBeforeAStatement(t *testing.T) {
	w := newWorld(1, 10)
	id, other := w.table.ID, schema.ID{Database: "d", Name: "other"}
	wider := *w.table
	wider.Columns = append(wider.Columns[:2:2], schema.Column{Name: "w", Type: schema.TypeInt})
	f := func(name string, ch schema.Change, want int) {
		t.Helper()
		table := &event.Incremental{ID: id, Signal: "s"}
		e := newStream(t.Context(), &worldSource{world: w}, options{
			Signals: func(schema.ID) bool { return false }, Current: func(schema.ID) *schema.Table { return w.table },
		}, NewInbox(), &worldReader{w}, event.State{Position: w.position(0), Signals: &event.Signals{Tables: []*event.Incremental{table}}}, zap.NewNop())
		defer func() { _ = e.Close() }()
		inc, err := snapshot.NewIncrement(w.table, "", "")
		if err != nil {
			t.Fatal(err)
		}
		result := (&worldReader{w}).readChunk(t.Context(), chunkJob{increment: inc, rows: 5, position: w.position(0)})
		result.high = w.position(0)
		e.orders[id] = w.table
		e.chunks = []*pendingChunk{{table: table, version: w.table, increment: inc, result: &result, cancel: func() {}}}
		if _, err := e.handleItem(event.DDL{Changes: []schema.Change{ch}}); err != nil {
			t.Fatal(err)
		}
		e.finishChunks()
		rows := 0
		for _, item := range e.ready {
			if r, ok := item.(*event.Rows); ok {
				rows += len(copiedRows(t, r))
			}
		}
		if rows != want || len(e.signals.Tables) != 1 {
			t.Errorf("%s: %d rows come behind it, want %d; left %v", name, rows, want, e.signals.Tables)
		}
	}
	f("a column is added", schema.Change{Kind: schema.Altered, ID: id, Table: &wider}, 0)
	f("the table is emptied", schema.Change{Kind: schema.Truncated, ID: id}, 0)
	f("the table is renamed", schema.Change{Kind: schema.Renamed, ID: other, Previous: id, Table: w.table}, 0)
	f("another table is emptied", schema.Change{Kind: schema.Truncated, ID: other}, 5)
}

func TestRecordHeartbeat_ReloadCancelsChunks(t *testing.T) {
	for file, want := range map[string]bool{"binlog.000001": true, "binlog.000009": false} {
		cancelled := false
		e := &Stream{signals: &event.Signals{}, cursor: cursor{filePos: event.Position{File: "binlog.000005", Offset: 4}}, chunks: []*pendingChunk{{cancel: func() { cancelled = true }}}}
		e.recordHeartbeat(event.Heartbeat{File: file, Offset: 4})
		if e.cursor.filePos.File != file || cancelled != want || (len(e.chunks) == 0) != want {
			t.Errorf("%s: got position %s and %d chunks, cancelled: %v", file, e.cursor.filePos.File, len(e.chunks), cancelled)
		}
	}
}

func TestLostConnection_DiscardsRepairs(t *testing.T) {
	for _, err := range []error{nil, io.EOF} {
		j := &repairJob{}
		e := &Stream{cursor: cursor{connection: &Connection{}}, barriers: []*pendingBarrier{{}, {repair: j}}}
		e.cursor.connection.SetHealth(err)
		e.cursor.connection.SetHealth(nil)
		e.discardReadsIfLost()
		if j.stale != (err != nil) {
			t.Errorf("after %v: stale=%t", err, j.stale)
		}
	}
}
