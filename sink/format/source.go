package format

import (
	"slices"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Indexes of the table-specific fields in the source block.
const (
	databaseField = 5
	tableField    = 9
)

// sourceBlock returns a template of the source block, without values for db and table.
// Source: MySqlSourceInfoStructMaker, MariaDbSourceInfoStructMaker.
func (enc *Encoder) sourceBlock() *shape.Node {
	text, long := shape.Plain(shape.String), shape.Plain(shape.Int64)
	snapshot := shape.Logical(shape.String, "io.debezium.data.Enum",
		shape.Param{Key: "allowed", Value: "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental"}).Maybe()
	snapshot.Default = new(shape.Text("false"))
	block := &shape.Node{Schema: shape.StructOf("io.debezium.connector." + enc.cfg.Connector + ".Source")}
	add := func(name string, s *shape.Schema, from shape.Source) {
		block.Schema.Fields = append(block.Schema.Fields, shape.Field{Name: name, Schema: s})
		block.Parts = append(block.Parts, &shape.Node{Schema: s, Source: from})
	}
	add("version", text, shape.Constant{Value: shape.Text(enc.cfg.Version)})
	add("connector", text, shape.Constant{Value: shape.Text(enc.cfg.Connector)})
	add("name", text, shape.Constant{Value: shape.Text(enc.cfg.TopicPrefix)})
	add("ts_ms", long, changeTime(1000, 1))
	add("snapshot", snapshot, shape.EventString(func(e *shape.Event) (string, bool) { return string(e.Meta.Snapshot), e.Meta.Snapshot != "" }))
	add("db", text, nil)
	add("sequence", text.Maybe(), shape.Constant{})
	add("ts_us", long.Maybe(), changeTime(1, 1))
	add("ts_ns", long.Maybe(), changeTime(1, 1000))
	add("table", text.Maybe(), nil)
	add("server_id", long, shape.EventInt(func(e *shape.Event) (int64, bool) { return int64(e.Meta.ServerID), true }))
	add("gtid", text.Maybe(), shape.EventString(func(e *shape.Event) (string, bool) {
		if e.Meta.Txn == nil || e.Meta.Txn.GTID == "" {
			return "", false
		}
		return e.Meta.Txn.GTID, true
	}))
	add("file", text, shape.EventString(func(e *shape.Event) (string, bool) { return e.Meta.File, true }))
	add("pos", long, shape.EventInt(func(e *shape.Event) (int64, bool) { return int64(e.Meta.Pos), true }))
	add("row", shape.Plain(shape.Int32), shape.RowNumber{})
	add("thread", long.Maybe(), shape.EventInt(func(e *shape.Event) (int64, bool) {
		if e.Meta.Txn == nil || !e.Meta.Txn.HasThread {
			return 0, false
		}
		return int64(e.Meta.Txn.Thread), true
	}))
	add("query", text.Maybe(), shape.EventString(func(e *shape.Event) (string, bool) { return e.Meta.Query, enc.cfg.Query && e.Meta.Query != "" }))
	return block
}

// tableSource returns the source block for a table's changes.
func (enc *Encoder) tableSource(id schema.ID) *shape.Node {
	return enc.newSource(id.Database, shape.Text(id.Name))
}

func (enc *Encoder) newSource(database string, table shape.Value) *shape.Node {
	block := &shape.Node{Schema: enc.source.Schema, Parts: slices.Clone(enc.source.Parts)}
	for i, v := range map[int]shape.Value{databaseField: shape.Text(database), tableField: table} {
		block.Parts[i] = &shape.Node{Schema: block.Parts[i].Schema, Source: shape.Constant{Value: v}}
	}
	return block
}

// changeTime returns a function that reads a change's timestamp and converts it from
// microseconds to another unit. For example, changeTime(1000, 1) yields milliseconds.
func changeTime(divisor, multiplier int64) shape.EventInt {
	return func(e *shape.Event) (int64, bool) {
		return event.FloorDiv(eventMicros(e.Meta), divisor) * multiplier, true
	}
}

// eventMicros returns the commit time if the server logs it, and the event's time otherwise.
func eventMicros(m *event.Meta) int64 {
	if m.Txn != nil && m.Txn.CommitMicros != 0 {
		return m.Txn.CommitMicros
	}
	return m.Micros
}
