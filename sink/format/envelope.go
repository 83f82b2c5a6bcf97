package format

import (
	"slices"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// buildInputs returns the key and value templates for each kind of record that the table produces.
// Source: TableSchemaBuilder, Envelope.
func (p *plan) buildInputs(columns []column) ([]formInput, error) {
	name := shape.AdjustSchemaName(string(p.encoder.cfg.SchemaNames), p.topic)
	changes, err := p.buildEnvelopes(name, columns)
	if err != nil {
		return nil, err
	}
	streamed, snapshot, err := p.buildKeys(name, columns)
	if err != nil {
		return nil, err
	}
	after := changes[createRecord].Parts[afterIndex]
	p.after = listAfterColumns(after)
	if !p.encoder.rewritesRecords() {
		p.preEscapeJSON = p.canPreEscapeJSON(after)
	} else {
		for kind, change := range changes {
			// If the record gets no transaction metadata, transforms see its transaction field
			// as a constant null.
			if !p.encoder.cfg.Counted || recordKind(kind) == readRecord {
				change.Parts[blockIndex] = &shape.Node{Schema: p.encoder.block.Schema, Source: shape.Constant{}}
			}
		}
	}
	inputs := p.formInputs(changes, streamed, snapshot)
	if p.encoder.deadLetters != nil {
		p.initKeptTombstones(inputs)
	}
	return inputs, nil
}

// canPreEscapeJSON reports whether the table's JSON columns can be escaped as they are decoded.
// That is possible if they are only copied into JSON strings in the record value. It
// returns false for a table without JSON columns.
func (p *plan) canPreEscapeJSON(row *shape.Node) bool {
	if _, ok := p.encoder.value.(json.Converter); !ok || p.encoder.cfg.SkipUnchanged {
		return false
	}
	found := false
	for _, part := range row.Parts {
		if c := part.Source.(*shape.Column); p.isDocument(c) {
			if stored, ok := c.Reading.(shape.StoredReading); !ok || !stored.Document {
				return false
			}
			found = true
		}
	}
	return found && !slices.ContainsFunc(p.keyColumns, p.isDocument)
}

func (p *plan) isDocument(c *shape.Column) bool {
	return p.table.Columns[c.Index].Type == schema.TypeJSON
}

// buildEnvelopes returns the envelopes of the table's changes, indexed by [recordKind].
func (p *plan) buildEnvelopes(name string, columns []column) ([]*shape.Node, error) {
	row := &shape.Schema{Kind: shape.Struct, Name: name + ".Value", Optional: true}
	before, after, snapshot := &shape.Node{Schema: row}, &shape.Node{Schema: row}, &shape.Node{Schema: row}
	names, collisions := fieldNames{}, map[string]error{}
	for i, c := range columns {
		def := &p.table.Columns[i]
		if def.Implicit || !p.encoder.isCaptured(p.table.ID, def.Name) {
			continue
		}
		c, err := p.encoder.applyMapper(p.table.ID, def, c)
		if err != nil {
			return nil, err
		}
		if err := names.add(c.field, def.Name); err != nil && len(p.encoder.cfg.Transforms) == 0 {
			return nil, err
		} else if err != nil {
			collisions[c.field] = err
		}
		row.Fields = append(row.Fields, shape.Field{Name: c.field, Schema: &c.schema})
		before.Parts = append(before.Parts, c.newNode(shape.Before, i, c.streamed, c.beforeSubstitutes(def)))
		node := c.newNode(shape.After, i, c.streamed, c.afterSubstitutes(def))
		after.Parts = append(after.Parts, node)
		snapshot.Parts = append(snapshot.Parts, c.newNode(shape.After, i, c.snapshot, substitutes{}))
		if p.encoder.cfg.SkipUnchanged {
			p.valueColumns = append(p.valueColumns, node.Source.(*shape.Column))
			if def.Generated && p.encoder.cfg.Connector == "mariadb" {
				p.unlogged = append(p.unlogged, i)
			}
		}
	}
	// Columns whose field names collide are not an error yet, because a transform may drop
	// them. Fail only when such a column is read.
	for i, field := range row.Fields {
		if err := collisions[field.Name]; err != nil {
			unusable := &shape.Node{Schema: field.Schema, Source: shape.Computed(func(*shape.Row) (shape.Value, error) { return shape.Value{}, err })}
			before.Parts[i], after.Parts[i], snapshot.Parts[i] = unusable, unusable, unusable
		}
	}
	none := &shape.Node{Schema: row, Source: shape.Constant{}}
	e := p.encoder.newEnvelope(name, row, p.encoder.tableSource(p.table.ID))
	return []*shape.Node{
		createRecord:   e.newNode(event.Create, none, after),
		updateRecord:   e.newNode(event.Update, before, after),
		deleteRecord:   e.newNode(event.Delete, before, none),
		readRecord:     e.newNode(event.Read, none, snapshot),
		truncateRecord: e.newNode(event.Truncate, none, none),
	}, nil
}

// buildKeys returns the key nodes for streamed and snapshot rows, or nil if the table has no
// key.
func (p *plan) buildKeys(name string, columns []column) (streamed, snapshot *shape.Node, err error) {
	key := &shape.Schema{Kind: shape.Struct, Name: name + ".Key"}
	streamed, snapshot = &shape.Node{Schema: key}, &shape.Node{Schema: key}
	names := fieldNames{}
	for _, i := range p.encoder.keyColumns(p.table) {
		c := &columns[i]
		if err := names.add(c.field, p.table.Columns[i].Name); err != nil {
			return nil, nil, err
		}
		key.Fields = append(key.Fields, shape.Field{Name: c.field, Schema: &c.schema})
		node := c.newNode(shape.Key, i, c.streamed, c.keySubstitutes(&p.table.Columns[i]))
		streamed.Parts = append(streamed.Parts, node)
		snapshot.Parts = append(snapshot.Parts, c.newNode(shape.Key, i, c.snapshot, substitutes{}))
		p.keyColumns = append(p.keyColumns, node.Source.(*shape.Column))
	}
	table, err := p.addTableKeyField(key)
	if err != nil {
		return nil, nil, err
	}
	if table != nil {
		streamed.Parts, snapshot.Parts = append(streamed.Parts, table), append(snapshot.Parts, table)
	}
	if len(key.Fields) == 0 {
		return nil, nil, nil
	}
	return streamed, snapshot, nil
}

// fieldNames maps Kafka Connect field names to column names, to detect collisions.
type fieldNames map[string]string

// add records a column's field name. It returns an error if another column already has that
// field name.
func (n fieldNames) add(field, column string) error {
	if other, ok := n[field]; ok {
		return problem.Kind{Code: "format.field-name", Naming: true}.Errorf("columns %s and %s have the same field name %s; set field.name.adjustment.mode=avro_unicode, or exclude one of them", other, column, field)
	}
	n[field] = column
	return nil
}

// envelope holds the parts of Debezium's change event that all operations on a table share.
type envelope struct {
	schema *shape.Schema
	source *shape.Node
	times  []*shape.Node
}

// newEnvelope builds a table's envelope, with schema version 2.
func (enc *Encoder) newEnvelope(name string, row *shape.Schema, source *shape.Node) envelope {
	s := &shape.Schema{Kind: shape.Struct, Name: name + ".Envelope", Version: 2, Fields: []shape.Field{
		{Name: "before", Schema: row},
		{Name: "after", Schema: row},
		{Name: "source", Schema: source.Schema},
		enc.block,
		{Name: "op", Schema: shape.Plain(shape.String)},
	}}
	for i, name := range []string{"ts_ms", "ts_us", "ts_ns"} {
		s.Fields = append(s.Fields, shape.Field{Name: name, Schema: enc.times[i].Schema})
	}
	return envelope{schema: s, source: source, times: enc.times}
}

// Indexes of the after and transaction fields in an envelope.
const (
	afterIndex = 1
	blockIndex = 3
)

// newNode returns the change event for an operation.
func (e envelope) newNode(op event.Op, before, after *shape.Node) *shape.Node {
	opNode := &shape.Node{Schema: e.schema.Fields[4].Schema, Source: shape.Constant{Value: shape.Text(string(op))}}
	late := &shape.Node{Schema: e.schema.Fields[blockIndex].Schema, Source: shape.Late{}}
	return &shape.Node{Schema: e.schema, Parts: append([]*shape.Node{before, after, e.source, late, opNode}, e.times...)}
}

// processingTimeNodes returns the envelope's ts_ms, ts_us and ts_ns, which all rows of an event
// share.
func processingTimeNodes() (nodes []*shape.Node) {
	for _, unit := range []int64{1e6, 1e3, 1} {
		nodes = append(nodes, &shape.Node{
			Schema: shape.Plain(shape.Int64).Maybe(),
			Source: shape.EventInt(func(e *shape.Event) (int64, bool) { return e.Time / unit, true }),
		})
	}
	return nodes
}

// transactionBlock returns the envelope field that holds the order of a change within its
// transaction.
func transactionBlock() shape.Field {
	return shape.Field{Name: "transaction", Schema: &shape.Schema{Kind: shape.Struct, Name: "event.block", Version: 1, Optional: true, Fields: []shape.Field{
		{Name: "id", Schema: shape.Plain(shape.String)},
		{Name: "total_order", Schema: shape.Plain(shape.Int64)},
		{Name: "data_collection_order", Schema: shape.Plain(shape.Int64)},
	}}}
}
