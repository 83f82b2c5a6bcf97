package format

import (
	"fmt"

	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// feed encodes the records of a metadata topic, such as the heartbeat topic.
type feed struct {
	encoder *Encoder
	topic   string
	forms   [1]formSet
	err     error // set if a converter rejects the schemas
}

// newFeed returns the writer of a topic. If pinned is true, all records go to partition 0.
func (enc *Encoder) newFeed(topic string, key, value *shape.Schema, pinned bool, headers ...transform.Header) *feed {
	r := transform.Record{Topic: topic, Key: givenNode(key, 0), Value: givenNode(value, 1), Headers: headers}
	if pinned {
		r.Partition = &shape.Node{Schema: shape.Plain(shape.Int32), Source: shape.Constant{Value: shape.Integer(shape.Int32, 0)}}
	}
	f := &feed{encoder: enc, topic: topic}
	f.err = enc.initFormSets(f.forms[:], []formInput{{Record: r}}, 0, "")
	return f
}

// givenNode returns a node whose value is [shape.Row].Given[i]. Index 0 holds the record's key
// and index 1 its value.
func givenNode(s *shape.Schema, i int) *shape.Node {
	return &shape.Node{Schema: s, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) { return r.Given[i], nil })}
}

// commonSchema returns the schema of a struct that all Debezium connectors share.
func (enc *Encoder) commonSchema(name string, fields ...shape.Field) *shape.Schema {
	return shape.StructOf(shape.AdjustSchemaName(string(enc.cfg.SchemaNames), "io.debezium.connector.common."+name), fields...)
}

// appendRecord appends a record to b. Records at the same binlog position are numbered, and the
// last argument is this record's number.
func (f *feed) appendRecord(b *Batch, key, value *shape.Value, number int) error {
	if f.err != nil {
		return f.err
	}
	s := &b.scratch
	s.event = shape.Event{Meta: &s.feedMeta, Time: f.encoder.now(s)}
	s.feedRoom.Reset()
	row := s.beginEvent(&s.feedRoom)
	row.Given[0], row.Given[1] = *key, *value
	state, err := b.selectForm(&f.forms[0], feedRecord)
	if state != nil && err == nil {
		err = b.appendRecord(state, number, nil, false)
	}
	if err != nil {
		return fmt.Errorf("cannot encode a metadata record for topic %s: %w", f.topic, err)
	}
	return nil
}
