package transform

import (
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// outbox is EventRouter: a row of an outbox table becomes the event that it holds.
// Source: io.debezium.transforms.outbox.EventRouterDelegate.
type outbox struct {
	id, key, payload, timestamp, version, routeBy string // columns
	topic                                         *java.Rewrite
	placed                                        []placement
	missing                                       string // what a placed column is that is not there
	buries                                        bool   // an empty payload gives a tombstone
	updates                                       string // what becomes of an update
	expand                                        *expansion
	tracing                                       Transform
}

// placement is a column that goes to a header, into the value, or chooses the partition.
type placement struct{ column, place, name string }

func newOutbox(o *Options) Transform {
	t := &outbox{
		id: o.text("table.field.event.id", "id"), key: o.text("table.field.event.key", "aggregateid"),
		payload: o.text("table.field.event.payload", "payload"), timestamp: o.text("table.field.event.timestamp", ""),
		version: o.text("table.field.event.schema.version", ""), routeBy: o.text("route.by.field", "aggregatetype"),
		topic: o.rewrite("route.topic.regex",
			o.text("route.topic.regex", "(?<routedByValue>.*)"), o.text("route.topic.replacement", "outbox.event.${routedByValue}")),
		missing: o.choice("table.field.additional.missing", "error", "ignore"),
		buries:  o.bool("route.tombstone.on.empty.payload", false),
		updates: o.choice("table.op.invalid.behavior", "warn", "error", "fatal"),
		expand:  newExpansion(o),
		tracing: newTracing(o),
	}
	o.text("table.field.event.type", "type")
	for _, item := range o.list("table.fields.additional.placement") {
		parts := strings.Split(item, ":")
		if len(parts) < 2 || len(parts) > 3 || !slices.Contains([]string{"header", "envelope", "partition"}, strings.TrimSpace(strings.ToLower(parts[1]))) {
			o.fail("table.fields.additional.placement", "%q: want column:header, column:envelope or column:partition, and a name after another colon if you like", item)
			continue
		}
		p := placement{column: strings.TrimSpace(parts[0]), place: strings.TrimSpace(strings.ToLower(parts[1]))}
		if p.name = p.column; len(parts) == 3 {
			p.name = strings.TrimSpace(parts[2])
		}
		t.placed = append(t.placed, p)
	}
	return t
}

func (t *outbox) Apply(c *Context, r *Record) (bool, error) {
	if r.IsTombstone() {
		return false, nil
	}
	if !r.IsEnvelope() {
		return true, nil
	}
	row, err := t.insertedRow(c, r)
	if row == nil {
		return false, err
	}
	if _, err := t.tracing.Apply(c, r); err != nil {
		return false, err
	}
	event, err := open(row, true)
	if err != nil {
		return false, err
	}
	payload, id, route := event.of(t.payload), event.of(t.id), event.of(t.routeBy)
	for name, part := range map[string]*shape.Node{t.payload: payload, t.id: id, t.routeBy: route} {
		if part == nil {
			return false, fmt.Errorf("the outbox has no column %s", name)
		}
	}
	r.Headers = append(r.Headers, Header{Name: "id", Value: id})
	if t.expand != nil {
		if payload, err = t.expand.of(c, t.payload, payload); err != nil {
			return false, err
		}
	}
	routed, err := c.AskNode(route)
	if err != nil {
		return false, err
	}
	value, err := t.place(c, r, &event, payload, string(routed.Bytes))
	if err != nil {
		return false, err
	}
	if r.Timestamp, err = t.time(r, &event); err != nil {
		return false, err
	}
	if r.Key = event.of(t.key); r.Key == nil {
		r.Key = constant(shape.Plain(shape.String), shape.Value{})
	}
	if r.Topic, err = t.topic.TryApply(string(routed.Bytes)); err != nil {
		return false, err
	}
	r.Value = value
	return true, t.bury(c, r, payload)
}

// insertedRow returns the row of a create or a read, and nil for any other change.
func (t *outbox) insertedRow(c *Context, r *Record) (*shape.Node, error) {
	if _, err := requireField(r.Value, "op"); err != nil {
		return nil, err
	}
	switch knownText(r.Value, "op") {
	case "u":
		return nil, t.updated(c, r)
	case "d":
		return nil, nil
	}
	row, err := requireField(r.Value, envelopeAfter)
	if err != nil || row.IsNull() {
		return nil, err
	}
	return row, nil
}

// updated says that rows are updated, which events are not.
func (t *outbox) updated(c *Context, r *Record) error {
	level := zap.WarnLevel
	switch t.updates {
	case "fatal":
		return fmt.Errorf("a row of the outbox was updated, and table.op.invalid.behavior is fatal")
	case "error":
		level = zap.ErrorLevel
	}
	c.log.Log(level, "rows of an outbox are updated: these changes are left out, as events are inserted only", zap.String("topic", r.Topic))
	return nil
}

// of returns a field, nil where there is none.
func (f *fields) of(name string) *shape.Node {
	if i := slices.Index(f.names, name); i >= 0 {
		return f.parts[i]
	}
	return nil
}

// place puts the additional columns where they belong, and returns the value: the payload,
// or a struct with it where columns stand beside it.
func (t *outbox) place(c *Context, r *Record, event *fields, payload *shape.Node, routed string) (*shape.Node, error) {
	beside := fields{schema: &shape.Schema{Kind: shape.Struct}, names: []string{"payload"}, parts: []*shape.Node{payload}}
	for i, p := range t.placed {
		column := event.of(p.column)
		switch {
		case column == nil && t.missing == "ignore":
			continue
		case column == nil:
			return nil, fmt.Errorf("table.fields.additional.placement: the outbox has no column %s", p.column)
		}
		switch p.place {
		case "header":
			r.Headers = append(r.Headers, Header{Name: p.name, Value: column})
		case "envelope":
			if !slices.Contains(t.placed[:i], p) { // it may be listed twice
				beside.add(p.name, column)
			}
		case "partition":
			if column.Schema.Kind != shape.Int32 {
				return nil, fmt.Errorf("table.fields.additional.placement: column %s chooses a partition and is no INT", p.column)
			}
			r.Partition = column
		}
	}
	if len(beside.names) == 1 {
		return payload, nil
	}
	name := event.schema.Name
	dot := strings.LastIndexByte(name, '.') + 1
	beside.schema.Name = name[:dot] + routed + "." + name[dot:]
	if t.version != "" {
		column := event.of(t.version)
		if column == nil {
			return nil, fmt.Errorf("table.field.event.schema.version: the outbox has no column %s", t.version)
		}
		version, err := c.AskNode(column)
		if err != nil {
			return nil, err
		}
		beside.schema.Version = int(version.Int64())
	}
	return beside.closed(), nil
}

// time is the record's: that of a column, or of the event's processing.
func (t *outbox) time(r *Record, event *fields) (*shape.Node, error) {
	processed, missing := requireField(r.Value, "ts_ms") // needed only if the column is NULL
	if t.timestamp == "" {
		return processed, nil
	}
	column := event.of(t.timestamp)
	if column == nil {
		return nil, fmt.Errorf("the outbox has no column %s", t.timestamp)
	}
	by, ok := map[string]int64{
		"io.debezium.time.Timestamp": 1, "io.debezium.time.MicroTimestamp": 1e3, "io.debezium.time.NanoTimestamp": 1e6,
	}[column.Schema.Name]
	if !ok {
		return nil, fmt.Errorf("table.field.event.timestamp: column %s of the type %s has no time that an event can have: take a DATETIME", t.timestamp, column.Schema)
	}
	return &shape.Node{Schema: shape.Plain(shape.Int64), Source: shape.Computed(func(row *shape.Row) (shape.Value, error) {
		switch v, err := column.Value(row); {
		case err == nil && !v.Null():
			return shape.Integer(shape.Int64, v.Int64()/by), nil
		case missing != nil:
			return shape.Value{}, missing
		}
		return processed.Value(row)
	})}, nil
}

// bury makes a tombstone of an event without a payload, where that is asked for.
func (t *outbox) bury(c *Context, r *Record, payload *shape.Node) error {
	if !t.buries {
		return nil
	}
	empty, err := c.Ask(func(row *shape.Row) (shape.Value, error) {
		v, err := payload.Value(row)
		return shape.Flag(v.Null() || v.Kind == shape.String && strings.TrimSpace(string(v.Bytes)) == ""), err
	})
	if err == nil && empty.Num != 0 {
		r.Value = nil
	}
	return err
}
