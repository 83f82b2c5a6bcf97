package format_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

const (
	until2038 = 2147483647_999999
	until2106 = 4294967295_999999
	longAgo   = 1600000000_000000
)

// lived is a row of a system-versioned table, whose columns are id, a, and when its life
// began and ended; a negative time is not in the image.
func lived(id, a, start, end int64) []event.Value {
	row := []event.Value{{Kind: event.Int, Num: uint64(id)}, {Kind: event.Int, Num: uint64(a)}}
	for _, t := range []int64{start, end} {
		v := event.Value{Kind: event.Timestamp, Num: uint64(t)}
		if t < 0 {
			v = event.Value{}
		}
		row = append(row, v)
	}
	return row
}

// versionedTable has the columns of lived; where they are declared the end is in the key.
func versionedTable(declared bool) *schema.Table {
	t := one(schema.Column{Type: schema.TypeInt, Nullable: true, Length: -1, Scale: -1})
	for _, name := range []string{"row_start", "row_end"} {
		t.Columns = append(t.Columns, schema.Column{
			Name: name, Type: schema.TypeTimestamp, TypeText: "TIMESTAMP", Length: -1, Scale: 6, Generated: true, Implicit: !declared,
		})
	}
	if declared {
		t.Key = []int{0, 3}
	}
	return t
}

// encodeLives prints the changes of one rows event and returns each record as its key, op,
// before and after.
func encodeLives(t *testing.T, config format.Config, table *schema.Table, op event.Op, changes ...rowChange) []string {
	t.Helper()
	config.Connector = "mariadb"
	plan := planOf(t, config, table)
	var b format.Batch
	n, err := plan.Append(&b, &event.Rows{
		Table: table, Op: op, Meta: benchMeta(), Period: &event.Period{2, 3}, Reader: &sliceReader{changes: changes},
	})
	if err != nil {
		return []string{err.Error()}
	}
	if n != len(changes) {
		t.Errorf("%d rows were counted, not %d", n, len(changes))
	}
	var out []string
	for i, r := range b.Records {
		value := string(b.Value(i))
		if value == "" {
			out = append(out, fmt.Sprintf("%d %s tombstone", r.Row, b.Key(i)))
			continue
		}
		images, rest, _ := strings.Cut(value, `,"source"`)
		_, rest, _ = strings.Cut(rest, `"op":"`)
		out = append(out, fmt.Sprintf("%d %s %s %s", r.Row, b.Key(i), rest[:1], images[1:]))
	}
	return out
}

// TestVersioned: rows of the history give no records, and one whose life ends is deleted.
func TestVersioned(t *testing.T) {
	config := plainConfig()
	f := func(what string, op event.Op, changes []rowChange, want ...string) {
		t.Helper()
		if got := encodeLives(t, config, versionedTable(false), op, changes...); !slices.Equal(got, want) {
			t.Errorf("%s:\n got %q\nwant %q", what, got, want)
		}
	}
	f("created, and written into the history", event.Create, []rowChange{
		{nil, lived(1, 10, longAgo, until2038)}, {nil, lived(1, 9, longAgo, longAgo+1)}, {nil, lived(2, 20, longAgo, until2106)},
	}, `0 {"id":1} c "before":null,"after":{"id":1,"c":10}`, `2 {"id":2} c "before":null,"after":{"id":2,"c":20}`)
	f("changed, ended, changed in the history, and brought back", event.Update, []rowChange{
		{lived(1, 10, longAgo, until2038), lived(1, 11, longAgo+1, until2038)},
		{lived(2, 20, longAgo, until2106), lived(2, 20, longAgo, longAgo+1)},
		{lived(3, 30, longAgo, longAgo+1), lived(3, 31, longAgo, longAgo+1)},
		{lived(4, 40, longAgo, longAgo+1), lived(4, 40, longAgo, until2038)},
	}, `0 {"id":1} u "before":{"id":1,"c":10},"after":{"id":1,"c":11}`,
		`1 {"id":2} d "before":{"id":2,"c":20},"after":null`, `1 {"id":2} tombstone`,
		`3 {"id":4} c "before":null,"after":{"id":4,"c":40}`)
	f("the key changed", event.Update, []rowChange{{lived(1, 10, longAgo, until2038), lived(2, 10, longAgo+1, until2038)}},
		`0 {"id":1} d "before":{"id":1,"c":10},"after":null`, `0 {"id":1} tombstone`, `0 {"id":2} c "before":null,"after":{"id":2,"c":10}`)
	f("deleted, and deleted from the history", event.Delete, []rowChange{
		{lived(1, 10, longAgo, longAgo+1), nil}, {lived(1, 11, -1, until2038), nil}, {lived(1, 12, -1, longAgo), nil},
	}, `1 {"id":1} d "before":{"id":1,"c":11},"after":null`, `1 {"id":1} tombstone`)
	minimal := lived(1, 0, -1, until2038)
	minimal[1] = event.Value{}
	f("ended, of which the image before lacks columns", event.Update, []rowChange{{minimal, lived(1, 10, longAgo, longAgo+1)}},
		`0 {"id":1} d "before":{"id":1,"c":10},"after":null`, `0 {"id":1} tombstone`)
	f("without an end", event.Delete, []rowChange{{lived(1, 10, -1, -1), nil}},
		"encode d.t: the row image of a system-versioned table lacks the row end column; set binlog_row_image=FULL for all sessions")

	config.Skip = []event.Op{event.Delete}
	f("deletes are left out", event.Update, []rowChange{
		{lived(1, 10, longAgo, until2038), lived(1, 10, longAgo, longAgo+1)}, {lived(1, 10, longAgo, until2038), lived(1, 11, longAgo+1, until2038)},
	}, `1 {"id":1} u "before":{"id":1,"c":10},"after":{"id":1,"c":11}`)
	config.Skip, config.SkipUnchanged = []event.Op{event.Update}, true
	f("updates are left out", event.Update, []rowChange{{lived(1, 10, longAgo, until2038), lived(1, 10, longAgo, longAgo+1)}},
		`0 {"id":1} d "before":{"id":1,"c":10},"after":null`, `0 {"id":1} tombstone`)
	config.Skip = nil
	f("only the start is another", event.Update, []rowChange{{lived(1, 10, longAgo, until2038), lived(1, 10, longAgo+1, until2038)}})
}

// TestVersioned_Declared: columns that the user declared are in the records, and the end
// in the key, as SHOW CREATE TABLE has it.
func TestVersioned_Declared(t *testing.T) {
	got := encodeLives(t, plainConfig(), versionedTable(true), event.Update,
		rowChange{lived(1, 10, longAgo, until2038), lived(1, 11, longAgo+1, until2038)},
		rowChange{lived(1, 11, longAgo+1, until2038), lived(1, 11, longAgo+1, longAgo+2)})
	row := func(a, start string) string {
		return `{"id":1,"c":` + a + `,"row_start":"2020-09-13T12:26:40` + start + `Z","row_end":"2038-01-19T03:14:07.999999Z"}`
	}
	key := `{"id":1,"row_end":"2038-01-19T03:14:07.999999Z"}`
	want := []string{
		`0 ` + key + ` u "before":` + row("10", ".000000") + `,"after":` + row("11", ".000001"),
		`1 ` + key + ` d "before":` + row("11", ".000001") + `,"after":null`, `1 ` + key + ` tombstone`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("\n got %q\nwant %q", got, want)
	}
}
