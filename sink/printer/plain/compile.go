package plain

import (
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// appender appends a value with schema s. If the value contains transaction metadata, which is
// inserted after encoding, it sets *late to the offset in dst where that belongs.
type appender func(dst []byte, s *shape.Schema, v *shape.Value, late *int) []byte

// compileNodes returns programs that evaluate a whole value and then encode it.
func compileNodes(write appender, nodes []*shape.Node) []*shape.Program {
	programs := make([]*shape.Program, len(nodes))
	for i, n := range nodes {
		programs[i] = printing.CompileValue(n, func(dst []byte, r *shape.Row) []byte { return write(dst, n.Schema, &r.Whole, &r.Late) })
	}
	return programs
}

// newWriter returns a writer for values with schema s.
func newWriter(write appender, s *shape.Schema) shape.Writer {
	return func(dst []byte, v *shape.Value) []byte { return write(dst, s, v, new(int)) }
}
