package combination

import (
	"context"
	"fmt"
	"io"
	"testing/synctest"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
)

const (
	binlogFile      = "binlog.000001"
	transactionSize = 1000 // bytes that each transaction occupies in the fake binlog
	startMicros     = 1_700_000_000_000_000
)

// offsetOf returns the binlog offset at which transaction i begins.
func offsetOf(i int) uint64 { return uint64(i+1) * transactionSize }

func (s *Session) positionAt(i int) event.Position {
	return event.Position{Flavor: s.Config.Flavor, Server: "1", File: binlogFile, Offset: offsetOf(i)}
}

// Source feeds generated snapshot rows or binlog events to the pipeline. Before each item it
// waits until the pipeline is idle, so that batching and commits depend only on the random seed
// and not on the Go scheduler.
type Source struct {
	next, end int
	load      func(i int) []event.Item // returns the items of step i; a nil item simulates idle time
	ready     []event.Item
	err       error // load sets it to end the source
}

// Next implements connector.Source.
func (s *Source) Next(ctx context.Context) (event.Item, error) {
	for {
		if item, _, err := s.Poll(ctx, time.Time{}); item != nil || err != nil {
			return item, err
		}
	}
}

// Poll implements [event.Poller].
func (s *Source) Poll(ctx context.Context, _ time.Time) (item event.Item, more bool, err error) {
	synctest.Wait()
	if ctx.Err() != nil {
		return nil, false, context.Cause(ctx)
	}
	for ; len(s.ready) == 0; s.next++ {
		if s.next == s.end {
			return nil, false, io.EOF
		}
		if s.ready = s.load(s.next); s.err != nil {
			return nil, false, s.err
		}
	}
	item, s.ready = s.ready[0], s.ready[1:]
	return item, item != nil, nil
}

// Close implements connector.Source.
func (*Source) Close() error { return nil }

// Snapshot returns a source for the snapshot rows of the selected tables, resuming from
// s.State. In this fake, Progress.Rows counts batches of rows instead of single rows.
func (s *Session) Snapshot(selected func(schema.ID) bool) *Source {
	events := s.workload.snapshot
	return &Source{next: int(s.State.Snapshot.Rows), end: len(events) + 1, load: func(i int) []event.Item {
		if i == len(events) {
			return []event.Item{event.Commit{Position: s.positionAt(0), Snapshot: &event.Progress{Rows: int64(i)}}}
		}
		// This fake does not model tables that a snapshot reads only as a backfill.
		if id := events[i].table; !selected(id) || !s.Config.Snapshot.Table(id) {
			return nil
		}
		marker := event.AnyRow
		if i == len(events)-1 {
			marker = event.LastRow
		}
		items := []event.Item{s.newRows(&events[i], event.Meta{File: binlogFile, Pos: offsetOf(0), Micros: startMicros, Snapshot: marker})}
		if events[i].split {
			items = append(items, event.Commit{Position: s.positionAt(0), Snapshot: unfinishedSnapshot(i + 1)}, nil)
		}
		return items
	}}
}

func unfinishedSnapshot(done int) *event.Progress {
	return &event.Progress{Rows: int64(done), Tables: []*event.TableProgress{{}}}
}

// Binlog returns a source for the generated transactions after the binlog position in s.State.
func (s *Session) Binlog() *Source {
	s.Sink.streaming = true
	return &Source{next: int(s.State.Position.Offset/transactionSize) - 1, end: len(s.workload.binlog), load: func(i int) []event.Item {
		items := s.transactionItems(i)
		if s.workload.binlog[i].pause {
			items = append(items, nil)
		}
		return items
	}}
}

func (w *workload) txnAt(i int) *event.Txn {
	txn := &event.Txn{File: binlogFile, Pos: offsetOf(i), Thread: 9, HasThread: true}
	if w.gtids {
		txn.GTID, txn.CommitMicros = fmt.Sprint("3e11fa47-71ca-11e1-9e33-c80aa9429562:", i+1), startMicros+int64(i)
	}
	return txn
}

// transactionItems returns the items of transaction i, as the binlog reader would yield them.
func (s *Session) transactionItems(i int) []event.Item {
	txn := &s.workload.binlog[i]
	meta := event.Meta{Txn: s.workload.txnAt(i), ServerID: 1, File: binlogFile, Pos: offsetOf(i), Micros: startMicros + int64(i)}
	commit := event.Commit{Position: s.positionAt(i + 1), Micros: meta.Micros}
	if txn.ddl != "" {
		ddl := schema.DDL{Database: database, Statement: txn.ddl, Group: meta.Txn.ID()}
		changes, err := s.Tracker.Apply(ddl)
		if err != nil {
			panic(fmt.Sprintf("%s: %v", txn.ddl, err))
		}
		item := event.DDL{Meta: meta, Database: database, Text: txn.ddl, Changes: changes}
		if s.Config.SchemaChanges.Publish {
			item.Parts = schema.Outline(ddl, s.Config.Flavor.Dialect())
		}
		return []event.Item{item, commit}
	}
	if e := &txn.events[0]; e.op == event.Read {
		meta.Txn, meta.Snapshot = nil, event.IncrementalRead
		return []event.Item{s.newRows(e, meta), commit}
	}
	begin := event.Begin{Txn: meta.Txn, Pos: meta.Pos, Micros: meta.Micros}
	items, events := []event.Item{begin}, 0
	for j := range txn.events {
		meta.Pos += 100
		if e := &txn.events[j]; s.Config.Filter.Table(e.table) {
			items = append(items, s.newRows(e, meta))
			if events++; e.split {
				s.Sink.splits[splitPoint{meta.Txn.ID(), events}] = s.Config.Oversize == config.SplitOversize && s.Config.Delivery != config.Disabled
				items = append(items, nil)
			}
		}
	}
	if len(items) == 2 {
		rows, _ := items[1].(*event.Rows)
		return []event.Item{&event.Transaction{Begin: begin, Rows: []*event.Rows{rows}, Commit: commit}}
	}
	return append(items, commit)
}

func (s *Session) newRows(e *rowsEvent, meta event.Meta) *event.Rows {
	if e.op != event.Read && s.Config.Format.Query {
		meta.Query = "/* user='ada' */ a statement"
	}
	if names := s.Config.Format.Tags; e.op != event.Read && e.tagged && len(names) > 0 {
		tags := make(event.Tags, len(names))
		tags[0] = "ada"
		meta.Tags = &tags
	}
	return &event.Rows{Table: s.Tracker.Table(e.table), Op: e.op, Meta: meta, Size: len(e.rows), Partial: e.partial, Reader: &rowReader{rows: e.rows}}
}

// rowReader implements [event.RowReader]. Like the production readers, it reuses its buffer for
// each row, which exposes callers that keep a reference.
type rowReader struct {
	rows   []change
	buffer [1500]byte
}

func (r *rowReader) Next(before, after []event.Value) (bool, error) {
	if len(r.rows) == 0 {
		return false, nil
	}
	free := r.buffer[:]
	fill := func(image, values []event.Value) {
		for i, v := range values {
			n := copy(free, v.Bytes)
			image[i], free = event.Value{Kind: v.Kind, Num: v.Num, Bytes: free[:n:n]}, free[n:]
		}
	}
	fill(before, r.rows[0].before)
	fill(after, r.rows[0].after)
	r.rows = r.rows[1:]
	return true, nil
}

func (r *rowReader) Again() event.RowReader { return &rowReader{rows: r.rows} }
