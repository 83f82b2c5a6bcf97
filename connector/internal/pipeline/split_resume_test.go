package pipeline

import (
	"errors"
	"slices"
	"testing"

	"cdcd/event"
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
		p := newPipeline(Config{Reordered: true, State: event.State{Split: &event.Split{Group: "g:1", Events: 2, Rows: 7}}})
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
