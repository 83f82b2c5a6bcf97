package format

import (
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// compile builds the shapes of the table's records and their forms.
// Source: TableSchemaBuilder, Envelope.
func (p *plan) compile(columns []column) error {
	name := shape.AdjustSchemaName(string(p.json.cfg.SchemaNames), p.topic)
	changes, err := p.changes(name, columns)
	if err != nil {
		return err
	}
	streamed, copied, err := p.keys(name, columns)
	if err != nil {
		return err
	}
	after := changes[createRecord].Parts[afterIndex]
	p.after = after.Parts
	if !p.json.rewritesRecords() {
		p.escapes = p.onlyPrintsDocuments(after)
	} else {
		for kind, change := range changes {
			if !p.json.cfg.Counted || recordKind(kind) == readRecord { // transforms must see that the block is null
				change.Parts[blockIndex] = &shape.Node{Schema: p.json.block.Schema, Source: shape.Constant{}}
			}
		}
	}
	return p.json.initFormSets(p.forms[:], p.formInputs(changes, streamed, copied), p.table.ID.String())
}

// onlyPrintsDocuments tells whether the table has JSON columns, and nothing reads them but the
// JSON printer of values, as they are.
func (p *plan) onlyPrintsDocuments(row *shape.Node) bool {
	if _, ok := p.json.value.(json.Converter); !ok || p.json.cfg.SkipUnchanged {
		return false
	}
	isDocument := func(c *shape.Column) bool { return p.table.Columns[c.Index].Type == schema.TypeJSON }
	some := false
	for _, part := range row.Parts {
		if c := part.Source.(*shape.Column); isDocument(c) {
			if stored, ok := c.Reading.(shape.StoredReading); !ok || !stored.Document {
				return false
			}
			some = true
		}
	}
	return some && !slices.ContainsFunc(p.identity, isDocument)
}

// changes returns the envelopes of the table's changes, by [recordKind].
func (p *plan) changes(name string, columns []column) ([]*shape.Node, error) {
	row := &shape.Schema{Kind: shape.Struct, Name: name + ".Value", Optional: true}
	before, after, old := &shape.Node{Schema: row}, &shape.Node{Schema: row}, &shape.Node{Schema: row}
	names, collisions := fieldNames{}, map[string]error{}
	for i, c := range columns {
		def := &p.table.Columns[i]
		if def.Implicit || !p.json.captured(p.table.ID, def.Name) {
			continue
		}
		c, err := p.json.mapped(p.table.ID, def, c)
		if err != nil {
			return nil, err
		}
		if err := names.add(c.field, def.Name); err != nil && len(p.json.cfg.Transforms) == 0 {
			return nil, err
		} else if err != nil {
			collisions[c.field] = err
		}
		row.Fields = append(row.Fields, shape.Field{Name: c.field, Schema: &c.schema})
		before.Parts = append(before.Parts, c.of(shape.Before, i, c.streamed, c.inBefore(def)))
		now := c.of(shape.After, i, c.streamed, c.inAfter(def))
		after.Parts = append(after.Parts, now)
		old.Parts = append(old.Parts, c.of(shape.After, i, c.copied, omitted{}))
		if p.json.cfg.SkipUnchanged {
			p.columns = append(p.columns, now.Source.(*shape.Column))
			if def.Generated && p.json.cfg.Connector == "mariadb" {
				p.unlogged = append(p.unlogged, i)
			}
		}
	}
	// Transforms may drop columns that have one name. Only using such a column is an error.
	for i, field := range row.Fields {
		if err := collisions[field.Name]; err != nil {
			unusable := &shape.Node{Schema: field.Schema, Source: shape.Computed(func(*shape.Row) (shape.Value, error) { return shape.Value{}, err })}
			before.Parts[i], after.Parts[i], old.Parts[i] = unusable, unusable, unusable
		}
	}
	none := &shape.Node{Schema: row, Source: shape.Constant{}}
	e := p.json.envelope(name, row, p.json.origin(p.table.ID))
	return []*shape.Node{
		createRecord:   e.of(event.Create, none, after),
		updateRecord:   e.of(event.Update, before, after),
		deleteRecord:   e.of(event.Delete, before, none),
		readRecord:     e.of(event.Read, none, old),
		truncateRecord: e.of(event.Truncate, none, none),
	}, nil
}

// keys are the keys of streamed and of copied rows, nil for a table without one.
func (p *plan) keys(name string, columns []column) (streamed, copied *shape.Node, err error) {
	key := &shape.Schema{Kind: shape.Struct, Name: name + ".Key"}
	streamed, copied = &shape.Node{Schema: key}, &shape.Node{Schema: key}
	names := fieldNames{}
	for _, i := range p.json.keyColumns(p.table) {
		c := &columns[i]
		if err := names.add(c.field, p.table.Columns[i].Name); err != nil {
			return nil, nil, err
		}
		key.Fields = append(key.Fields, shape.Field{Name: c.field, Schema: &c.schema})
		now := c.of(shape.Key, i, c.streamed, c.inKey(&p.table.Columns[i]))
		streamed.Parts = append(streamed.Parts, now)
		copied.Parts = append(copied.Parts, c.of(shape.Key, i, c.copied, omitted{}))
		p.identity = append(p.identity, now.Source.(*shape.Column))
	}
	table, err := p.identifyTable(key)
	if err != nil {
		return nil, nil, err
	}
	if table != nil {
		streamed.Parts, copied.Parts = append(streamed.Parts, table), append(copied.Parts, table)
	}
	if len(key.Fields) == 0 {
		return nil, nil, nil
	}
	return streamed, copied, nil
}

// fieldNames maps the fields of a struct to their columns.
type fieldNames map[string]string

// add returns an error if another column already has the field name.
func (n fieldNames) add(field, column string) error {
	if other, ok := n[field]; ok {
		return fmt.Errorf("columns %s and %s have the same field name %s; set field.name.adjustment.mode=avro_unicode, or exclude one of them", other, column, field)
	}
	n[field] = column
	return nil
}

// envelope is what surrounds the rows of a table's changes.
type envelope struct {
	schema *shape.Schema
	source *shape.Node
	times  []*shape.Node
}

// envelope is the schema of a change, version 2.
func (j *JSON) envelope(name string, row *shape.Schema, source *shape.Node) envelope {
	s := &shape.Schema{Kind: shape.Struct, Name: name + ".Envelope", Version: 2, Fields: []shape.Field{
		{Name: "before", Schema: row},
		{Name: "after", Schema: row},
		{Name: "source", Schema: source.Schema},
		j.block,
		{Name: "op", Schema: shape.Plain(shape.String)},
	}}
	for i, name := range []string{"ts_ms", "ts_us", "ts_ns"} {
		s.Fields = append(s.Fields, shape.Field{Name: name, Schema: j.times[i].Schema})
	}
	return envelope{schema: s, source: source, times: j.times}
}

// Where the row after a change and the block of the transaction are in an envelope.
const (
	afterIndex = 1
	blockIndex = 3
)

// of is the envelope of an operation.
func (e envelope) of(op event.Op, before, after *shape.Node) *shape.Node {
	word := &shape.Node{Schema: e.schema.Fields[4].Schema, Source: shape.Constant{Value: shape.Text(string(op))}}
	late := &shape.Node{Schema: e.schema.Fields[blockIndex].Schema, Source: shape.Late{}}
	return &shape.Node{Schema: e.schema, Parts: append([]*shape.Node{before, after, e.source, late, word}, e.times...)}
}

// processed are the times of processing, which an event has only once.
func processed() (nodes []*shape.Node) {
	for _, unit := range []int64{1e6, 1e3, 1} {
		nodes = append(nodes, &shape.Node{
			Schema: shape.Plain(shape.Int64).Maybe(),
			Source: shape.Number(func(e *shape.Event) (int64, bool) { return e.Time / unit, true }),
		})
	}
	return nodes
}

// transactionBlock says where in its transaction a change stands.
func transactionBlock() shape.Field {
	return shape.Field{Name: "transaction", Schema: &shape.Schema{Kind: shape.Struct, Name: "event.block", Version: 1, Optional: true, Fields: []shape.Field{
		{Name: "id", Schema: shape.Plain(shape.String)},
		{Name: "total_order", Schema: shape.Plain(shape.Int64)},
		{Name: "data_collection_order", Schema: shape.Plain(shape.Int64)},
	}}}
}
