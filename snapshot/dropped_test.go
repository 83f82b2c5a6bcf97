package snapshot

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"cdcd/event"
	"cdcd/schema"
)

// The last column of a test row selects what encodeByFate does with a change.
const (
	fateWritten = iota
	fateDropped
	fateRerouted
	fateDamaged
	fateFailed
	fateFiltered // the snapshot row is dropped too
	fateArchived // the change is dropped, and the snapshot row has another topic
)

func fateRow(id, recordKey, fate uint64) []event.Value {
	return []event.Value{{Kind: event.Int, Num: id}, {Kind: event.Int, Num: recordKey}, {Kind: event.Int, Num: fate}}
}

func encodeByFate(r *event.Rows) ([]Record, error) {
	before, row := make([]event.Value, 3), make([]event.Value, 3)
	if _, err := r.Next(before, row); err != nil {
		return nil, err
	}
	if r.Op == event.Delete {
		row = before
	}
	record := Record{Topic: "rows", Key: fmt.Sprint(row[1].Num), Removes: r.Op == event.Delete}
	switch fate := row[2].Num; {
	case fate == fateFiltered, row[2].Kind == event.Absent:
		return nil, nil
	case r.Op == event.Read && fate == fateArchived:
		record.Topic = "archive"
	case r.Op == event.Read:
	case fate == fateDropped, fate == fateArchived:
		return nil, nil
	case fate == fateRerouted:
		record.Topic = "other"
	case fate == fateDamaged:
		return nil, event.ErrDamaged
	case fate == fateFailed:
		return nil, errors.New("failed")
	}
	return []Record{record}, nil
}

func fateTable() *schema.Table {
	table := of("t")
	table.Columns = append(table.Columns, column(schema.TypeInt), column(schema.TypeInt))
	return table
}

func TestWindow_DroppedChanges(t *testing.T) {
	table, output, initialViews := fateTable(), Output{Encode: encodeByFate, KeyColumns: []int{1}}, 0
	newEvent := func(op event.Op, changes ...rowChange) *event.Rows {
		return &event.Rows{Table: table, Op: op, Reader: changed(changes...)}
	}
	change := func(id, key, fate uint64) rowChange { return rowChange{fateRow(1, 1, 0), fateRow(id, key, fate)} }
	update := func(fate uint64) *event.Rows { return newEvent(event.Update, change(1, 1, fate)) }
	insert := func(fate uint64) *event.Rows { return newEvent(event.Create, rowChange{after: fateRow(1, 1, fate)}) }
	remove := func(id, fate uint64) *event.Rows {
		return newEvent(event.Delete, rowChange{before: fateRow(id, 1, fate)})
	}
	partial := func(r *event.Rows) *event.Rows {
		r.Partial, r.Reader.(*changeReader).remaining[0].after[1] = true, event.Value{}
		return r
	}
	// want describes row 1 in a blocking or initial view and in a chunk, and the moved rows.
	f := func(name, want string, events ...*event.Rows) {
		t.Helper()
		var got []string
		for _, publishesMoves := range []bool{false, true} {
			outputs := Outputs{output}
			if !publishesMoves {
				outputs[0].InitialViews = initialViews
			}
			w := &Window{PublishesMoves: publishesMoves, Outputs: func(*schema.Table) (*Outputs, error) { return &outputs, nil }}
			for _, r := range events {
				if err := errors.Join(w.Add(event.Begin{}), w.Add(r), w.Add(event.Commit{})); err != nil {
					t.Fatal(name, err)
				}
			}
			switch keys, err := w.Of(table.ID); {
			case err != nil:
				got = append(got, "retry")
			case len(keys.moved) > 0 && keys.omits("1"):
				got = append(got, "replace")
			case keys.omits("1"):
				got = append(got, "omit")
			default:
				got = append(got, "publish")
			}
		}
		var moves MovedRows
		for _, r := range events {
			if err := moves.Add(r, output); err != nil {
				t.Fatal(name, err)
			}
		}
		if moves.Overflowed() {
			got = append(got, "restart")
		} else if r := moves.Rows(); r != nil {
			for _, c := range r.Reader.(*changeReader).remaining {
				got = append(got, fmt.Sprint(c.after[0].Num, "/", c.after[1].Num))
			}
		}
		if fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, want %s", name, got, want)
		}
	}
	f("written", "[omit omit]", update(fateWritten))
	f("dropped", "[publish publish]", update(fateDropped))
	f("rerouted", "[publish publish]", update(fateRerouted))
	f("written, then dropped", "[omit omit]", update(fateWritten), update(fateDropped))
	f("dropped, then written", "[omit omit]", update(fateDropped), update(fateWritten))
	f("dropped insert", "[publish publish]", insert(fateDropped))
	f("dropped delete", "[omit omit]", remove(1, fateDropped))
	f("dropped delete and insert", "[publish publish]", remove(1, fateDropped), insert(fateDropped))
	f("written delete, dropped insert", "[omit omit]", remove(1, fateWritten), insert(fateDropped))
	f("written key change", "[omit omit]", newEvent(event.Update, change(2, 2, fateWritten)))
	f("dropped change of the table key", "[replace omit 2/1]", newEvent(event.Update, change(2, 1, fateDropped)))
	f("dropped change of the record key", "[replace omit 1/2]", newEvent(event.Update, change(1, 2, fateDropped)))
	f("moved, then deleted", "[omit omit]", newEvent(event.Update, change(2, 1, fateDropped)), remove(2, fateDropped))
	f("moved, then written", "[omit omit]", newEvent(event.Update, change(1, 2, fateDropped)), update(fateWritten))
	f("dropped partial update", "[publish publish]", partial(update(fateDropped)))
	f("written partial update", "[retry retry]", partial(update(fateWritten)))
	f("dropped partial key change", "[retry retry restart]", partial(newEvent(event.Update, change(2, 1, fateDropped))))
	f("skipped event", "[publish publish]", newEvent(event.Update, change(1, 1, fateWritten), change(1, 1, fateDamaged)))
	f("encoding error", "[retry retry restart]", newEvent(event.Update, change(2, 1, fateFailed)))
	// Another row may take the record key, and the view's image must not replace its record.
	f("filtered change of the record key", "[omit omit]", newEvent(event.Update, change(1, 2, fateFiltered)))
	f("moved, then filtered", "[omit omit]", newEvent(event.Update, change(1, 2, fateDropped), rowChange{fateRow(1, 2, 0), fateRow(1, 3, fateFiltered)}))
	f("dropped delete and insert of another record key", "[omit omit]", remove(1, fateDropped), newEvent(event.Create, rowChange{after: fateRow(1, 2, fateDropped)}))
	partialKey := newEvent(event.Update, change(1, 2, fateDropped))
	partialKey.Partial, partialKey.Reader.(*changeReader).remaining[0].after[2] = true, event.Value{}
	f("dropped partial change of the record key", "[retry retry]", partialKey)
	output.Routes = true
	f("filtered, with the same record key", "[omit omit]", update(fateFiltered))
	f("dropped change of the topic", "[replace omit 1/1]", update(fateArchived))
	f("dropped end of the filter", "[replace omit 1/1]", newEvent(event.Update, rowChange{fateRow(1, 1, fateFiltered), fateRow(1, 1, fateDropped)}))
	f("rerouted, with a router", "[publish publish]", update(fateRerouted))
	output.KeyColumns = nil
	partialBefore := update(fateRerouted)
	partialBefore.Partial, partialBefore.Reader.(*changeReader).remaining[0].before[1] = true, event.Value{}
	f("rerouted, with a partial before image", "[publish publish]", partialBefore)
	output.Routes, output.KeyColumns = false, []int{1}
	initialViews = 1
	takeKey := func() *event.Rows {
		return newEvent(event.Update, rowChange{fateRow(2, 2, 0), fateRow(2, 1, fateDropped)})
	}
	f("move to a deleted record key", "[retry omit 2/1]", remove(1, fateWritten), takeKey())
	f("table key, one view", "[publish omit 2/1]", newEvent(event.Update, change(2, 1, fateDropped)))
	f("move to a deleted key", "[retry omit 2/1]", remove(2, fateWritten), newEvent(event.Update, change(2, 1, fateDropped)))
	f("insert after a move", "[retry omit 2/1]", newEvent(event.Update, change(2, 1, fateDropped)), insert(fateWritten))
	initialViews = 2
	f("move to a freed record key, two views", "[retry omit 1/3 2/1]", newEvent(event.Update, change(1, 3, fateDropped)), takeKey())
	f("table key, two views", "[retry omit 2/1]", newEvent(event.Update, change(2, 1, fateDropped)))
	f("record key, two views", "[publish omit 1/2]", newEvent(event.Update, change(1, 2, fateDropped)))
}

func TestReplay_DroppedPartialKeyChange(t *testing.T) {
	filter := ChangeFilter{Parts: []event.Part{{To: []string{"10"}, View: 0}, {View: 1}}, Views: []bool{false, true}}
	after := fateRow(5, 1, fateDropped)
	after[1] = event.Value{}
	r := &event.Rows{Table: fateTable(), Op: event.Update, Partial: true, Reader: changed(rowChange{fateRow(20, 1, 0), after})}
	if _, err := filter.Replay(r, Output{Encode: encodeByFate}); !errors.Is(err, errPartial) {
		t.Errorf("got %v", err)
	}
}

func TestMovedRows_EncodesOnlyKeyChanges(t *testing.T) {
	o := Output{KeyColumns: []int{1}, Encode: func(*event.Rows) ([]Record, error) { return nil, errors.New("encoded") }}
	var moves MovedRows
	err := moves.Add(&event.Rows{Table: fateTable(), Op: event.Update, Reader: changed(rowChange{fateRow(1, 1, 0), fateRow(1, 1, 1)})}, o)
	if err := errors.Join(err, moves.lost); err != nil {
		t.Error(err)
	}
}

// Keys up to 10 were read before the update, and the others after it.
func TestRestFor_DroppedInsert(t *testing.T) {
	filter := ChangeFilter{Parts: []event.Part{{To: []string{"10"}, View: 0}, {View: 1}}, Views: []bool{false, true}}
	for fate, want := range map[uint64][]event.Op{fateWritten: {event.Create}, fateDropped: {event.Create, event.Read}} {
		r := &event.Rows{Table: fateTable(), Op: event.Update, Reader: changed(rowChange{fateRow(20, 1, 0), fateRow(5, 1, fate)})}
		rest, err := filter.RestFor(t.Context(), nil, r, Output{Encode: encodeByFate})
		var got []event.Op
		for _, r := range rest {
			got = append(got, r.Op)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
}
