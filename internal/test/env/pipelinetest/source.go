package pipelinetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
)

// ChunkBytes is the maximum number of binlog bytes that a pipeline worker encodes at once. It
// duplicates the pipeline's own limit, and a test checks that the two are equal.
const ChunkBytes = 64 << 10

// ErrBlock is a value for Scripted.Err that makes Next block after the last item, until its
// context is done.
var ErrBlock = errors.New("wait for the context")

// Scripted is a fake source that returns each element of Items, and then Err.
type Scripted struct {
	Items []event.Item
	Err   error // returned after the last item; nil means io.EOF
}

// Next returns the next item. After the last one, it fails or blocks according to s.Err.
func (s *Scripted) Next(ctx context.Context) (event.Item, error) {
	if len(s.Items) > 0 {
		item := s.Items[0]
		s.Items = s.Items[1:]
		return item, nil
	}
	if errors.Is(s.Err, ErrBlock) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if s.Err != nil {
		return nil, s.Err
	}
	return nil, io.EOF
}

// Close does nothing.
func (s *Scripted) Close() error { return nil }

// Backlog is a fake source whose items are all available immediately, as for a connector that
// is catching up. If Stalls is set, Poll claims after the last item that more data is pending,
// but never delivers it.
type Backlog struct {
	Scripted
	Stalls bool // requires a synctest bubble
}

// Poll implements [event.Poller].
func (b *Backlog) Poll(ctx context.Context, deadline time.Time) (event.Item, bool, error) {
	if len(b.Items) > 0 || (b.Err != nil && !errors.Is(b.Err, ErrBlock)) {
		if whole := b.takeTransaction(); whole != nil {
			return whole, false, nil
		}
		item, err := b.Next(ctx)
		return item, false, err
	}
	if b.Stalls {
		virtual.Sleep(-virtual.Since(deadline))
	}
	return nil, b.Stalls, nil
}

// takeTransaction removes and returns the next items if they form a small transaction.
// Otherwise it returns nil.
func (b *Backlog) takeTransaction() *event.Transaction {
	var t event.Transaction
	for n, item := range b.Items[:min(len(b.Items), 4)] {
		begin, begins := item.(event.Begin)
		rows, _ := item.(*event.Rows)
		commit, commits := item.(event.Commit)
		switch {
		case begins != (n == 0), !begins && !commits && rows == nil:
			return nil
		case begins:
			t.Begin = begin
		case commits:
			t.Commit, b.Items = commit, b.Items[n+1:]
			return &t
		default:
			t.Rows = append(t.Rows, rows)
		}
	}
	return nil
}

// TwoTables returns test transactions. Each argument is the number of rows events in one
// transaction. The table alternates after every two events. Each event's size is half of
// [ChunkBytes].
func TwoTables(sizes ...int) (items []event.Item) {
	tables := []*schema.Table{{ID: schema.ID{Database: "d", Name: "one"}}, {ID: schema.ID{Database: "d", Name: "two"}}}
	pos := uint64(0)
	for i, n := range sizes {
		txn := &event.Txn{GTID: fmt.Sprintf("g:%d", i+1)}
		items = append(items, event.Begin{Txn: txn, Micros: int64(i) * 1e6})
		for range n {
			pos++
			items = append(items, &event.Rows{Table: tables[pos/2%2], Size: ChunkBytes / 2, Meta: event.Meta{Txn: txn, Pos: pos}})
		}
		items = append(items, event.Commit{Position: event.Position{File: "f", Offset: uint64(i)}, Micros: int64(i)*1e6 + 5e5})
	}
	return items
}

// SameRow is an [event.RowReader] that returns the same row repeatedly. Left is the number of
// repetitions that remain.
type SameRow struct {
	Row  []event.Value
	Left int
}

// Next implements [event.RowReader].
func (s *SameRow) Next(_, after []event.Value) (bool, error) {
	if s.Left == 0 {
		return false, nil
	}
	s.Left--
	copy(after, s.Row)
	return true, nil
}

// Again implements [event.RowReader].
func (s *SameRow) Again() event.RowReader { again := *s; return &again }
