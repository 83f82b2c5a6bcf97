package plain

import (
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// appender appends a value with schema s to dst. Transaction metadata is inserted later, after
// encoding. If the value has such metadata, the appender sets *late to the insertion offset in
// dst.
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
