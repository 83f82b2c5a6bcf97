package protobuf

import (
	"slices"
	"strconv"

	"cdcd/sink/internal/rowerror"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// Converter writes Protobuf. Its fields are the converter's properties.
type Converter struct {
	Optional  bool // optional.for.nullables
	Wrappers  bool // wrapper.for.nullables
	KeepNulls bool // ignore.default.for.nullables
	Scrub     bool // scrub.invalid.names
	// LegacySchemas generates the same schemas as cdcd 0.2, so that keys stay in their
	// partitions. A different schema would get a new ID, and the ID is part of the key bytes.
	// In 0.2, wrappers.proto lacks json_name, and sibling structs with the same name share one
	// message type.
	LegacySchemas bool
	// Gregorian writes dates before October 1582 as google.type.Date specifies. Confluent's
	// converter uses the Julian calendar for them.
	Gregorian bool
	// Register registers a schema and returns the bytes that precede each encoded key or value,
	// such as the magic byte and schema ID. It is called when a record template is compiled,
	// not for each row. If it is nil, no such bytes are written.
	Register func(Schema) ([]byte, error)
}

var _ shape.Printer = Converter{}

// registerSchema registers the Protobuf schema for s. It returns the bytes that precede each
// message in Confluent's wire format: the result of c.Register, followed by the message
// indexes.
func (c Converter) registerSchema(topic string, s *shape.Schema) ([]byte, error) {
	schema, indexes, err := c.buildSchema(topic, s)
	if err != nil {
		return nil, rowerror.SchemaError{Err: err}
	}
	if c.Register == nil {
		return indexes, nil
	}
	prefix, err := c.Register(schema)
	return slices.Concat(prefix, indexes), err
}

// Writer implements [shape.Printer].
func (c Converter) Writer(topic string, s *shape.Schema) (shape.Writer, error) {
	prefix, err := c.registerSchema(topic, s)
	return func(dst []byte, v *shape.Value) []byte { return c.appendWhole(append(dst, prefix...), s, v) }, err
}

// appendWhole appends a record's key or value as a top-level Protobuf message.
func (c Converter) appendWhole(dst []byte, s *shape.Schema, v *shape.Value) []byte {
	if s.Kind == shape.Struct {
		return c.appendFields(dst, s, v.Items)
	}
	if !isScalar(s) {
		return c.appendLogical(dst, s, v)
	}
	f := wrapperField(s)
	return c.appendField(dst, &f, v)
}

// Gap implements [shape.Printer]. A nested field is written in a second occurrence of its
// enclosing message, which Protobuf readers merge with the first.
func (c Converter) Gap(f shape.Field) (int, shape.Writer) {
	if len(f.Path) == 0 {
		return 0, func(dst []byte, v *shape.Value) []byte { return c.appendWhole(dst, f.Schema, v) }
	}
	last := c.newField(f.Path[len(f.Path)-1]+1, f.Schema)
	return 0, func(dst []byte, v *shape.Value) []byte { return c.appendNested(dst, f.Path, &last, v) }
}

func (c Converter) appendNested(dst []byte, path []int, f *field, v *shape.Value) []byte {
	if len(path) == 1 {
		return c.appendField(dst, f, v)
	}
	outer := field{tag: uint64(path[0]+1)<<3 | wireBytes}
	dst, start := outer.beginDelimited(dst)
	return shape.Sized(c.appendNested(dst, path[1:], f, v), start)
}

// Compile implements [shape.Printer].
func (c Converter) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	comp := compiler{Converter: c, cells: map[*shape.Node][]shape.Cell{}}
	return printing.CompileRegistered(topic, nodes, c.registerSchema, comp.compileProgram)
}

// compiler compiles the key or value templates of a table into programs that write Protobuf.
// The templates share most of their columns, so it caches the column encoders.
type compiler struct {
	Converter

	shape.Builder
	cells map[*shape.Node][]shape.Cell // encoders of adjacent columns, keyed by the first column
	depth int                          // nesting depth of the current struct
	// late holds the transaction metadata fields of nested messages. They are written at the
	// end of the top-level message, so that inserting them changes no length prefix.
	late []shape.Late
}

func (c *compiler) compileProgram(prefix []byte, n *shape.Node) *shape.Program {
	c.Builder, c.late = shape.Builder{}, nil
	if n.Source == nil {
		c.Begin(prefix)
		c.compileFields(n)
		for _, late := range c.late {
			c.Late(nil, late)
		}
		return c.Program()
	}
	return printing.CompileValue(n, func(dst []byte, r *shape.Row) []byte {
		return c.appendWhole(append(dst, prefix...), n.Schema, &r.Whole)
	})
}

// compileFields compiles the fields of a struct. Adjacent columns are encoded in one program
// step. Their encoders are cached, so that the table's other record templates can reuse them.
func (c *compiler) compileFields(n *shape.Node) {
	for i := 0; i < len(n.Parts); {
		count := shape.LeadingColumns(n.Parts[i:])
		if count == 0 {
			c.compileNode(c.newField(i+1, n.Schema.Fields[i].Schema), n.Parts[i])
			i++
			continue
		}
		run := c.cells[n.Parts[i]]
		if len(run) != count {
			run = make([]shape.Cell, count)
			for k, part := range n.Parts[i : i+count] {
				run[k] = c.compileColumn(c.newField(i+k+1, part.Schema), part.Source.(*shape.Column))
			}
			c.cells[n.Parts[i]] = run
		}
		c.Cells(n.Parts[i].Source.(*shape.Column).Image, run)
		i += count
	}
}

// compileNode compiles a field that is not a column.
func (c *compiler) compileNode(f field, n *shape.Node) {
	write := func(dst []byte, v *shape.Value) []byte { return c.appendField(dst, &f, v) }
	switch from := n.Source.(type) {
	case nil:
		c.Text(f.appendTag(nil)...)
		c.Open()
		c.depth++
		c.compileFields(n)
		c.depth--
		c.Close()
	case *shape.Column: // handled by [compiler.compileFields]
	case shape.Constant:
		c.Text(write(nil, &from.Value)...)
	case shape.EventInt:
		c.FactNumber(from, write(nil, &shape.Value{}), func(dst []byte, n int64) []byte {
			if f.schema.Kind == shape.String {
				var digits [20]byte
				return write(dst, &shape.Value{Kind: shape.String, Bytes: strconv.AppendInt(digits[:0], n, 10)})
			}
			return write(dst, new(shape.Integer(f.schema.Kind, n)))
		})
	case shape.EventString:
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

func (c Converter) compileColumn(f field, from *shape.Column) shape.Cell {
	keep := c
	keep.KeepNulls = true
	if f.schema.Name == shape.TimeName && !f.schema.Optional {
		column := *from
		column.Misfit = errTimeOutOfRange
		from = &column
	}
	return shape.NewCell(nil, from, c.columnEncoder(f, from.Reading), c.appendField(nil, &f, &from.Null),
		func(dst []byte, v *shape.Value) []byte { return keep.appendField(dst, &f, v) })
}
