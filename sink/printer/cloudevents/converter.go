package cloudevents

import (
	"strconv"

	"cdcd/sink/shape"
)

// Converter writes CloudEvents. Its fields are the converter's properties.
type Converter struct {
	// Events is the serializer of the whole CloudEvent (serializer.type). Data serializes only
	// the "data" attribute, to bytes (data.serializer.type). If Data is nil, the attribute is
	// encoded inline with the rest of the CloudEvent.
	Events, Data shape.Printer
	// Registry is the schema registry URL for the dataschema attribute.
	Registry string
	// Apart selects a separate registry subject for the schema of the "data" attribute. The
	// subject is derived from "<topic>-data". Set Apart if the CloudEvent's own schema already
	// uses the topic's subject.
	Apart bool

	Connector  string // "mysql" or "mariadb"
	Name       string // schema.cloudevents.name; "" derives it from the database name
	Adjust     string // schema.name.adjustment.mode
	Extensions bool   // extension.attributes.enable
	Trace      bool   // opentelemetry.tracing.attributes.enable
	Headers    Headers

	// Contract means that the values are records of a contract instead of change events. Connector,
	// Name, Adjust, Extensions and Headers then have no effect.
	Contract bool
}

// Headers selects the metadata that is read from record headers instead of being derived from
// the value (metadata.source).
type Headers struct {
	Change   bool // read op, source and transaction from headers
	ID, Type bool
	DataName bool // read the data's schema name from the dataSchemaName header
}

var _ shape.Enveloper = Converter{}

// Compile implements [shape.Printer].
func (c Converter) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	if len(nodes) == 1 && nodes[0].Schema.Kind == 0 {
		return []*shape.Program{compileErrorNode(nodes[0])}, nil
	}
	return c.Events.Compile(topic, nodes...)
}

// compileErrorNode returns the encoder for a record that cannot be converted to a CloudEvent.
// The encoder writes a null value unchanged and fails on any other value. It therefore needs no
// registered schema.
func compileErrorNode(n *shape.Node) *shape.Program {
	var b shape.Builder
	b.Whole(func(dst []byte, r *shape.Row) ([]byte, error) {
		_, err := n.Value(r)
		r.Null = true
		return dst, err
	})
	return b.Program()
}

// Writer implements [shape.Printer].
func (c Converter) Writer(topic string, s *shape.Schema) (shape.Writer, error) {
	return c.Events.Writer(topic, s)
}

// Gap implements [shape.Printer]. If f is a string attribute, the returned writer converts
// Int64 transaction metadata, such as total_order, to a string.
func (c Converter) Gap(f shape.Field) (int, shape.Writer) {
	size, write := c.Events.Gap(f)
	if f.Schema.Kind != shape.String {
		return size, write
	}
	return size, func(dst []byte, v *shape.Value) []byte {
		if v.Kind == shape.Int64 {
			v = new(shape.Text(strconv.FormatInt(v.Int64(), 10)))
		}
		return write(dst, v)
	}
}
