package format

import (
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
	oldKeyDelete // an update of the key produces these three
	oldKeyTombstone
	newKeyCreate
	tableKinds // the number of kinds that a table has

	feedRecord = tableKinds
)

// formInputs returns the table's records by kind. changes are the envelopes of the first five
// kinds. The keys are nil for a table without a key.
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
	inputs[readRecord].tags = nil // a snapshot row has no statement
	inputs[updateRecord].images = changes[updateRecord].Parts[:afterIndex+1]
	return inputs
}

// otherKey returns a key that reads the other image of an update that changes the key.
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
