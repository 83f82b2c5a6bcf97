package contract

import (
	"math"
	"strconv"

	"cdcd/internal/base/decimal"
	"cdcd/schema"
)

// holds reports whether t represents the values of column c without loss. The result must not
// depend on how a type is spelled, because DDL and SHOW CREATE TABLE differ in that.
func (t Type) holds(c *schema.Column) bool {
	narrowest := narrowestType(c)
	switch {
	case t == narrowest:
		return true
	case t.Kind == Boolean: // MySQL omits the width of TINYINT(1) UNSIGNED, so any width is allowed
		return c.Type == schema.TypeBool || c.Type == schema.TypeTinyInt || magnitudeBits(c) == 1
	case t.Kind == Bytes:
		return c.Type == schema.TypeBit
	case t.Kind == JSON: // MariaDB's JSON is an alias
		return c.Type == schema.TypeLongText
	case magnitudeBits(c) > 0:
		return t.holdsIntegers(magnitudeBits(c))
	case narrowest.Kind == Decimal:
		return t.holdsDecimals(narrowest.Precision-narrowest.Scale, narrowest.Scale)
	}
	return t.Kind == map[Kind]Kind{Float32: Float64, JSON: String, Date: Timestamp}[narrowest.Kind]
}

func (t Type) holdsIntegers(bits int) bool {
	digits := len(strconv.FormatUint(math.MaxUint64>>(64-bits), 10))
	return bits <= map[Kind]int{Int32: 31, Int64: 63, Float32: 24, Float64: 53}[t.Kind] || t.holdsDecimals(digits, 0)
}

func (t Type) holdsDecimals(integerDigits, scale int) bool {
	if t.Kind == Decimal {
		return t.Scale >= scale && t.Precision-t.Scale >= integerDigits
	}
	return t.Kind == String || (scale == 0 && integerDigits <= map[Kind]int{Int32: 9, Int64: 18}[t.Kind])
}

// magnitudeBits returns the bits of an integer column without its sign, or 0 for other columns.
func magnitudeBits(c *schema.Column) int {
	switch c.Type {
	case schema.TypeBit:
		return min(max(c.Length, 1), 64)
	case schema.TypeYear:
		return 12 // up to 2155
	}
	bits := map[schema.Type]int{
		schema.TypeBool: 8, schema.TypeTinyInt: 8, schema.TypeSmallInt: 16, schema.TypeMediumInt: 24, schema.TypeInt: 32, schema.TypeBigInt: 64,
	}[c.Type]
	if bits > 0 && !c.Unsigned {
		bits--
	}
	return bits
}

// narrowestType returns the closest type that holds column c. It is zero for an unknown type.
func narrowestType(c *schema.Column) Type {
	switch bits := magnitudeBits(c); {
	case bits == 64:
		return Type{Kind: Decimal, Precision: 20}
	case bits >= 32:
		return Type{Kind: Int64}
	case bits > 0:
		return Type{Kind: Int32}
	}
	switch c.Type {
	case schema.TypeDecimal:
		precision, scale := decimal.Declared(c)
		return Type{Decimal, precision, scale}
	case schema.TypeFloat:
		if c.Length > 24 && c.Scale < 0 { // the server stores FLOAT(25) as DOUBLE
			return Type{Kind: Float64}
		}
		return Type{Kind: Float32}
	case schema.TypeDouble, schema.TypeReal:
		return Type{Kind: Float64}
	case schema.TypeDate:
		return Type{Kind: Date}
	case schema.TypeTime:
		return Type{Kind: Time}
	case schema.TypeDatetime, schema.TypeTimestamp:
		return Type{Kind: Timestamp}
	case schema.TypeJSON:
		return Type{Kind: JSON}
	case schema.TypeChar, schema.TypeVarchar, schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText,
		schema.TypeEnum, schema.TypeSet, schema.TypeUUID, schema.TypeInet4, schema.TypeInet6:
		return Type{Kind: String}
	case schema.TypeBinary, schema.TypeVarbinary, schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob,
		schema.TypeGeometry, schema.TypePoint, schema.TypeLineString, schema.TypePolygon, schema.TypeMultiPoint,
		schema.TypeMultiLineString, schema.TypeMultiPolygon, schema.TypeGeometryCollection, schema.TypeVector:
		return Type{Kind: Bytes}
	}
	return Type{}
}
