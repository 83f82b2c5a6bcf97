package cloudevents

import (
	"strconv"

	"cdcd/sink/shape"
)

// Converter writes CloudEvents. Its fields are the converter's properties.
type Converter struct {
	// Events encodes the events (serializer.type). Data encodes their data attribute as bytes
	// (data.serializer.type). If Data is nil, Events encodes the data inline.
	Events, Data shape.Printer
	// Registry is the schema registry URL for the dataschema attribute.
	Registry string
	// Apart registers the data schemas under "<topic>-data", because the event schemas use the
	// topic's own subject.
	Apart bool

	Connector  string // "mysql" or "mariadb"
	Name       string // schema.cloudevents.name; "" derives it from the database name
	Adjust     string // schema.name.adjustment.mode
	Extensions bool   // extension.attributes.enable
	Trace      bool   // opentelemetry.tracing.attributes.enable
	Headers    Headers
}

// Headers selects the metadata that is read from record headers instead of being derived from
// the value (metadata.source).
type Headers struct {
	Change   bool // the operation, the source block and the transaction block
	ID, Type bool
	DataName bool // the name of the data's schema
}

var _ shape.Enveloper = Converter{}

// Compile implements [shape.Printer].
func (c Converter) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	if len(nodes) == 1 && nodes[0].Schema.Kind == 0 {
		return []*shape.Program{compileErrorNode(nodes[0])}, nil
	}
	return c.Events.Compile(topic, nodes...)
}

// compileErrorNode compiles the result of [composer.errorNode] without registering a schema.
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

// Gap implements [shape.Printer]. It converts a late Int64 to a string if the field is a string
// attribute.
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
