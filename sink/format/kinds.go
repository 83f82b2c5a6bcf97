package format

import (
	"slices"
	"sync"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// recordKind distinguishes the records whose key, value or headers have different shapes.
type recordKind uint8

const (
	createRecord recordKind = iota
	updateRecord
	deleteRecord
	readRecord
	truncateRecord
	tombstoneRecord
	oldKeyDelete // a key change produces this record and the next two
	oldKeyTombstone
	newKeyCreate
	tableKinds // the number of record kinds above

	feedRecord = tableKinds
	// contractKinds is added to the kind of a contract's record, so that it has its own cache.
	contractKinds = feedRecord + 1
	allKinds      = contractKinds + tombstoneRecord + 1
)

// formInputs returns the table's record templates, indexed by [recordKind]. changes[k] is the
// record value for kind k, up to truncateRecord. The other two arguments are the record keys
// for binlog rows and for snapshot rows. Both are nil if the table has no key.
func (p *plan) formInputs(changes []*shape.Node, streamed, snapshot *shape.Node) []formInput {
	context := p.encoder.context
	toNew, toOld := context, context
	if streamed != nil {
		other := otherKey(streamed)
		toNew = append([]transform.Header{{Name: "__debezium.newkey", Value: other}}, context...)
		toOld = append([]transform.Header{{Name: "__debezium.oldkey", Value: other}}, context...)
	}
	records := [tableKinds]transform.Record{
		createRecord:    {Key: streamed, Value: changes[createRecord], Headers: context},
		updateRecord:    {Key: streamed, Value: changes[updateRecord], Headers: context},
		deleteRecord:    {Key: streamed, Value: changes[deleteRecord], Headers: context},
		readRecord:      {Key: snapshot, Value: changes[readRecord], Headers: context},
		truncateRecord:  {Value: changes[truncateRecord], Headers: context},
		tombstoneRecord: {Key: streamed, Deleted: changes[deleteRecord], Headers: context},
		oldKeyDelete:    {Key: streamed, Value: changes[deleteRecord], Headers: toNew},
		oldKeyTombstone: {Key: streamed, Deleted: changes[deleteRecord], Headers: toNew},
		newKeyCreate:    {Key: streamed, Value: changes[createRecord], Headers: toOld},
	}
	inputs := make([]formInput, len(records))
	for kind, r := range &records {
		r.Topic = p.topic
		inputs[kind] = formInput{Record: r, tags: p.encoder.tags}
	}
	// Snapshot rows have no SQL statement, so they get no headers from SQL comments.
	inputs[readRecord].tags = nil
	inputs[updateRecord].images = changes[updateRecord].Parts[:afterIndex+1]
	return inputs
}

// otherKey returns the value of the __debezium.newkey or __debezium.oldkey header of a key
// change: a copy of key that reads the opposite row image.
func otherKey(key *shape.Node) *shape.Node {
	other := &shape.Node{Schema: key.Schema}
	for _, part := range key.Parts {
		if c, ok := part.Source.(*shape.Column); ok {
			column := *c
			column.Image = shape.Other
			part = &shape.Node{Schema: part.Schema, Source: &column}
		}
		other.Parts = append(other.Parts, part)
	}
	return other
}

// Template describes one kind of record of a change topic, before the transforms.
type Template struct {
	transform.Record

	Op      event.Op
	Skipped bool // the table produces no such record with this configuration
	// Compile runs the transforms with the given row values, and compiles the result with the
	// converters, as a [Plan] does.
	Compile func(answers []shape.Value) error
}

// Templates returns the templates of a table's change topic, in a fixed order that starts with the
// insert. It does not call the converters.
func (enc *Encoder) Templates(t *schema.Table) ([]Template, error) {
	p, inputs, err := enc.newPlan(t)
	if err != nil {
		return nil, err
	}
	compileAll := sync.OnceValue(func() error { return enc.initFormSets(p.forms[:], inputs, 0, "") })
	var templates []Template
	add := func(kind recordKind, in formInput) {
		in.tags = nil
		templates = append(templates, Template{in.Record, kind.operation(), p.skips(kind), func(answers []shape.Value) error {
			if !enc.rewritesRecords() {
				return compileAll()
			}
			_, err := (&formTree{encoder: enc, chain: enc.cfg.Transforms, input: in}).newNode(answers)
			return err
		}})
	}
	for kind, in := range inputs {
		add(recordKind(kind), in)
		if in.tags != nil {
			in.Headers = slices.Concat(in.Headers, in.tags)
			add(recordKind(kind), in)
		}
	}
	return templates, nil
}

// operation returns the row change that produces this kind of record.
func (kind recordKind) operation() event.Op {
	return [tableKinds]event.Op{
		createRecord: event.Create, updateRecord: event.Update, deleteRecord: event.Delete, readRecord: event.Read, truncateRecord: event.Truncate,
		tombstoneRecord: event.Delete, oldKeyDelete: event.Update, oldKeyTombstone: event.Update, newKeyCreate: event.Update,
	}[kind]
}

// skips reports whether the plan never writes a kind of record.
func (p *plan) skips(kind recordKind) bool {
	return slices.Contains(p.encoder.cfg.Skip, kind.operation()) || (kind >= oldKeyDelete && len(p.keyColumns) == 0) ||
		((kind == tombstoneRecord || kind == oldKeyTombstone) && !p.encoder.cfg.Tombstones)
}
