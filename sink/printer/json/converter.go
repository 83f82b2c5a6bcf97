package json

import (
	"slices"

	"cdcd/digits"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// Converter writes JSON. Its fields are the converter's properties.
type Converter struct {
	Schemas        bool // schemas.enable: write the schema with each payload
	KeepNulls      bool // replace.null.with.default=false
	DecimalNumeric bool // decimal.format=NUMERIC
	// Framed names a top-level field that is wrapped in its own {"schema":…,"payload":…}
	// object.
	Framed string
	// Registry, if not nil, provides an ID that is written instead of the schema, as Apicurio's
	// ExtJsonConverter does.
	Registry Registry
}

// Registry resolves a schema to its ID.
type Registry interface {
	ID(topic, schema string) (int64, error)
}

var _ shape.Printer = Converter{}

// Writer implements [shape.Printer].
func (c Converter) Writer(topic string, s *shape.Schema) (shape.Writer, error) {
	f, err := c.frameFor(topic, s)
	return func(dst []byte, v *shape.Value) []byte {
		return append(c.appendValue(append(dst, f.open...), s, v), f.end...)
	}, err
}

// Gap implements [shape.Printer].
func (c Converter) Gap(f shape.Field) (int, shape.Writer) {
	return len("null"), func(dst []byte, v *shape.Value) []byte { return c.appendValue(dst, f.Schema, v) }
}

// Compile implements [shape.Printer].
func (c Converter) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	comp := compiler{Converter: c, cells: map[*shape.Node][]shape.Cell{}}
	frames := map[*shape.Schema]frame{}
	programs := make([]*shape.Program, len(nodes))
	for i, n := range nodes {
		f, known := frames[n.Schema]
		if !known {
			var err error
			if f, err = c.frameFor(topic, n.Schema); err != nil {
				return nil, err
			}
			frames[n.Schema] = f
		}
		if c.Schemas || c.Registry != nil {
			n = n.RejectNull()
		}
		programs[i] = comp.compileProgram(f, n)
	}
	return programs, nil
}

// frame is the text before and after a payload.
type frame struct{ open, end []byte }

// frameFor returns the JSON text that surrounds a payload with schema s. It is empty if neither
// a schema nor a schema ID is written.
func (c Converter) frameFor(topic string, s *shape.Schema) (frame, error) {
	switch {
	case c.Registry != nil:
		id, err := c.Registry.ID(topic, string(c.appendSchema(nil, s, "")))
		return newFrame(digits.AppendInt([]byte(`{"schemaId":`), id)), err
	case c.Schemas && s.Schemaless:
		return newFrame([]byte(`{"schema":null`)), nil
	case c.Schemas:
		return c.withSchema(s), nil
	}
	return frame{}, nil
}

func (c Converter) withSchema(s *shape.Schema) frame {
	return newFrame(c.appendSchema([]byte(`{"schema":`), s, ""))
}

// newFrame returns the JSON text that surrounds a payload. The open argument is the start of
// the object, including the schema or its ID.
func newFrame(open []byte) frame {
	return frame{open: slices.Clip(append(open, `,"payload":`...)), end: []byte{'}'}}
}

// compiler builds the JSON writers for a table's record keys or values. Inserts, updates and
// deletes write mostly the same columns, so it caches the column encoders.
type compiler struct {
	Converter

	shape.Builder
	cells map[*shape.Node][]shape.Cell // encoders of adjacent columns, keyed by the first column
	root  *shape.Node
}

func (c *compiler) compileProgram(f frame, n *shape.Node) *shape.Program {
	c.Builder, c.root = shape.Builder{}, n
	c.Begin(f.open)
	c.compileNode(n)
	c.Text(f.end...)
	return c.Program()
}

func (c *compiler) compileNode(n *shape.Node) {
	s := n.Schema
	switch from := n.Source.(type) {
	case nil:
		c.compileFields(n)
	case *shape.Column:
		c.Cells(from.Image, []shape.Cell{c.compileColumn(nil, s, from)})
	case shape.Constant:
		c.Text(c.appendValue(nil, s, &from.Value)...)
	case shape.EventInt:
		if s.Kind == shape.String {
			c.FactNumber(from, c.appendNull(nil, s), appendDigits)
		} else {
			c.FactDecimal(from, c.appendNull(nil, s))
		}
	case shape.EventString:
		c.FactWord(from, c.appendNull(nil, s), func(dst []byte, text string) []byte { return appendString(dst, []byte(text)) })
	case shape.Computed:
		c.Computed(from, func(dst []byte, v *shape.Value) []byte { return c.appendValue(dst, s, v) })
	case shape.RowNumber:
		c.Number(digits.AppendInt)
	case shape.Late:
		c.Late([]byte("null"), from)
	}
}

// compileFields compiles the fields of a struct. Adjacent columns become one program step.
// Their encoders are cached, because the table's other record templates usually have the same
// columns.
func (c *compiler) compileFields(n *shape.Node) {
	c.Text('{')
	for i := 0; i < len(n.Parts); {
		count := shape.LeadingColumns(n.Parts[i:])
		if count == 0 {
			c.compileField(n, i)
			i++
			continue
		}
		run := c.cells[n.Parts[i]]
		if len(run) != count {
			run = make([]shape.Cell, count)
			for k, part := range n.Parts[i : i+count] {
				run[k] = c.compileColumn(fieldPrefix(i+k, n.Schema.Fields[i+k].Name), part.Schema, part.Source.(*shape.Column))
			}
			c.cells[n.Parts[i]] = run
		}
		c.Cells(n.Parts[i].Source.(*shape.Column).Image, run)
		i += count
	}
	c.Text('}')
}

func (c *compiler) compileField(n *shape.Node, i int) {
	f, part := n.Schema.Fields[i], n.Parts[i]
	c.Text(fieldPrefix(i, f.Name)...)
	if c.Framed == "" || f.Name != c.Framed || n != c.root {
		c.compileNode(part)
		return
	}
	around := c.withSchema(part.Schema)
	c.Text(around.open...)
	c.compileNode(part)
	c.Text(around.end...)
}

// fieldPrefix returns the comma, name and colon that precede the value of field i.
func fieldPrefix(i int, field string) []byte {
	text := appendString(printing.AppendComma(nil, i), []byte(field))
	return slices.Clip(append(text, ':'))
}

func (c Converter) compileColumn(text []byte, s *shape.Schema, from *shape.Column) shape.Cell {
	bare := *s
	bare.Default = nil
	return shape.NewCell(text, from, c.columnEncoder(s, from.Reading), c.appendValue(nil, s, &from.Null), func(dst []byte, v *shape.Value) []byte { return c.appendValue(dst, &bare, v) })
}

func appendDigits(dst []byte, n int64) []byte {
	return append(digits.AppendInt(append(dst, '"'), n), '"')
}
