package format

import (
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// As in Debezium, an empty JSON NOT NULL value becomes {}. On MariaDB, where ADD COLUMN stores such
// values, that includes snapshots, unless the definition came from the server, which prints
// LONGTEXT. If the column has since become nullable, the stream has NULL.

// textColumn returns the schema and value conversion for a character column, such as VARCHAR.
// The values are already in UTF-8.
// Source: JdbcValueConverters.convertString.
func (enc *Encoder) textColumn() column {
	placeholder := shape.Text(enc.cfg.Placeholder)
	return column{
		schema:      shape.Schema{Kind: shape.String},
		accepts:     shape.KindsOf(event.String, event.Binary),
		streamed:    shape.StoredReading{Kind: shape.String},
		literal:     textLiteral,
		zero:        shape.Text(""),
		placeholder: &placeholder,
	}
}

// jsonColumn returns the schema and value conversion for a JSON column. Old servers could write
// an empty document. It becomes NULL, or "{}" in a NOT NULL column.
// Source: io.debezium.data.Json, BinlogValueConverters.convertJson.
func (enc *Encoder) jsonColumn() column {
	col := enc.textColumn()
	col.schema = *shape.Logical(shape.String, "io.debezium.data.Json")
	col.accepts = shape.KindsOf(event.JSON, event.String)
	col.streamed = shape.StoredReading{Kind: shape.String, Document: true}
	col.zero = shape.Text("{}")
	return col
}

// textLiteral returns the text between the quotes of a default, without unescaping it.
func textLiteral(d schema.Default) (event.Value, bool) {
	return event.Value{Kind: event.String, Bytes: []byte(d.Text)}, true
}
