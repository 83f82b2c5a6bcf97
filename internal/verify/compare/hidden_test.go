package compare

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/verify/topic"
)

const (
	secret       = "confidential"
	excludeName  = "column.exclude.list=d.t.name;"
	maskName     = "column.mask.with.3.chars=d.t.name;"
	hashName     = "column.mask.hash.SHA-256.with.salt.x=d.t.name;"
	truncateName = "column.truncate.to.3.chars=d.t.name;"
)

// edit returns a fixture with other properties, and with the tables and schemas of f.
func (f *fixture) edit(properties string) *fixture {
	next := newFixture(f.TB, properties)
	next.tracker, next.history, next.schemas = f.tracker, f.history, f.schemas
	return next
}

// clearedName is an update that sets the column name to NULL.
type clearedName struct{ event.RowReader }

func (r clearedName) Again() event.RowReader { return clearedName{r.RowReader.Again()} }

func (r clearedName) Next(before, after []event.Value) (bool, error) {
	more, err := r.RowReader.Next(before, after)
	after[1] = event.Value{Kind: event.Null}
	return more, err
}

func (f *fixture) clearName(old string) *topic.Record {
	r := f.row("t", event.Update, 1, old, 2)
	r.Reader = clearedName{r.Reader}
	// A contract omits an update that changes only a masked column.
	return append(f.writeRows(r), f.write("t", event.Create, 1, nil, 2)...)[0]
}

// isReplaced reports whether a repair would replace the record of a row with the given name.
func (f *fixture) isReplaced(c *Comparer, r *topic.Record, name any) bool {
	f.Helper()
	row, readings := f.expect(c, 1, name, 2)
	result, err := c.Compare(f.Context(), readings, r)
	f.check(err)
	if strings.Contains(fmt.Sprint(result), secret) {
		f.Errorf("the result reveals the value: %+v", result)
	}
	d := f.digest(c, r)
	return d.Kind != Deleted && d.Value != row.Value && result.Outcome != Equal
}

func TestHidden_OnlyOldRecordsAreReplaced(t *testing.T) {
	const (
		rewrite = deleteMode + "rewrite;u:add.fields=before.name;"
		headers = deleteMode + "rewrite;u:add.headers=before.name;"
		flatten = "l:type=Flatten$Value;l:delimiter=_;"
	)
	cases := [][2]string{
		{flatten, "m:type=MaskField$Value;m:fields=before_name,after_name"},
		{flatten, "m:type=ReplaceField$Value;m:exclude=before_name,after_name"},
		{rewrite, "m:type=MaskField$Value;m:fields=name,__before_name;m:replacement=x"},
		{headers, "m:type=ReplaceField$Value;m:include=id,qty,__deleted;h:type=DropHeaders;h:headers=__before_name"},
	}
	for _, base := range []string{"", withSchemas, avro, protobuf, cloudEvents, javaString, flatten} {
		cases = append(cases, [2]string{base, excludeName}, [2]string{base, maskName}, [2]string{base, hashName}, [2]string{base, truncateName})
	}
	for _, base := range []string{rewrite, headers, headers + "header.converter=org.apache.kafka.connect.json.JsonConverter;", entity + "};"} {
		cases = append(cases, [2]string{base, maskName}, [2]string{base, hashName}, [2]string{base, truncateName})
	}
	for _, c := range cases {
		old := newFixture(t, c[0], orders)
		write := func(f *fixture) []*topic.Record {
			return []*topic.Record{f.write("t", event.Create, 1, secret, 2)[0], f.clearName(secret), f.write("t", event.Delete, 1, secret, 2)[0]}
		}
		records := write(old)
		f := old.edit(c[0] + c[1])
		comparer := f.comparer()
		for i, r := range append(records, write(f)...) {
			if got := f.isReplaced(comparer, r, []any{secret, nil, nil}[i%3]); got != (i < 3) {
				t.Errorf("%s: record %d: replaced is %v: %q", c, i, got, r.Value)
			}
		}
	}
}

func TestHidden_FormerName(t *testing.T) {
	for _, rule := range []string{excludeName, maskName, hashName, truncateName} {
		old := newFixture(t, "", strings.Replace(orders, "name", "first", 1))
		records := []*topic.Record{old.write("t", event.Create, 1, secret, 2)[0], old.clearName(secret), old.write("t", event.Delete, 1, secret, 2)[0]}
		old.alter("RENAME COLUMN `first` TO `second`;CHANGE `second` name VARCHAR(50)")
		if old.digest(old.comparer(), records[2]).Kind != Deleted {
			t.Error("a delete is replaced after a mere rename")
		}
		f := old.edit(rule)
		for _, r := range records {
			f.wantHidden(r)
		}
	}
}

func (f *fixture) wantHidden(r *topic.Record) {
	f.Helper()
	c := f.comparer()
	c.SetEditTime(time.UnixMilli(1))
	if got, err := c.FindHidden(f.Context(), r); err != nil || got.Outcome == Equal || !f.isReplaced(c, r, nil) {
		f.Errorf("%s: got %+v, %v", r.Value, got, err)
	}
}

func TestHidden_DoubtfulOnlyBeforeEdit(t *testing.T) {
	for name, c := range map[string][3]string{
		"looks like a hash": {"", hashName, strings.Repeat("1", 40)},
		"other salt":        {strings.Replace(hashName, "salt.x", "salt.y", 1), hashName, secret},
		"renamed header":    {unwrap + "u:add.headers=before.name:was", unwrap + truncateName, secret},
		"removed before":    {"", "r:type=ReplaceField$Value;r:exclude=before", secret},
	} {
		old := newFixture(t, c[0], orders)
		r, f := old.clearName(c[2]), old.edit(c[1])
		comparer := f.comparer()
		comparer.SetEditTime(time.UnixMilli(2))
		for _, r.Timestamp = range []int64{1, 3} {
			if got := f.isReplaced(comparer, r, nil); got != (r.Timestamp == 1) {
				t.Errorf("%s: at time %d, replaced is %v", name, r.Timestamp, got)
			}
		}
	}
}

func TestHidden_KeyColumn(t *testing.T) {
	f := newFixture(t, "column.exclude.list=d.t.id", orders)
	c := f.comparer()
	if key := c.RecordKey(t.Context(), f.clearName("a")); key != "id="+redacted || c.HiddenKeyColumn() != "id" {
		t.Errorf("got key %s and column %q", key, c.HiddenKeyColumn())
	}
}

func TestHidden_KeyColumnOfTransform(t *testing.T) {
	const mask = "m:type=MaskField$Value;m:fields=id"
	for chain, want := range map[string]string{mask: "id", "k:type=ValueToKey;k:fields=id;" + mask: "id", "m:type=ReplaceField$Value;m:exclude=id": ""} {
		if got := newFixture(t, unwrap+chain, orders).comparer().HiddenKeyColumn(); got != want {
			t.Errorf("%s: got %q, want %q", chain, got, want)
		}
	}
}

func TestHidden_NothingWithoutEdit(t *testing.T) {
	for _, c := range []struct {
		properties, column string
		value              any
		alter              string
	}{
		{truncateName, "name TEXT", "ab😀é", ""},
		{entity + "};" + truncateName, "name ENUM('aaaaa','bbbbbb')", event.Value{Kind: event.Enum, Num: 2}, ""},
		{deleteMode + "rewrite;c:type=Cast$Value;c:spec=name:string;" + truncateName, "name BLOB", event.Value{Kind: event.Binary, Bytes: []byte(secret)}, ""},
		{hashName, "name VARCHAR(20)", secret, "MODIFY name VARCHAR(40)"},
		{excludeName, "note TEXT", "a", "DROP note, ADD name TEXT"},
	} {
		f := newFixture(t, c.properties, "CREATE TABLE t (id INT PRIMARY KEY, "+c.column+")")
		r := f.write("t", event.Delete, 1, c.value)[0]
		f.alter(c.alter)
		if got := f.digest(f.comparer(), r).Kind; got != Deleted {
			t.Errorf("%s: %s is of kind %d", c.column, r.Value, got)
		}
	}
}

func TestHidden_HeaderOfSharedTombstone(t *testing.T) {
	old := newFixture(t, mergeTopics, orders, "CREATE TABLE u LIKE t")
	tombstone := old.write("t", event.Delete, 1, secret, 2)[1]
	tombstone.Headers = append(tombstone.Headers, topic.Header{Key: "__before_name", Value: []byte(secret)})
	f := old.edit(mergeTopics + excludeName)
	if got := f.digest(f.comparer(), tombstone); got != (Digest{Kind: Foreign}) {
		t.Errorf("got %v, which replaces the delete", got)
	}
}

func TestHidden_SharedKeys(t *testing.T) {
	old := newFixture(t, mergeTopics, orders, "CREATE TABLE u LIKE t")
	records := append(old.write("t", event.Delete, 1, secret, 2), old.write("u", event.Create, 1, "a", 2)...)
	f := old.edit(mergeTopics + excludeName)
	c := f.comparer()
	want := f.digest(c, records[0])
	for i, kind := range []Kind{Revealing, Foreign, Foreign} {
		want.Kind = kind
		if got := f.digest(c, records[i]); got != want {
			t.Errorf("record %d: got %v, want %v", i, got, want)
		}
	}
}
