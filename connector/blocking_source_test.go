package connector

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/connector/internal/jobs"
	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
)

// items is a source of items that are given.
type items struct{ left []event.Item }

func (s *items) Next(context.Context) (event.Item, error) {
	if len(s.left) == 0 {
		return nil, io.ErrUnexpectedEOF
	}
	item := s.left[0]
	s.left = s.left[1:]
	return item, nil
}

func (*items) Close() error { return nil }

// A stream ends after the transaction that ends at the place, or where a server is
// there that has nothing more, and not inside of a transaction.
func TestUpTo_Ends(t *testing.T) {
	at := func(offset uint64) event.Position { return event.Position{File: "binlog.000001", Offset: offset} }
	begin, rows := event.Begin{Txn: &event.Txn{GTID: "u:1", Thread: 3}}, &event.Rows{}
	commit := func(offset uint64) event.Commit { return event.Commit{Position: at(offset)} }
	beat := func(offset uint64) event.Heartbeat {
		return event.Heartbeat{File: "binlog.000001", Offset: offset}
	}
	f := func(want int, given ...event.Item) {
		t.Helper()
		waits := &event.Signals{Blocking: []*event.Blocking{{}}}
		s := &boundedSource{Source: &items{given}, end: at(100), changes: jobs.WatchView(waits, nil, false)}
		for n := 0; ; n++ {
			item, err := s.Next(t.Context())
			switch c, isCommit := item.(event.Commit); {
			case errors.Is(err, errEndReached):
				if n != want {
					t.Errorf("ended behind %d items, want %d", n, want)
				}
				return
			case err != nil:
				if want >= 0 {
					t.Errorf("went on behind %d items", n)
				}
				return
			case isCommit && n > 0 && (c.Signals.NextBlocking().GTID != "u:1" || c.Signals.NextBlocking().Thread != 3):
				t.Errorf("the copy that waits became %+v", c.Signals.NextBlocking())
			}
		}
	}
	f(3, begin, rows, commit(100), begin, rows, commit(200))
	f(6, begin, rows, commit(50), begin, rows, commit(120), begin)
	f(2, beat(50), beat(100), begin)
	f(4, begin, beat(100), rows, commit(130), begin)
	f(-1, begin, rows, commit(50), beat(60))
}

// A blocking snapshot is a backlog, and polled commits keep their progress among the signals.
func TestBlockingRows_Backlog(t *testing.T) {
	progress := &event.Progress{Tables: []*event.TableProgress{{Parts: []event.Part{{View: event.Unread}}}}}
	rows := &event.Rows{Table: &schema.Table{}, Op: event.Read, Size: 2 * pipelinetest.ChunkBytes, Meta: event.Meta{Pos: 1}}
	commit, asked := event.Commit{Snapshot: progress}, event.Blocking{Signal: "s"}
	source := &blockingRows{
		Source: &pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: []event.Item{rows, commit, rows, commit}}},
		state:  event.State{Signals: &event.Signals{Blocking: []*event.Blocking{&asked}}}, request: asked,
	}
	sink := &pipelinetest.Grouping{}
	if err := runToEnd(t.Context(), testConfig(source, sink, pipelinetest.Numbered{}, 1<<20)); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]bool{true, false}, sink.More); diff != "" {
		t.Errorf("commits that announce another one (-want +got):\n%s", diff)
	}
	for _, s := range sink.Commits {
		if s.Snapshot != nil || s.Signals.NextBlocking().Progress != progress {
			t.Errorf("committed %+v", s)
		}
	}
}
