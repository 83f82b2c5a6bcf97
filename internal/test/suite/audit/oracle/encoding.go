package oracle

import (
	"fmt"
	"strings"

	"cdcd/internal/test/env/sqlgen"
)

// Format is the configuration that determines the encodings.
type Format string

// The formats are all JSON.
const (
	Init       Format = "init"       // the choices of cdcd init
	Debezium   Format = "debezium"   // Debezium's defaults
	Schemaless Format = "schemaless" // the same, with schemas.enable=false
)

// Encoding is what a consumer must know to read a field.
type Encoding struct {
	kind  string // a key of decoders
	scale int    // the decimal places of an unscaled number
}

// Kind groups the column types that differ only in their sizes.
func Kind(c *sqlgen.Column) string {
	switch t := c.DataType; {
	case t == "json", t == "vector":
		return t
	case !sqlgen.Keyable(t):
		return "geometry"
	case strings.HasSuffix(t, "int"):
		return "integer"
	case strings.HasSuffix(t, "char"), strings.HasSuffix(t, "text"):
		return "text"
	case strings.HasSuffix(t, "binary"), strings.HasSuffix(t, "blob"):
		return "bytes"
	}
	return c.DataType
}

// Size returns the numbers of a type such as DECIMAL(10,2). An absent one is 0.
func Size(c *sqlgen.Column) (length, scale int) {
	_, _ = fmt.Sscanf(c.ColumnType, c.DataType+"(%d,%d", &length, &scale)
	return length, scale
}

// Encoding returns the documented encoding of a column.
func (f Format) Encoding(c *sqlgen.Column) Encoding {
	length, scale := Size(c)
	switch kind := Kind(c); {
	case kind == "bit" && length == 1:
		return Encoding{kind: "boolean"}
	case kind == "year", kind == "bit" && f == Init:
		return Encoding{kind: "integer"}
	case kind == "enum", kind == "set":
		return Encoding{kind: "text"}
	case f == Init:
	case c.ColumnType == "tinyint(1)": // information_schema does not show whether it was declared as BOOL
		return Encoding{kind: "boolean or integer"}
	case kind == "decimal":
		return Encoding{"unscaled", scale}
	case kind == "date":
		return Encoding{kind: "days"}
	case kind == "time":
		return Encoding{kind: "duration"}
	case kind == "datetime" && length <= 3:
		return Encoding{kind: "milliseconds"}
	case kind == "datetime":
		return Encoding{kind: "microseconds"}
	}
	return Encoding{kind: Kind(c)}
}

// schema is a schema of Kafka Connect's JsonConverter.
type schema struct {
	Field, Type, Name string
	Fields            []schema
	Parameters        struct {
		Scale int `json:",string"`
	}
}

// field returns the zero schema if there is no such field.
func (s schema) field(name string) schema {
	for _, f := range s.Fields {
		if f.Field == name {
			return f
		}
	}
	return schema{}
}

// declaredKinds maps the name of a schema, or else its type, to the encoding.
var declaredKinds = map[string]string{
	"org.apache.kafka.connect.data.Decimal": "unscaled", "io.debezium.data.Bits": "bit",
	"io.debezium.time.Date": "days", "io.debezium.time.MicroTime": "duration",
	"io.debezium.time.Timestamp": "milliseconds", "io.debezium.time.MicroTimestamp": "microseconds",
	"io.debezium.time.Year": "integer", "boolean": "boolean", "int16": "integer", "int32": "integer", "int64": "integer", "float": "float",
}
