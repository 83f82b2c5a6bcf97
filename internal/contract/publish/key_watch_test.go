package publish

import (
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

const (
	unwrap    = "transforms.u.type=ExtractNewRecordState transforms.k.type=ValueToKey "
	fromValue = unwrap + "transforms=u,k transforms.k.fields="
	renamed   = unwrap + "transforms=u,r,k transforms.r.type=ReplaceField$Value transforms.k.fields=name transforms.r.renames="
	converted = unwrap + "transforms=u,k,c transforms.c.type=Cast$Key transforms.c.spec=id:string,code:string,tenant:string transforms.k.fields="
	outbox    = "transforms=o transforms.o.type=EventRouter transforms.o.table.field.event.key=code transforms.o.table.field.event.payload=v transforms.o.route.by.field=kind"
)

// newTestWatch returns a KeyWatch, the table d.t, and the log.
func newTestWatch(t *testing.T, options string) (*KeyWatch, *schema.Table, *observer.ObservedLogs) {
	t.Helper()
	tracker := schema.New()
	const create = "CREATE TABLE t (id INT PRIMARY KEY, code INT NOT NULL DEFAULT 1 UNIQUE, tenant INT DEFAULT 1, v INT, kind VARCHAR(9), KEY (tenant)) CHARSET utf8mb4"
	if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: create}); err != nil {
		t.Fatal(err)
	}
	cfg := parseOptions(t, options)
	encoder, err := format.NewEncoder(cfg.Format)
	if err != nil {
		t.Fatal(err)
	}
	core, logs := observer.New(zap.WarnLevel)
	return NewKeyWatch(cfg, encoder, zap.New(core), nil), tracker.Table(schema.ID{Database: "d", Name: "t"}), logs
}

func TestCustomKey_ContainsTableKey(t *testing.T) {
	cases := map[string]bool{renamed + "code:name": false, renamed + "id:name": true, outbox: true, "message.key.columns=d.t:code " + fromValue + "id": true}
	for _, option := range []string{"message.key.columns=d.t:", fromValue, converted} {
		for key, want := range map[string]bool{"id": true, "id,code": true, "tenant": false, "code": false, "tenant,code": false} {
			cases[option+key] = want
		}
	}
	for options, want := range cases {
		if w, table, _ := newTestWatch(t, options); (w.outputs.customKey(table) == nil) != want {
			t.Errorf("%s: want %t", options, want)
		}
	}
}

// oneChange returns a row whose after image differs in one column.
type oneChange struct {
	column int
	done   bool
}

func (c *oneChange) Again() event.RowReader { return &oneChange{column: c.column} }

func (c *oneChange) Next(before, after []event.Value) (bool, error) {
	one := event.Value{Kind: event.Int, Num: 1}
	row := []event.Value{one, one, one, one, {Kind: event.String, Bytes: []byte("a")}}
	copy(before, row)
	row[c.column].Num++
	copy(after, row)
	more := !c.done
	c.done = true
	return more, nil
}

func TestKeyWatch(t *testing.T) {
	const (
		byTenant    = "message.key.columns=d.t:tenant"
		tenant, v   = 2, 3
		partitioned = "transforms=p transforms.p.type=PartitionRouting transforms.p.partition.payload.fields=change.tenant transforms.p.partition.topic.num=2"
	)
	for _, c := range []struct {
		options            string
		op                 event.Op
		column             int
		streamed, excluded int // the number of warnings
	}{
		{"", event.Delete, v, 0, 0},
		{byTenant, event.Delete, v, 1, 1},
		{byTenant, event.Update, tenant, 1, 1},
		{byTenant, event.Update, v, 0, 0},
		{byTenant, event.Create, v, 0, 0},
		{byTenant + " skipped.operations=d", event.Delete, v, 0, 1},
		{fromValue + "id", event.Delete, v, 0, 0},
		{fromValue + "tenant", event.Update, v, 0, 0},
		{renamed + "tenant:name", event.Update, tenant, 1, 1},
		{renamed + "tenant:name", event.Update, v, 0, 0},
		{converted + "tenant", event.Update, tenant, 1, 1},
		{converted + "tenant", event.Update, v, 0, 0},
		{outbox, event.Delete, v, 0, 0},
		{partitioned, event.Update, v, 0, 0},
	} {
		count := func(check func(*KeyWatch, *event.Rows)) int {
			w, table, logs := newTestWatch(t, c.options)
			for range 2 {
				check(w, &event.Rows{Table: table, Op: c.op, Reader: &oneChange{column: c.column}})
			}
			return logs.Len()
		}
		if streamed, excluded := count((*KeyWatch).CheckStreamed), count((*KeyWatch).CheckExcluded); streamed != c.streamed || excluded != c.excluded {
			t.Errorf("%+v: got %d and %d warnings", c, streamed, excluded)
		}
	}
}

// The update's record follows the snapshot row that has taken the key of the deleted row.
func TestKeyWatch_DroppedDeleteAfterRecord(t *testing.T) {
	w, table, logs := newTestWatch(t, "message.key.columns=d.t:code skipped.operations=d")
	for _, op := range []event.Op{event.Update, event.Delete} {
		w.CheckStreamed(&event.Rows{Table: table, Op: op, Reader: &oneChange{column: 3}})
	}
	if logs.Len() != 1 {
		t.Errorf("got %d warnings, want 1", logs.Len())
	}
}
