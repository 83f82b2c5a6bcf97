package jsonschema

import (
	"cdcd/sink/shape"
)

// Converter writes a schema ID followed by JSON.
type Converter struct {
	// Payload writes the JSON.
	Payload shape.Printer
	Numeric bool // decimal.format=NUMERIC; must match Payload
	Closed  bool // object.additional.properties=false
	// LegacyNumbers prints numeric defaults as doubles, as cdcd 0.2 did. The schema ID is part
	// of the key bytes, so a changed schema would move keys to other partitions.
	LegacyNumbers bool
	// Register registers a schema and returns the bytes that precede each encoded key or value,
	// such as the magic byte and schema ID. It is called when a record template is compiled,
	// not for each row. If it is nil, no such bytes are written.
	Register func(Schema) ([]byte, error)
}

// Schema is a schema to register for a topic.
type Schema struct {
	Topic string
	Name  string // the schema's title
	Text  string
}

var _ shape.Printer = Converter{}

func (c Converter) registerSchema(topic string, s *shape.Schema) ([]byte, error) {
	if c.Register == nil {
		return nil, nil
	}
	return c.Register(Schema{Topic: topic, Name: s.Name, Text: c.schemaText(s)})
}

// Writer implements [shape.Printer].
func (c Converter) Writer(topic string, s *shape.Schema) (shape.Writer, error) {
	prefix, err := c.registerSchema(topic, s)
	if err != nil {
		return nil, err
	}
	write, err := c.Payload.Writer(topic, s)
	return func(dst []byte, v *shape.Value) []byte { return write(append(dst, prefix...), v) }, err
}

// Gap implements [shape.Printer].
func (c Converter) Gap(f shape.Field) (int, shape.Writer) { return c.Payload.Gap(f) }

// Compile implements [shape.Printer].
func (c Converter) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	checked := make([]*shape.Node, len(nodes))
	for i, n := range nodes {
		checked[i] = kafkaNullIfRequired(n).RejectNullFields()
	}
	programs, err := c.Payload.Compile(topic, checked...)
	if err != nil {
		return nil, err
	}
	prefixes := map[*shape.Schema][]byte{}
	for i, n := range nodes {
		prefix, known := prefixes[n.Schema]
		if !known {
			if prefix, err = c.registerSchema(topic, n.Schema); err != nil {
				return nil, err
			}
			prefixes[n.Schema] = prefix
		}
		programs[i] = programs[i].WithPrefix(prefix)
	}
	return programs, nil
}

// kafkaNullIfRequired handles a key or value that is null although its schema is not optional.
// Like Confluent's converter, it makes the Kafka record's key or value null. This case occurs
// if a transform extracts a field of a deleted row.
func kafkaNullIfRequired(n *shape.Node) *shape.Node {
	if _, computed := n.Source.(shape.Computed); n.Schema.Optional || n.Schema.Default != nil || (!computed && !n.IsNull()) {
		return n
	}
	return &shape.Node{Schema: n.Schema, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := n.Value(r)
		r.Null = r.Null || (err == nil && v.Null())
		return v, err
	})}
}
