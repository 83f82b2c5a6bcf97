package cloudevents_test

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// oneRow gives the same row again and again.
type oneRow struct {
	row  []event.Value
	done bool
}

func (r *oneRow) Again() event.RowReader { return r }

func (r *oneRow) Next(_, after []event.Value) (bool, error) {
	if r.done {
		return false, nil
	}
	r.done = true
	copy(after, r.row)
	return true, nil
}

// inAvro are events whose data are Avro.
func inAvro(connector string, events shape.Printer) cloudevents.Converter {
	data := avro.Converter{Register: func(avro.Schema) ([]byte, error) { return []byte{0, 0, 0, 1, 2}, nil }}
	c := cloudevents.Converter{Connector: connector, Events: events, Data: data, Registry: "http://r:1", Extensions: true}
	if events == nil {
		c.Events, c.Apart = data, true
	}
	return c
}

// TestAppend_Allocates: a row costs none, whatever the event is written in.
func TestAppend_Allocates(t *testing.T) {
	plain := cloudevents.Converter{Connector: "mysql", Events: json.Converter{Framed: "data"}, Extensions: true}
	for name, c := range map[string]cloudevents.Converter{"json": plain, "json with avro": inAvro("mysql", json.Converter{}), "avro": inAvro("mysql", nil)} {
		j, err := format.NewEncoder(format.Config{TopicPrefix: "p", Connector: "mysql", ValuePrinter: c})
		if err != nil {
			t.Fatal(err)
		}
		table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Key: []int{0}, Columns: []schema.Column{
			{Name: "id", Type: schema.TypeInt, Length: -1, Scale: -1}, {Name: "name", Type: schema.TypeVarchar, Length: 9, Scale: -1},
		}}
		plan, err := j.Plan(table)
		if err != nil {
			t.Fatal(err)
		}
		reader := &oneRow{row: []event.Value{{Kind: event.Int, Num: 1}, {Kind: event.String, Bytes: []byte("ä")}}}
		rows := &event.Rows{Table: table, Op: event.Create, Reader: reader, Meta: event.Meta{File: "binlog.000003", Pos: 4711, Micros: 1787393730461244}}
		var b format.Batch
		if allocs := testing.AllocsPerRun(100, func() {
			b.Reset()
			reader.done = false
			if _, err := plan.Append(&b, rows); err != nil {
				t.Fatal(err)
			}
		}); allocs != 0 {
			t.Errorf("%s: %v allocations", name, allocs)
		}
		if value := string(b.Value(0)); !strings.Contains(value, "name:p;file:binlog.000003;pos:4711") || !strings.Contains(value, "2026-08-22T10:15:30.461Z") {
			t.Errorf("%s: %q", name, value)
		}
	}
}

func none(string) *shape.Node { return nil }

func constant(s *shape.Schema, v shape.Value) *shape.Node {
	return &shape.Node{Schema: s, Source: shape.Constant{Value: v}}
}

// change is a value as Debezium has it, with its fields by name.
func change(fields ...string) *shape.Node {
	text := shape.Plain(shape.String)
	source := (&shape.Schema{Kind: shape.Struct}).Struct([]string{"name", "file", "pos", "ts_ms", "db"}, []*shape.Node{
		constant(text, shape.Text("p")), constant(text, shape.Text("f")), constant(shape.Plain(shape.Int64), shape.Integer(shape.Int64, 4)),
		constant(shape.Plain(shape.Int64), shape.Integer(shape.Int64, 0)), constant(text, shape.Text("d")),
	})
	var parts []*shape.Node
	for _, name := range fields {
		if name == "source" {
			parts = append(parts, source)
		} else {
			parts = append(parts, constant(text.Maybe(), shape.Text("c")))
		}
	}
	return (&shape.Schema{Kind: shape.Struct, Name: "p.d.t.Envelope"}).Struct(fields, parts)
}

// TestEnvelop_Refuses: where Debezium's task dies, the reason is named.
func TestEnvelop_Refuses(t *testing.T) {
	f := func(c cloudevents.Converter, value *shape.Node, header func(string) *shape.Node, want string) {
		t.Helper()
		c.Connector, c.Events = "mysql", json.Converter{}
		made, err := c.Envelop("t", value, header)
		if err == nil { // a value may be null in another row
			_, err = made.Value.Value(&shape.Row{Room: new(shape.Arena)})
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	text, traced := constant(shape.Plain(shape.String), shape.Text("x")), cloudevents.Converter{Trace: true}
	f(cloudevents.Converter{}, text, none, "cannot recognize a change event, because its STRING schema has no name")
	f(cloudevents.Converter{}, change("before", "after", "op"), none, "lacks the source or op field")
	f(cloudevents.Converter{}, change("after", "source", "op"), none, "lacks the field before")
	f(traced, change("before", "after", "source", "op"), none, "missing header traceparent")
	f(cloudevents.Converter{Headers: cloudevents.Headers{Change: true}}, text, func(string) *shape.Node { return text }, "must be a struct to be used as CloudEvents data, but has type STRING")
	number := func(string) *shape.Node { return constant(shape.Plain(shape.Int64), shape.Integer(shape.Int64, 1)) }
	f(traced, change("before", "after", "source", "op"), number, "header traceparent has type INT64")
}

// TestEnvelop_Null: what is no change has no event.
func TestEnvelop_Null(t *testing.T) {
	heartbeat := constant(shape.StructOf("io.debezium.connector.common.Heartbeat"), shape.Fields())
	for _, headers := range []cloudevents.Headers{{}, {Change: true}} {
		for _, value := range []*shape.Node{nil, constant(shape.Plain(shape.String), shape.Value{}), heartbeat} {
			if e, err := (cloudevents.Converter{Headers: headers}).Envelop("t", value, none); e != nil || err != nil {
				t.Errorf("%+v, %v", e, err)
			}
		}
	}
}
