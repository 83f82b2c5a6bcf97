package snapshot

import (
	"errors"
	"io"
	"testing"

	"cdcd/event"
)

// TestBuffers_Recycled: rows that are recycled leave their memory to later ones, and rows that
// are kept, by a second reader too, stay as they were.
func TestBuffers_Recycled(t *testing.T) {
	const n = 300_000
	r := reading(t, beginning("a").WithView(event.View{}, nil), served{"a": n})
	var kept []*event.Rows
	ids, buffers, batches := map[uint64]bool{}, map[*byte]bool{}, 0
	read := func(rows *event.Rows) {
		row := make([]event.Value, len(rows.Table.Columns))
		for more, err := rows.Next(nil, row); more || err != nil; more, err = rows.Next(nil, row) {
			if err != nil {
				t.Fatal(err)
			}
			ids[row[0].Num] = true
		}
	}
	for item, err := r.Next(t.Context()); !errors.Is(err, io.EOF); item, err = r.Next(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		switch i := item.(type) {
		case event.Commit:
			r.Durable(i.Snapshot)
		case *event.Rows:
			buffers[&i.Reader.(*packetReader).packets[0]] = true
			if batches++; batches%5 == 0 {
				kept = append(kept, i.Again())
			} else {
				read(i)
			}
			i.Reader.(event.Recycler).Recycle()
		}
	}
	for _, rows := range kept {
		read(rows)
	}
	if len(ids) != n || len(buffers) == batches {
		t.Errorf("%d of %d rows, in %d batches with %d buffers", len(ids), n, batches, len(buffers))
	}
}
