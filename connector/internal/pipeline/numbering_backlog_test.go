package pipeline

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
)

// TestNumbering_SplitInBacklogResumes checks that each split state in a backlog names the
// transaction after its position. A batch keeps only its last boundary, and a chunk may
// end before that one.
func TestNumbering_SplitInBacklogResumes(t *testing.T) {
	table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}}
	var items []event.Item
	var last uint64
	add := func(op event.Op, sizes ...int) {
		txn := &event.Txn{GTID: fmt.Sprintf("g:%d", len(items))}
		items = append(items, event.Begin{Txn: txn})
		for _, size := range sizes {
			last++
			items = append(items, &event.Rows{Table: table, Op: op, Size: size, Meta: event.Meta{Txn: txn, Pos: last}})
		}
		items = append(items, event.Commit{Position: event.Position{File: "f", Offset: last}})
	}
	for _, op := range []event.Op{event.Create, event.Read} {
		add(op, 100)
		add(event.Create, 100, chunkBytes)
		add(event.Create, slices.Repeat([]int{chunkBytes / 2}, 6)...)
	}
	run := func(items []event.Item, from event.State) *divider {
		t.Helper()
		d := &divider{}
		p := testConfig(&pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: items}}, d, pipelinetest.Numbered{}, 1<<20)
		p.State = from
		if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
			t.Fatalf("from %+v: %v", from.Split, err)
		}
		return d
	}
	whole := run(items, event.State{})
	if len(whole.states) < 4 {
		t.Fatalf("%d splits offered, want at least 2 in each large transaction", len(whole.states))
	}
	for _, s := range whole.states {
		rest := itemsAfter(items, s.Position)
		if next := rest[0].(event.Begin).Txn.GTID; s.Split.Group != next {
			t.Errorf("the state at offset %d splits %s, but %s follows", s.Position.Offset, s.Split.Group, next)
			continue
		}
		if got, want := run(rest, s).Seen, whole.Seen[int(s.Position.Offset)+s.Split.Events:]; !slices.Equal(got, want) {
			t.Errorf("from %+v: events %v, want %v", s.Split, got, want)
		}
	}
}
