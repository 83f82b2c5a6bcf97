package plain

import (
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// appender appends a value of a schema. It says in late where a value belongs that is
// known late.
type appender func(dst []byte, s *shape.Schema, v *shape.Value, late *int) []byte

// compile returns programs that make each value first, and write it then.
func compile(write appender, nodes []*shape.Node) []*shape.Program {
	programs := make([]*shape.Program, len(nodes))
	for i, n := range nodes {
		programs[i] = printing.CompileValue(n, func(dst []byte, r *shape.Row) []byte { return write(dst, n.Schema, &r.Whole, &r.Late) })
	}
	return programs
}

// writer returns what writes whole values of a schema.
func writer(write appender, s *shape.Schema) shape.Writer {
	return func(dst []byte, v *shape.Value) []byte { return write(dst, s, v, new(int)) }
}
