package format

import (
	"fmt"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - A default that cannot be converted, such as an empty BIT literal or a date with
//     time.precision.mode=structured, is omitted from the schema; Debezium fails.
//   - In snapshots, a ZEROFILL value wider than its display width is written, and MariaDB's YEAR 0
//     is 2000; Debezium fails. With structured, MariaDB's DATETIME keeps the year 0 instead of 1.
//   - BINARY(0) on MySQL is empty, without padding.

// column maps a table column to a Kafka Connect field. The constructor for each type family
// sets the type-specific fields, and [Encoder.compileColumn] applies the nullability and the
// DEFAULT clause.
type column struct {
	schema  shape.Schema
	field   string
	accepts shape.Kinds // the kinds of row values that are valid for this column

	streamed shape.Reading
	// snapshot converts snapshot values and DEFAULT values. If nil, column.streamed converts
	// them.
	snapshot shape.Reading
	// restreamed converts a snapshot value as if it had come from the binlog. It is set only if
	// the binlog represents the value differently. If nil, column.streamed is used.
	restreamed shape.Reading

	// required is an optional conversion for NOT NULL columns. It overrides column.streamed and
	// column.snapshot.
	required shape.Reading
	// errInvalid is the error for an invalid value in a NOT NULL column. If errInvalid is nil,
	// invalid values are treated as NULL.
	errInvalid error

	// literal parses a DEFAULT clause, and returns false if it is invalid. literal is nil if
	// Debezium drops the defaults of this type.
	literal func(d schema.Default) (event.Value, bool)
	// exactLiteral parses a DEFAULT clause as the server does, rather than as Debezium does. If
	// nil, column.literal is used.
	exactLiteral func(d schema.Default) (event.Value, bool)
	zero         shape.Value  // replaces NULL in a NOT NULL column without a default
	placeholder  *shape.Value // placeholder for a value that the row image omits; nil if the type has none
	null         shape.Value  // published for NULL and for values that cannot be converted
	fallback     *shape.Value // a custom converter's replacement for NULL, if any

	unknownBefore *shape.Value // if set, replaces zero for a value that the before image omits
	hasOwnDefault bool         // the constructor has applied the DEFAULT clause, and NULL stays null
	mergesValues  bool         // a date pattern writes different values as the same text
	mergesZero    bool         // a date pattern writes the zero date as the epoch or the default
}

// applyNotNull makes a NOT NULL column convert its values with col.required, if set. Such a
// column needs its own conversion because it cannot publish an invalid value as NULL.
func (col *column) applyNotNull(c *schema.Column) {
	if c.Nullable || col.required == nil {
		col.errInvalid = nil
		return
	}
	col.streamed, col.snapshot = col.required, col.required
}

// compileColumn builds the Kafka Connect schema and the value conversions for a table column.
// An error names the column.
// Source: BinlogValueConverters.schemaBuilder, TableSchemaBuilder.addField.
func (enc *Encoder) compileColumn(id schema.ID, c *schema.Column) (column, error) {
	col, err := enc.columnForType(id, c)
	if err != nil {
		return column{}, err
	}
	col.schema.Optional = col.schema.Optional || c.Nullable
	col.field = shape.AdjustFieldName(string(enc.cfg.FieldNames), c.Name)
	if enc.comments && c.Commented() {
		col.schema.Doc = &c.Comment
	}
	if col.snapshot == nil {
		col.snapshot = col.streamed
	}
	if col.hasOwnDefault {
		return col, nil
	}
	col.setDefault(c)
	col.applyNotNull(c)
	col.setNull(c)
	return col, nil
}

// readValue converts a value that is not part of a row, such as a default.
func readValue(r shape.Reading, v event.Value) shape.Value { return r.Read(&v, new(shape.Arena)) }

// setDefault converts the DEFAULT clause like a snapshot value. If the result is null, a
// nullable column gets no default, and a NOT NULL column gets the type's zero value. A clause
// that cannot be parsed, such as CURRENT_TIMESTAMP for an integer on MariaDB, gives no default.
// Source: BinlogDefaultValueConverter, TableSchemaBuilder.
func (col *column) setDefault(c *schema.Column) {
	if col.literal == nil {
		return
	}
	d := c.Default
	switch d.Kind {
	case schema.DefaultLiteral:
	case schema.DefaultNow:
		d.Text = "1970-01-01 00:00:00"
	default:
		return
	}
	v, ok := col.literal(d)
	if !ok {
		return
	}
	def := readValue(col.snapshot, v)
	if def.Null() && !c.Nullable {
		def = col.zero
	}
	if !def.Null() {
		col.schema.Default = &def
	}
}

// setNull chooses the value that is published for NULL. A custom converter's fallback takes
// precedence.
// Source: JdbcValueConverters.convertValue.
func (col *column) setNull(c *schema.Column) {
	switch {
	case col.fallback != nil:
		if col.null = *col.fallback; col.null.Null() {
			col.schema.Default = nil
		} else if col.schema.Default != nil {
			col.schema.Default = col.fallback
		}
	case c.Nullable:
	case col.schema.Default != nil:
		col.null = *col.schema.Default
	default:
		col.null = col.zero
	}
}

// newNode returns a node that reads the column from a row image.
func (col *column) newNode(image shape.Image, index int, r shape.Reading, o substitutes) *shape.Node {
	return &shape.Node{Schema: &col.schema, Source: &shape.Column{
		Image: image, Index: index, Name: col.field, Accepts: col.accepts, Reading: r,
		Null: col.null, Misfit: col.errInvalid, Given: o.serverDefault, Lost: o.placeholder,
	}}
}

// columnForType maps a column with its custom converter, or else with the constructor for its
// type.
func (enc *Encoder) columnForType(id schema.ID, c *schema.Column) (column, error) {
	if enc.cfg.Convert != nil {
		conversion, err := enc.cfg.Convert(id, c)
		if err != nil {
			return column{}, fmt.Errorf("column %s: %w", c.Name, err)
		}
		if conversion.column != nil {
			return conversion.column(enc, c)
		}
	}
	if enc.cfg.ExactValues {
		if col, ok := enc.exactColumn(id, c); ok {
			return col, nil
		}
	}
	switch c.Type {
	case schema.TypeBool:
		return booleanColumn(), nil
	case schema.TypeTinyInt, schema.TypeSmallInt, schema.TypeMediumInt, schema.TypeInt, schema.TypeBigInt:
		return enc.integerColumn(id, c), nil
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal:
		return floatColumn(c), nil
	case schema.TypeDecimal:
		return enc.decimalColumn(c), nil
	case schema.TypeBit:
		return bitColumn(c), nil
	case schema.TypeYear:
		return enc.yearColumn(), nil
	case schema.TypeDate:
		return enc.dateColumn(), nil
	case schema.TypeTime:
		return enc.timeColumn(c), nil
	case schema.TypeDatetime:
		return enc.datetimeColumn(c), nil
	case schema.TypeTimestamp:
		return enc.timestampColumn(c), nil
	case schema.TypeChar, schema.TypeVarchar, schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText:
		return enc.textColumn(), nil
	case schema.TypeBinary, schema.TypeVarbinary, schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob:
		return enc.binaryColumn(c), nil
	case schema.TypeEnum:
		return enc.enumColumn(c), nil
	case schema.TypeSet:
		return enc.setColumn(c), nil
	case schema.TypeJSON:
		return enc.jsonColumn(), nil
	case schema.TypePoint:
		return pointColumn(), nil
	case schema.TypeGeometry, schema.TypeLineString, schema.TypePolygon, schema.TypeMultiPoint,
		schema.TypeMultiLineString, schema.TypeMultiPolygon, schema.TypeGeometryCollection:
		return enc.geometryColumn(), nil
	case schema.TypeVector:
		return vectorColumn(), nil
	case schema.TypeUUID:
		return uuidColumn(), nil
	case schema.TypeInet4:
		return inetColumn(4), nil
	case schema.TypeInet6:
		return inetColumn(16), nil
	case schema.TypeUnknown:
	}
	return column{}, fmt.Errorf("column %s: type %s has no Kafka Connect type", c.Name, c.TypeText)
}
