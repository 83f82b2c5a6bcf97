package format

import (
	"cdcd/event"
	"cdcd/sink/shape"
)

// vectorColumn maps VECTOR to an array of floats.
// Source: io.debezium.data.vector.FloatVector.
func vectorColumn() column {
	s := shape.Logical(shape.Array, "io.debezium.data.FloatVector")
	s.Items = shape.Plain(shape.Float32)
	return column{
		schema:   *s,
		accepts:  shape.KindsOf(event.Vector),
		streamed: shape.VectorReading{},
		zero:     shape.List(),
	}
}
