package format

import (
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// timestampColumn maps TIMESTAMP to ISO 8601 in UTC. A streamed value has as many fractional
// digits as the column, whereas a snapshot value omits trailing zeros. The zero timestamp
// becomes NULL.
// Source: io.debezium.time.ZonedTimestamp.
func (enc *Encoder) timestampColumn(c *schema.Column) column {
	if enc.cfg.TimeMode == TimeStructured {
		return structuredTimestamp(c)
	}
	digits := max(c.Scale, 0)
	return column{
		schema:  *shape.Logical(shape.String, zonedTimestamp),
		accepts: shape.KindsOf(event.Timestamp),
		streamed: shape.ComputedReading{Kind: shape.String, Plain: true, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
			if v.Num == 0 {
				return dst, false
			}
			return event.CivilAt(v.Int64()).AppendInstant(dst, digits), true
		}},
		snapshot: shape.ComputedReading{Kind: shape.String, Plain: true, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
			if v.Num == 0 {
				return dst, false
			}
			return appendInstant(dst, v.Int64()), true
		}},
		literal: timestampLiteral,
		zero:    shape.Text("1970-01-01T00:00:00Z"),
	}
}

const zonedTimestamp = "io.debezium.time.ZonedTimestamp"

// timestampLiteral parses the DEFAULT of a TIMESTAMP column as UTC. A zero date (0000-00-00)
// becomes the zero timestamp.
func timestampLiteral(d schema.Default) (event.Value, bool) {
	v, ok := datetimeLiteral(d)
	c := event.UnpackCivil(v.Num)
	if !ok || !c.IsDate() {
		return event.Value{Kind: event.Timestamp}, ok
	}
	return event.Value{Kind: event.Timestamp, Num: uint64(c.Micros())}, true
}
