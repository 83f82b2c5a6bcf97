package json

import (
	"slices"

	"cdcd/digits"
	"cdcd/sink/shape"
)

// Converter writes JSON. Its fields are the converter's properties.
type Converter struct {
	Schemas        bool // schemas.enable: the schema stands beside each payload
	KeepNulls      bool // replace.null.with.default=false
	DecimalNumeric bool // decimal.format=NUMERIC
	// Framed is the field of a value that stands there with its schema, as all do with Schemas.
	Framed string
	// Registry has the number that stands beside each payload in place of the schema, as with
	// Apicurio's ExtJsonConverter; nil: none does.
	Registry Registry
}

// Registry knows schemas by their numbers.
type Registry interface {
	ID(topic, schema string) (int64, error)
}

var _ shape.Printer = Converter{}

// Writer implements [shape.Printer].
func (c Converter) Writer(topic string, s *shape.Schema) (shape.Writer, error) {
	f, err := c.frame(topic, s)
	return func(dst []byte, v *shape.Value) []byte {
		return append(c.append(append(dst, f.open...), s, v), f.end...)
	}, err
}

// Gap implements [shape.Printer].
func (c Converter) Gap(f shape.Field) (int, shape.Writer) {
	return len("null"), func(dst []byte, v *shape.Value) []byte { return c.append(dst, f.Schema, v) }
}

// Compile implements [shape.Printer].
func (c Converter) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	session := compiler{Converter: c, cells: map[*shape.Node][]shape.Cell{}}
	frames := map[*shape.Schema]frame{}
	programs := make([]*shape.Program, len(nodes))
	for i, n := range nodes {
		f, known := frames[n.Schema]
		if !known {
			var err error
			if f, err = c.frame(topic, n.Schema); err != nil {
				return nil, err
			}
			frames[n.Schema] = f
		}
		if c.Schemas || c.Registry != nil {
			n = n.RejectNull()
		}
		programs[i] = session.program(f, n)
	}
	return programs, nil
}

// frame is what stands around a payload.
type frame struct{ open, end []byte }

// frame returns what stands around the payload of a schema.
func (c Converter) frame(topic string, s *shape.Schema) (frame, error) {
	switch {
	case c.Registry != nil:
		id, err := c.Registry.ID(topic, string(c.appendSchema(nil, s, "")))
		return behind(digits.AppendInt([]byte(`{"schemaId":`), id)), err
	case c.Schemas && s.Schemaless:
		return behind([]byte(`{"schema":null`)), nil
	case c.Schemas:
		return c.withSchema(s), nil
	}
	return frame{}, nil
}

func (c Converter) withSchema(s *shape.Schema) frame {
	return behind(c.appendSchema([]byte(`{"schema":`), s, ""))
}

// after is the frame of a payload that follows what it is.
func behind(open []byte) frame {
	return frame{open: slices.Clip(append(open, `,"payload":`...)), end: []byte{'}'}}
}

// compiler compiles the nodes of a table, which have most of their parts in common.
type compiler struct {
	Converter

	shape.Builder
	cells map[*shape.Node][]shape.Cell // columns beside each other, by the first
	whole *shape.Node
}

func (c *compiler) program(f frame, n *shape.Node) *shape.Program {
	c.Builder, c.whole = shape.Builder{}, n
	c.Begin(f.open)
	c.node(n)
	c.Text(f.end...)
	return c.Program()
}

func (c *compiler) node(n *shape.Node) {
	s := n.Schema
	switch from := n.Source.(type) {
	case nil:
		c.fields(n)
	case *shape.Column:
		c.Cells(from.Image, []shape.Cell{c.cell(nil, s, from)})
	case shape.Constant:
		c.Text(c.append(nil, s, &from.Value)...)
	case shape.Number:
		if s.Kind == shape.String {
			c.FactNumber(from, c.appendNull(nil, s), appendDigits)
		} else {
			c.FactDecimal(from, c.appendNull(nil, s))
		}
	case shape.Word:
		c.FactWord(from, c.appendNull(nil, s), func(dst []byte, text string) []byte { return appendString(dst, []byte(text)) })
	case shape.Computed:
		c.Computed(from, func(dst []byte, v *shape.Value) []byte { return c.append(dst, s, v) })
	case shape.RowNumber:
		c.Number(digits.AppendInt)
	case shape.Late:
		c.Late([]byte("null"), from)
	}
}

// fields writes a struct that is made of its parts. Columns that stand beside each other
// are one step, which nodes of other records may have, too.
func (c *compiler) fields(n *shape.Node) {
	c.Text('{')
	for i := 0; i < len(n.Parts); {
		count := shape.LeadingColumns(n.Parts[i:])
		if count == 0 {
			c.field(n, i)
			i++
			continue
		}
		run := c.cells[n.Parts[i]]
		if len(run) != count {
			run = make([]shape.Cell, count)
			for k, part := range n.Parts[i : i+count] {
				run[k] = c.cell(name(i+k, n.Schema.Fields[i+k].Name), part.Schema, part.Source.(*shape.Column))
			}
			c.cells[n.Parts[i]] = run
		}
		c.Cells(n.Parts[i].Source.(*shape.Column).Image, run)
		i += count
	}
	c.Text('}')
}

func (c *compiler) field(n *shape.Node, i int) {
	f, part := n.Schema.Fields[i], n.Parts[i]
	c.Text(name(i, f.Name)...)
	if c.Framed == "" || f.Name != c.Framed || n != c.whole {
		c.node(part)
		return
	}
	around := c.withSchema(part.Schema)
	c.Text(around.open...)
	c.node(part)
	c.Text(around.end...)
}

// name is what stands in front of field i of a struct.
func name(i int, field string) []byte {
	text := appendString(nil, []byte(field))
	if i > 0 {
		text = append([]byte{','}, text...)
	}
	return slices.Clip(append(text, ':'))
}

// cell compiles a column.
func (c Converter) cell(text []byte, s *shape.Schema, from *shape.Column) shape.Cell {
	bare := *s
	bare.Default = nil
	return shape.NewCell(text, from, c.encoder(s, from.Reading), c.append(nil, s, &from.Null), func(dst []byte, v *shape.Value) []byte { return c.append(dst, &bare, v) })
}

func appendDigits(dst []byte, n int64) []byte {
	return append(digits.AppendInt(append(dst, '"'), n), '"')
}
