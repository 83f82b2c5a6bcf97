package pipeline

import (
	"errors"
	"slices"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
)

// rowCounter is a reader of a given number of rows.
type rowCounter int

func (n *rowCounter) Again() event.RowReader { return new(*n) }

func (n *rowCounter) Next(_, _ []event.Value) (bool, error) {
	*n--
	return *n >= 0, nil
}

// The first server sent seven rows in two events. The next one sends events of three rows.
func TestSkipPublished_OtherEventSize(t *testing.T) {
	remaining := func(key ...int) (left []rowCounter, err error) {
		p := newPipeline(Config{Server: "b", State: event.State{Position: event.Position{Flavor: event.MySQL, Server: "a"}, Split: &event.Split{Group: "g:1", Events: 2, Rows: 7}}})
		for range 4 {
			n := rowCounter(3)
			done, err := p.skipPublished(&event.Rows{Table: &schema.Table{Key: key}, Op: event.Delete, Reader: &n, Meta: event.Meta{Txn: &event.Txn{GTID: "g:1"}}})
			if err != nil {
				return nil, err
			}
			if !done {
				left = append(left, n)
			}
		}
		return left, nil
	}
	if left, err := remaining(0); !slices.Equal(left, []rowCounter{2, 3}) {
		t.Errorf("rows left: %v, %v", left, err)
	}
	if _, err := remaining(); !errors.Is(err, ErrSplitMismatch) {
		t.Errorf("without a key: %v", err)
	}
}

func TestSplit_PositionNamesServerOfLastPart(t *testing.T) {
	resume := func(published int64, items ...event.Item) (*divider, error) {
		d := &divider{}
		c := testConfig(&pipelinetest.Scripted{Items: items}, d, pipelinetest.Numbered{}, 1<<20)
		c.Server, c.State = "b", event.State{Position: event.Position{Server: "a"}, Split: &event.Split{Group: "g:2", Part: 1, Rows: published}}
		return d, runToEnd(t.Context(), c)
	}
	d, _ := resume(2, event.Commit{Position: event.Position{Server: "b", File: "f", GTIDs: event.GTIDText("g:3")}})
	if p := d.Commits[0].Position; p.Server != "a" || p.File != "" || p.GTIDs != event.GTIDText("g:3") {
		t.Errorf("after an uncaptured transaction: %#v", p)
	}
	if d, _ = resume(2, large(20)[3:]...); d.states[0].Position.Server != "b" {
		t.Errorf("after the next part: %#v", d.states[0].Position)
	}
	if _, err := resume(21, large(20)[3:]...); !errors.Is(err, ErrSplitMismatch) {
		t.Errorf("a shorter transaction: %v", err)
	}
}

// The archive's copy of a transaction may have other tables than the copy that was published.
func TestSplit_OtherTablesInArchive(t *testing.T) {
	run := func(state event.State, items []event.Item) (*divider, error) {
		d := &divider{}
		c := testConfig(&pipelinetest.Scripted{Items: items}, d, pipelinetest.Numbered{}, 1<<20)
		c.Server, c.State, c.VerifySplits = "b", state, true
		return d, runToEnd(t.Context(), c)
	}
	edited := func(edit func(*event.Rows)) []event.Item {
		items := large(20)[3:]
		for _, item := range items {
			if rows, ok := item.(*event.Rows); ok {
				edit(rows)
				break
			}
		}
		return items
	}
	d, _ := run(event.State{}, large(20)[3:])
	if resumed, err := run(d.states[0], large(20)[3:]); errors.Is(err, ErrSplitMismatch) {
		t.Errorf("the same tables: %v", err)
	} else if _, err := run(resumed.states[0], large(20)[3:]); errors.Is(err, ErrSplitMismatch) {
		t.Errorf("the second restart: %v", err)
	}
	other := edited(func(r *event.Rows) { r.Table = &schema.Table{ID: schema.ID{Name: "added"}, Columns: r.Table.Columns} })
	if _, err := run(d.states[0], other); !errors.Is(err, ErrSplitMismatch) {
		t.Errorf("another table: %v", err)
	}
	if d, _ = run(event.State{}, edited(func(r *event.Rows) { r.Meta.Txn.Foreign = "a" })); d.states[0].Position.Server != "a" {
		t.Errorf("a part from another server's archive: %#v", d.states[0].Position)
	}
}
