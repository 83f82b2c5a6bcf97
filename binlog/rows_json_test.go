package binlog

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"cdcd/binlog/internal/column"
	"cdcd/event"
	"cdcd/schema"
)

// A partial update of a table with two JSON columns, of which the images hold
// one or none: there is a bit for both.
func TestRows_PartialJSON(t *testing.T) {
	m := &schema.TableMap{Columns: []schema.WireColumn{
		{Type: schema.WireJSON, Meta: 4, Nullable: true}, {Type: schema.WireLong}, {Type: schema.WireJSON, Meta: 4, Nullable: true},
	}}
	p, err := compileRows(m, tableLike(m))
	if err != nil {
		t.Fatal(err)
	}
	sized := func(b []byte) []byte { return join(le(4, uint64(len(b))), b) }
	diff := sized([]byte("\x00\x03$.a\x03\x05\x02\x00")) // replaces $.a by 2
	// The binary JSON of full, below.
	const object = "\x00\x03\x00\x29\x00\x19\x00\x01\x00\x1a\x00\x01\x00\x1b\x00\x02\x00\x05\x01\x00\x02\x1d\x00\x0c\x27\x00" +
		"abab\x02\x00\x0a\x00\x05\x0a\x00\x05\x14\x00\x01x"
	doc, id := sized([]byte(object)), le(4, 7)
	event := func(before, after byte, parts ...[]byte) []byte {
		return rowsEventV2(3, append([]byte{before, after}, join(parts...)...)...)
	}
	f := func(body []byte, want string) {
		t.Helper()
		got, err := readAll(t, p, typePartialUpdateRows, body)
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q, want %q (%v)", got, want, err)
		}
	}
	full, patched := `{"a":1,"b":[10,20],"ab":"x"}`, `{"a":2,"b":[10,20],"ab":"x"}`
	f(event(6, 4, []byte{0}, id, doc, []byte{1, 2, 0}, diff), "absent 7 "+full+" ->absent 7 "+patched+" ")
	f(event(6, 4, []byte{0}, id, doc, []byte{0, 0}, doc), "absent 7 "+full+" ->absent 7 "+full+" ")
	f(event(6, 4, []byte{2}, id, []byte{1, 0, 1}), "absent 7 null ->absent 7 null ")
	f(event(2, 4, []byte{0}, id, []byte{1, 2, 0}, diff), "absent 7 absent ->absent 7 absent ")
	f(event(7, 5, []byte{0}, doc, id, doc, []byte{1, 2, 0}, doc, diff), full+" 7 "+full+" ->"+full+" 7 "+patched+" ")

	g := func(body []byte, want error) {
		t.Helper()
		if _, err := readAll(t, p, typePartialUpdateRows, body); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
	_, err = readAll(t, p, typePartialUpdateRows, event(6, 4, []byte{2}, id, []byte{1, 2, 0}, diff))
	if err == nil || !strings.Contains(err.Error(), "the binary JSON is malformed") {
		t.Errorf("diff of NULL: %v", err)
	}
	g(event(6, 4, []byte{0}, id, doc, []byte{2, 2, 0}, diff), errValueOptions)
	g(event(6, 4, []byte{0}, id, doc), column.ErrRowShort)
}

// recordedJSON returns the binary documents of the recorded files.
func recordedJSON(t testing.TB) [][]byte {
	t.Helper()
	var docs [][]byte
	recordedCase(t, "types").rowsOf(t, func(m *schema.TableMap, e recordedEvent) {
		if m.ID.Name != "t_json" {
			return
		}
		p, err := compileRows(m, tableLike(m))
		if err != nil {
			t.Fatal(err)
		}
		for i := range p.columns[1:] {
			p.columns[1+i].KeepBinary()
		}
		row := make([]event.Value, len(m.Columns))
		for rd := e.reader(t, p); ; {
			ok, err := rd.Next(row, row)
			if err != nil {
				t.Fatal(err)
			}
			if !ok {
				return
			}
			docs = append(docs, row[1].Bytes, row[2].Bytes)
		}
	})
	return docs
}

func TestJSON_NoAllocations(t *testing.T) {
	docs := recordedJSON(t)
	var c column.Cursor
	pool := sync.Pool{New: func() any { return new(column.Workspace) }}
	if n := testing.AllocsPerRun(10, func() {
		for _, d := range docs {
			c.Borrow(&pool)
			if err := c.PrintJSON(&event.Value{}, &event.Value{Kind: event.JSON, Bytes: d}, false); err != nil {
				t.Fatal(err)
			}
		}
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

// TestFork checks that a fork starts at the next row, and that reading it allocates nothing.
func TestFork(t *testing.T) {
	forked := 0
	recordedCase(t, "types").rowsOf(t, func(m *schema.TableMap, e recordedEvent) {
		if m.ID.Name != "t_json" {
			return
		}
		p, err := compileRows(m, tableLike(m))
		if err != nil {
			t.Fatal(err)
		}
		workspace := new(column.Workspace)
		p.scratch.New = func() any { return workspace } // the race detector makes a pool drop items
		row, reader := make([]event.Value, len(m.Columns)), e.reader(t, p)
		count := func(r event.RowReader) (n int) {
			for ; ; n++ {
				if ok, _ := r.Next(row, row); !ok {
					return n
				}
			}
		}
		var fork event.RowReader
		for want := count(reader.Again()); want >= 0; want-- {
			if n := testing.AllocsPerRun(5, func() {
				fork = reader.(event.ExactReader).Fork(fork)
				fork.(event.ExactReader).UseExactValues()
				if got := count(fork); got != want {
					t.Fatalf("got %d rows, want %d", got, want)
				}
			}); n > 0 {
				t.Errorf("%v allocations", n)
			}
			_, _ = reader.Next(row, row)
			forked += want
		}
	})
	if forked == 0 {
		t.Error("no rows")
	}
}
