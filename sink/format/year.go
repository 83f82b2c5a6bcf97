package format

import (
	"cdcd/event"
	"cdcd/sink/shape"
)

// yearColumn maps YEAR. Debezium's binlog client reads MySQL's 0000 as 1900, and its JDBC
// driver reads it as 2000 in a snapshot. A default is read as 0, which enable.time.adjuster
// changes to 2000.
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
