package format

import (
	"cdcd/event"
	"cdcd/sink/shape"
)

// yearColumn maps YEAR. As in Debezium, the result for the year 0000 depends on its origin:
//   - From the binlog, it is 1900.
//   - From a snapshot (JDBC in Debezium), it is 2000.
//   - From a DEFAULT clause, it is 0, or 2000 with enable.time.adjuster.
//
// Source: io.debezium.time.Year, BinlogValueConverters.convertYearToInt, and
// SqlDateValueFactory.createFromYear of Connector/J.
func (enc *Encoder) yearColumn() column {
	return column{
		schema:  *shape.Logical(shape.Int32, "io.debezium.time.Year"),
		accepts: shape.KindsOf(event.Year, event.Int, event.Uint),
		streamed: shape.IntegerReading{Kind: shape.Int32, Get: func(v *event.Value) (int64, bool) {
			if v.Num == 0 {
				return 1900, true
			}
			return int64(enc.adjustYear(int(v.Num))), true
		}},
		snapshot: shape.IntegerReading{Kind: shape.Int32, Get: func(v *event.Value) (int64, bool) {
			if v.Kind == event.Year && v.Num == 0 {
				return 2000, true
			}
			return int64(enc.adjustYear(int(v.Num))), true
		}},
		literal: integerLiteral,
		zero:    shape.Integer(shape.Int32, 0),
	}
}
