package compare

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/verify/topic"
)

// wantOldRow compares the old row of a record with want, in which "-" is an absent value.
func (f *fixture) wantOldRow(name string, c *Comparer, r *topic.Record, want string) {
	f.Helper()
	var got []string
	for _, v := range c.OldRow(f.Context(), r) {
		switch v.Kind {
		case event.Absent:
			got = append(got, "-")
		case event.Null:
			got = append(got, "NULL")
		case event.String, event.Binary:
			got = append(got, string(v.Bytes))
		default:
			got = append(got, fmt.Sprint(v.Int64()))
		}
	}
	if text := strings.Join(got, " "); text != want {
		f.Errorf("%s: got %.80q, want %q", name, text, want)
	}
}

func TestOldRow_OmitsHiddenAndChangedFields(t *testing.T) {
	const rewrite = deleteMode + "rewrite;"
	for _, c := range []struct{ before, after, want string }{
		{"", "", "1 confidential 2"},
		{avro, "", "1 confidential 2"},
		{cloudEvents, "", "1 confidential 2"},
		{rewrite, "", "1 confidential 2"},
		{entity + "};", "", "1 confidential -"},
		{"", excludeName, "1 - 2"},
		{protobuf, maskName, "1 - 2"},
		{withSchemas, hashName, "1 - 2"},
		{"l:type=Flatten$Value;l:delimiter=_;", truncateName, "1 - 2"},
		{entity + "};", hashName, "1 - -"},
		{rewrite, "m:type=MaskField$Value;m:fields=name", "1 - 2"},
		{rewrite, "m:type=ReplaceField$Value;m:exclude=name", "1 - 2"},
		{rewrite, "c:type=Cast$Value;c:spec=qty:int64", "1 confidential -"},
		{javaString, excludeName, ""},
	} {
		old := newFixture(t, c.before, orders)
		r := old.write("t", event.Create, 1, secret, 2)[0]
		f := old.edit(c.before + c.after)
		comparer := f.comparer()
		comparer.SetEditTime(time.UnixMilli(1))
		f.wantOldRow(c.before+c.after, comparer, r, c.want)
		f.wantOldRow("a delete with "+c.before+c.after, comparer, old.write("t", event.Delete, 1, secret, 2)[0], "")
	}
}

func TestOldRow_FormerNameOfHiddenColumn(t *testing.T) {
	for _, c := range []struct {
		alter  string
		marked bool
		want   string
	}{
		{"RENAME COLUMN note TO name", false, "1 - 2"},
		{"RENAME COLUMN note TO name;ADD note TEXT", false, "1 - 2 -"},
		{"RENAME COLUMN note TO name, ADD note TEXT", false, "1 - 2 -"},
		{"CHANGE note name TEXT AFTER qty, ADD note TEXT AFTER id", true, ""}, // the history shows only a new column
	} {
		old := newFixture(t, "", "CREATE TABLE t (id INT PRIMARY KEY, note TEXT, qty INT)")
		r := old.write("t", event.Create, 1, secret, 2)[0]
		old.alter(c.alter)
		f := old.edit(excludeName)
		comparer := f.comparer()
		if c.marked {
			comparer.SetEditTime(time.UnixMilli(1))
		}
		f.wantOldRow(c.alter, comparer, r, c.want)
	}
}

func TestOldRow_OmitsOtherEncodings(t *testing.T) {
	price, instant := event.Value{Kind: event.Decimal, Num: 1990}, event.Value{Kind: event.Timestamp, Num: 1_120_000}
	for _, c := range []struct {
		properties, column string
		value              any
		alter, want        string
	}{
		{"", "DECIMAL(9,2)", price, "", "1 1990"},
		{"", "DECIMAL(9,2)", price, "MODIFY c DECIMAL(9,3)", "1 -"},
		{withSchemas, "DECIMAL(9,2)", price, "MODIFY c DECIMAL(9,3)", "1 19900"}, // the record contains its scale
		{"decimal.handling.mode=string", "DECIMAL(9,2)", price, "MODIFY c DECIMAL(9,3)", "1 -"},
		{"", "TIMESTAMP(3)", instant, "", "1 1120000"},
		{"", "INT", 5, "MODIFY c BIGINT", "1 5"},
		{"", "INT", 5, "MODIFY c DATE", "1 -"},
		{"", "INT", nil, "MODIFY c INT NOT NULL", "1 -"},
		{"", "INT", 5, "ADD d TEXT, ADD e TEXT NOT NULL", "1 5 NULL -"},
		{"", "TEXT", "abcd", "MODIFY c BLOB", "1 -"},
		{"", "TEXT", strings.Repeat("x", maxOldRowBytes+1), "", "1 -"},
		{"", "JSON", "__debezium_unavailable_value", "", "1 -"},
		{"", "JSON", "{", "", "1 -"},
		{"", "ENUM('a','b')", event.Value{Kind: event.Enum, Num: 2}, "MODIFY c ENUM('b','a')", "1 1"},
	} {
		f := newFixture(t, c.properties, "CREATE TABLE t (id INT PRIMARY KEY, c "+c.column+")")
		r := f.write("t", event.Read, 1, c.value)[0]
		f.alter(c.alter)
		f.wantOldRow(c.properties+" "+c.column+" "+c.alter, f.comparer(), r, c.want)
	}
}
