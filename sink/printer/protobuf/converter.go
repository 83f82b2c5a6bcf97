package protobuf

import (
	"slices"
	"strconv"

	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// Converter writes Protobuf. Its fields are the converter's properties.
type Converter struct {
	Optional  bool // optional.for.nullables
	Wrappers  bool // wrapper.for.nullables
	KeepNulls bool // ignore.default.for.nullables
	Scrub     bool // scrub.invalid.names
	// LegacySchemas registers the schemas of release 0.2, whose ids keep keys in their
	// partitions: wrappers.proto without json_name, and one message for sibling structs with
	// one name.
	LegacySchemas bool
	// Register returns what stands in front of each value of a schema. It is asked when a
	// record is compiled, and never for a row; nil: nothing does.
	Register func(Schema) ([]byte, error)
}

var _ shape.Printer = Converter{}

// front is what stands in front of the message: what Register returns, and the message's
// place in its schema.
func (c Converter) front(topic string, s *shape.Schema) ([]byte, error) {
	schema, indexes, err := c.schema(topic, s)
	if err != nil || c.Register == nil {
		return indexes, err
	}
	front, err := c.Register(schema)
	return slices.Concat(front, indexes), err
}

// Writer implements [shape.Printer].
func (c Converter) Writer(topic string, s *shape.Schema) (shape.Writer, error) {
	front, err := c.front(topic, s)
	return func(dst []byte, v *shape.Value) []byte { return c.appendWhole(append(dst, front...), s, v) }, err
}

// appendWhole appends a whole key or value.
func (c Converter) appendWhole(dst []byte, s *shape.Schema, v *shape.Value) []byte {
	if s.Kind == shape.Struct {
		return c.appendFields(dst, s, v.Items)
	}
	if !isScalar(s) {
		return appendLogical(dst, s, v)
	}
	f := value(s)
	return c.append(dst, &f, v)
}

// Gap implements [shape.Printer]. A field within another struct comes with a second one of
// that, which readers put together with the first.
func (c Converter) Gap(f shape.Field) (int, shape.Writer) {
	if len(f.Path) == 0 {
		return 0, func(dst []byte, v *shape.Value) []byte { return c.appendWhole(dst, f.Schema, v) }
	}
	last := c.field(f.Path[len(f.Path)-1]+1, f.Schema)
	return 0, func(dst []byte, v *shape.Value) []byte { return c.appendWithin(dst, f.Path, &last, v) }
}

func (c Converter) appendWithin(dst []byte, path []int, f *field, v *shape.Value) []byte {
	if len(path) == 1 {
		return c.append(dst, f, v)
	}
	outer := field{tag: uint64(path[0]+1)<<3 | asBytes}
	dst, start := outer.open(dst)
	return shape.Sized(c.appendWithin(dst, path[1:], f, v), start)
}

// Compile implements [shape.Printer].
func (c Converter) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	session := compiler{Converter: c, cells: map[*shape.Node][]shape.Cell{}}
	return printing.CompileRegistered(topic, nodes, c.front, session.program)
}

// compiler compiles the nodes of a table, which have most of their parts in common.
type compiler struct {
	Converter

	shape.Builder
	cells map[*shape.Node][]shape.Cell // columns beside each other, by the first
	depth int                          // of the struct that is written
	late  []shape.Late                 // within others: they come last
}

func (c *compiler) program(front []byte, n *shape.Node) *shape.Program {
	c.Builder, c.late = shape.Builder{}, nil
	if n.Source == nil {
		c.Begin(front)
		c.fields(n)
		for _, late := range c.late {
			c.Late(nil, late)
		}
		return c.Program()
	}
	return printing.CompileValue(n, func(dst []byte, r *shape.Row) []byte {
		return c.appendWhole(append(dst, front...), n.Schema, &r.Whole)
	})
}

// fields writes a struct that is made of its parts. Columns that stand beside each other
// are one step, which nodes of other records may have, too.
func (c *compiler) fields(n *shape.Node) {
	for i := 0; i < len(n.Parts); {
		count := shape.LeadingColumns(n.Parts[i:])
		if count == 0 {
			c.node(c.field(i+1, n.Schema.Fields[i].Schema), n.Parts[i])
			i++
			continue
		}
		run := c.cells[n.Parts[i]]
		if len(run) != count {
			run = make([]shape.Cell, count)
			for k, part := range n.Parts[i : i+count] {
				run[k] = c.cell(c.field(i+k+1, part.Schema), part.Source.(*shape.Column))
			}
			c.cells[n.Parts[i]] = run
		}
		c.Cells(n.Parts[i].Source.(*shape.Column).Image, run)
		i += count
	}
}

// node writes a field that is no column.
func (c *compiler) node(f field, n *shape.Node) {
	write := func(dst []byte, v *shape.Value) []byte { return c.append(dst, &f, v) }
	switch from := n.Source.(type) {
	case nil:
		c.Text(f.appendTag(nil)...)
		c.Open()
		c.depth++
		c.fields(n)
		c.depth--
		c.Close()
	case *shape.Column: // [compiler.fields] has them
	case shape.Constant:
		c.Text(write(nil, &from.Value)...)
	case shape.Number:
		c.FactNumber(from, write(nil, &shape.Value{}), func(dst []byte, n int64) []byte {
			if f.schema.Kind == shape.String {
				var digits [20]byte
				return write(dst, &shape.Value{Kind: shape.String, Bytes: strconv.AppendInt(digits[:0], n, 10)})
			}
			return write(dst, new(shape.Integer(f.schema.Kind, n)))
		})
	case shape.Word:
		c.FactWord(from, write(nil, &shape.Value{}), func(dst []byte, text string) []byte { return write(dst, new(shape.Text(text))) })
	case shape.Computed:
		c.Computed(from, write)
	case shape.RowNumber:
		c.Number(func(dst []byte, n int64) []byte { return write(dst, new(shape.Integer(f.schema.Kind, n))) })
	case shape.Late:
		if c.depth > 0 {
			c.late = append(c.late, from)
			return
		}
		c.Late(nil, from)
	}
}

// cell compiles a column.
func (c Converter) cell(f field, from *shape.Column) shape.Cell {
	keep := c
	keep.KeepNulls = true
	if f.schema.Name == shape.TimeName && !f.schema.Optional {
		column := *from
		column.Misfit = errTime
		from = &column
	}
	return shape.NewCell(nil, from, c.encoder(f, from.Reading), c.append(nil, &f, &from.Null),
		func(dst []byte, v *shape.Value) []byte { return keep.append(dst, &f, v) })
}
