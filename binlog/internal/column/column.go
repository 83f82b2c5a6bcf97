package column

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/decimal"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// Decoder holds the decoding function of one column and its parameters. Fields that the
// function does not use are zero.
type Decoder struct {
	Name     string
	Decode   decodeFunc
	fastPath fastPath
	kind     event.Kind // the kind that decodeUint, decodeBytes and decodeText return
	size     int        // size in bytes of the value or of its length prefix
	fsp      int        // fractional seconds precision of temporal types
	members  int        // number of ENUM or SET labels
	charset  *charset
	decimal  decimal.Layout
}

// fastPath identifies the decoding functions that [Cursor.FullImage] inlines.
type fastPath uint8

const (
	noFastPath fastPath = iota
	fastInt             // inlined version of decodeInt
	fastUint            // inlined version of decodeUint
	fastBytes           // inlined version of decodeBytes
)

// decodeFunc decodes one non-NULL value from the cursor into v. Errors never contain the value.
type decodeFunc func(c *Decoder, r *Cursor, v *event.Value) error

var errColumnType = problem.New("table.definition", "the column type in the binlog does not match the table definition stored by cdcd")

// Compile returns the decoder for column i.
func Compile(def *schema.Column, w schema.WireColumn, meta *schema.Metadata, i int) (Decoder, error) {
	if !Fits(def.Type, w.Type) {
		return Decoder{}, fmt.Errorf("%w: binlog type %d, defined as %s", errColumnType, w.Type, def.TypeText)
	}
	if meta != nil {
		if err := checkMetadata(def, w, meta, i); err != nil {
			return Decoder{}, err
		}
	}
	c := Decoder{Name: def.Name}
	if err := c.compile(def, w); err != nil {
		return Decoder{}, err
	}
	return c, nil
}

// CompileWire returns a decoder for a column without a definition. Its values serve only for comparison.
func CompileWire(w schema.WireColumn) (c Decoder, err error) {
	def := schema.Column{Charset: "binary", Scale: int(w.Meta)}
	switch w.Type {
	case schema.WireTime, schema.WireDatetime, schema.WireTimestamp: // on MariaDB, the size depends on the definition
		return c, errColumnType
	case schema.WireNewDecimal:
		def.Length, def.Scale = int(w.Meta>>8), int(w.Meta&0xff)
	}
	err = c.compile(&def, w)
	if w.Type == schema.WireEnum || w.Type == schema.WireSet {
		c.Decode, c.kind = decodeUint, event.Uint
	}
	return c, err
}

// compile chooses the decoding function by the column's type code in the binlog.
func (c *Decoder) compile(def *schema.Column, w schema.WireColumn) error {
	switch w.Type {
	case schema.WireTiny, schema.WireShort, schema.WireInt24, schema.WireLong, schema.WireLongLong:
		c.compileInt(def, w)
	case schema.WireFloat:
		c.Decode, c.kind, c.size = decodeUint, event.Float32, 4
	case schema.WireDouble:
		c.Decode, c.kind, c.size = decodeUint, event.Float64, 8
	case schema.WireNewDecimal:
		return c.compileDecimal(def, w)
	case schema.WireBit:
		return c.compileBit(w)
	case schema.WireYear:
		c.Decode = decodeYear
	case schema.WireEnum, schema.WireSet:
		return c.compileMembers(def, w)
	case schema.WireDate, schema.WireNewDate, schema.WireTime, schema.WireDatetime, schema.WireTimestamp, schema.WireTime2, schema.WireDatetime2, schema.WireTimestamp2:
		return c.compileTemporal(def, w)
	default:
		return c.compileBytes(def, w)
	}
	return nil
}

// Fits reports whether a column of SQL type t may appear in the binlog with type code w.
func Fits(t schema.Type, w uint8) bool {
	switch t {
	case schema.TypeBool, schema.TypeTinyInt:
		return w == schema.WireTiny
	case schema.TypeSmallInt:
		return w == schema.WireShort
	case schema.TypeMediumInt:
		return w == schema.WireInt24
	case schema.TypeInt:
		return w == schema.WireLong
	case schema.TypeBigInt:
		return w == schema.WireLongLong
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal: // FLOAT(25) is stored as DOUBLE, and REAL as either type
		return w == schema.WireFloat || w == schema.WireDouble
	case schema.TypeDecimal:
		return w == schema.WireNewDecimal
	case schema.TypeBit:
		return w == schema.WireBit
	case schema.TypeYear:
		return w == schema.WireYear
	case schema.TypeDate:
		return w == schema.WireDate || w == schema.WireNewDate
	case schema.TypeTime:
		return w == schema.WireTime || w == schema.WireTime2
	case schema.TypeDatetime:
		return w == schema.WireDatetime || w == schema.WireDatetime2
	case schema.TypeTimestamp:
		return w == schema.WireTimestamp || w == schema.WireTimestamp2
	case schema.TypeEnum:
		return w == schema.WireEnum
	case schema.TypeSet:
		return w == schema.WireSet
	case schema.TypeChar, schema.TypeBinary:
		return w == schema.WireString || w == schema.WireVarString
	case schema.TypeVarchar, schema.TypeVarbinary: // without strict sql_mode, an oversized VARCHAR becomes TEXT
		return w == schema.WireVarchar || w == schema.WireVarString || w == schema.WireVarcharCompressed || isBlob(w)
	case schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText,
		schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob:
		return isBlob(w)
	case schema.TypeJSON: // MariaDB stores JSON as LONGTEXT
		return w == schema.WireJSON || isBlob(w)
	case schema.TypeGeometry, schema.TypePoint, schema.TypeLineString, schema.TypePolygon, schema.TypeMultiPoint,
		schema.TypeMultiLineString, schema.TypeMultiPolygon, schema.TypeGeometryCollection:
		return w == schema.WireGeometry
	case schema.TypeVector: // MariaDB logs VECTOR as VARBINARY
		return w == schema.WireVector || w == schema.WireVarchar
	case schema.TypeUUID, schema.TypeInet4, schema.TypeInet6:
		return w == schema.WireString
	case schema.TypeUnknown:
	}
	return false
}

func isBlob(w uint8) bool {
	switch w {
	case schema.WireBlob, schema.WireTinyBlob, schema.WireMediumBlob, schema.WireLongBlob, schema.WireBlobCompressed:
		return true
	}
	return false
}

// checkMetadata compares the column definition with the table map's optional metadata. A
// mismatch means that a DDL statement was missed.
func checkMetadata(def *schema.Column, w schema.WireColumn, meta *schema.Metadata, i int) error {
	if meta.Unsigned != nil && IsNumeric(w.Type) && w.Type != schema.WireYear &&
		meta.Unsigned[i] != (def.Unsigned || def.Zerofill) {
		return fmt.Errorf("%w: the binlog and the definition disagree on whether the column is UNSIGNED", errColumnType)
	}
	if meta.Collations == nil || !isText(def.Type) {
		return nil
	}
	if c := meta.Collations[i]; c != 0 && (c == BinaryCollation) != isBinary(def) {
		return fmt.Errorf("%w: the binlog and the definition disagree on whether the column is text or binary", errColumnType)
	}
	return nil
}

// IsNumeric reports whether binlog type code t is numeric, meaning that TABLE_MAP metadata has
// a signedness bit for such columns.
func IsNumeric(t uint8) bool {
	switch t {
	case schema.WireTiny, schema.WireShort, schema.WireInt24, schema.WireLong, schema.WireLongLong,
		schema.WireDecimal, schema.WireNewDecimal, schema.WireFloat, schema.WireDouble, schema.WireYear:
		return true
	}
	return false
}

// BinaryCollation is the id of the collation "binary".
const BinaryCollation = 63
