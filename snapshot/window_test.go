package snapshot

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
)

// counting yields so many rows, with numbers from one on.
type counting struct{ next, end int64 }

func (c *counting) Next(_, after []event.Value) (bool, error) {
	if c.next == c.end {
		return false, nil
	}
	after[0] = event.Value{Kind: event.Int, Num: uint64(c.next)}
	c.next++
	return true, nil
}

func (c *counting) Again() event.RowReader { again := *c; return &again }

// TestWindow_Bounded notes so many keys and no more: which rows were touched is not
// known then, of one transaction or of several.
func TestWindow_Bounded(t *testing.T) {
	tier.Slow(t)
	table := of("t")
	f := func(name string, vague bool, transactions ...int64) {
		t.Helper()
		w, from, all := &Window{}, int64(0), (*ChangedKeys)(nil)
		for _, rows := range transactions {
			one := &Window{}
			for _, w := range []*Window{w, one} {
				err := errors.Join(w.Add(event.Begin{}),
					w.Add(&event.Rows{Table: table, Op: event.Create, Reader: &counting{from, from + rows}}), w.Add(event.Commit{}))
				if err != nil {
					t.Fatal(err)
				}
			}
			from += rows
			all = all.Merge(one.Touched(table.ID))
		}
		touched, err := w.Of(table.ID)
		if errors.Is(err, ErrWindow) != vague || (!vague && touched.Size() != int(from)) {
			t.Errorf("%s: %v", name, err)
		}
		for _, touched := range []*ChangedKeys{w.Touched(table.ID), all} {
			if vague && touched.keys != nil {
				t.Errorf("%s: %d keys are kept", name, touched.Size())
			}
			if err := (&Chunk{increment: &ChunkReader{table: table}}).Drop(touched); errors.Is(err, ErrWindow) != vague {
				t.Errorf("%s: a chunk beside it: %v", name, err)
			}
		}
	}
	f("few", false, 10, 5)
	f("as many as may be", false, maxTouched/2, maxTouched/2)
	f("one more", true, maxTouched+1)
	f("one more in all", true, maxTouched/2, maxTouched/2, 1)
	f("few behind too many", true, maxTouched+1, 1)
}

// changed yields changes.
func changed(rows ...rowChange) event.RowReader { return &changeReader{remaining: rows} }

// TestWindow_History: what happens to the history of a system-versioned table touches no
// row of it. A copy would leave these rows to the stream, which has nothing of them.
func TestWindow_History(t *testing.T) {
	table := of("t")
	for range 2 {
		table.Columns = append(table.Columns, column(schema.TypeTimestamp))
	}
	row := func(id, end uint64) []event.Value {
		return []event.Value{{Kind: event.Int, Num: id}, {Kind: event.Timestamp, Num: 1}, {Kind: event.Timestamp, Num: end}}
	}
	const there, past = 2147483647_999999, 5
	w := &Window{}
	for _, r := range []event.Rows{
		{Op: event.Delete, Reader: changed(rowChange{row(1, past), nil})},
		{Op: event.Create, Reader: changed(rowChange{nil, row(2, past)}, rowChange{nil, row(3, there)})},
		{Op: event.Update, Reader: changed(rowChange{row(4, there), row(4, past)}, rowChange{row(5, there), row(6, there)})},
	} {
		r.Table, r.Period = table, &event.Period{1, 2}
		if err := w.Add(&r); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Add(event.Commit{}); err != nil {
		t.Fatal(err)
	}
	if got := slices.Sorted(maps.Keys(w.Touched(table.ID).keys)); !slices.Equal(got, []string{"3", "4", "5", "6"}) {
		t.Errorf("touched are %q", got)
	}
}

// TestWindow_Partial: of a row that is gone the key is enough. One that is there must be in
// the stream whole, but for generated columns: MariaDB leaves them out of every update.
func TestWindow_Partial(t *testing.T) {
	table := of("t")
	generated := column(schema.TypeInt)
	generated.Generated = true
	table.Columns = append(table.Columns, column(schema.TypeInt), generated)
	number := event.Value{Kind: event.Int, Num: 7}
	whole := []event.Value{number, number, {}}
	f := func(what string, vague bool, op event.Op, c rowChange) {
		t.Helper()
		w := &Window{}
		if err := errors.Join(w.Add(&event.Rows{Table: table, Op: op, Partial: true, Reader: changed(c)}), w.Add(event.Commit{})); err != nil {
			t.Fatal(err)
		}
		if touched, err := w.Of(table.ID); errors.Is(err, ErrWindow) != vague || (!vague && touched.Size() != 1) {
			t.Errorf("%s: %v", what, err)
		}
	}
	f("deleted", false, event.Delete, rowChange{[]event.Value{number, {}, {}}, nil})
	f("deleted without its key", true, event.Delete, rowChange{[]event.Value{{}, number, {}}, nil})
	f("a generated column is missing", false, event.Update, rowChange{whole, whole})
	f("another one is missing", true, event.Update, rowChange{whole, []event.Value{number, {}, number}})
	f("another one has its default", true, event.Create, rowChange{nil, []event.Value{number, {Kind: event.Default}, number}})
}
