package schema

import (
	"math"
	"slices"
)

// The column type codes of a TABLE_MAP event; see [WireColumn]. Source: MySQL
// include/field_types.h, and MariaDB include/mysql_com.h for the two compressed types.
const (
	WireDecimal           = 0 // before MySQL 5.0; no supported server writes it
	WireTiny              = 1
	WireShort             = 2
	WireLong              = 3
	WireFloat             = 4
	WireDouble            = 5
	WireTimestamp         = 7
	WireLongLong          = 8
	WireInt24             = 9
	WireDate              = 10
	WireTime              = 11
	WireDatetime          = 12
	WireYear              = 13
	WireNewDate           = 14
	WireVarchar           = 15
	WireBit               = 16
	WireTimestamp2        = 17
	WireDatetime2         = 18
	WireTime2             = 19
	WireBlobCompressed    = 140
	WireVarcharCompressed = 141
	WireVector            = 242
	WireJSON              = 245
	WireNewDecimal        = 246
	WireEnum              = 247
	WireSet               = 248
	WireTinyBlob          = 249
	WireMediumBlob        = 250
	WireLongBlob          = 251
	WireBlob              = 252
	WireVarString         = 253
	WireString            = 254
	WireGeometry          = 255
)

// matchesWire reports whether w is a valid binlog encoding of the column.
func (c *Column) matchesWire(w WireColumn) bool {
	switch c.Type {
	case TypeBool, TypeTinyInt:
		return w.Type == WireTiny
	case TypeSmallInt:
		return w.Type == WireShort
	case TypeMediumInt:
		return w.Type == WireInt24
	case TypeInt:
		return w.Type == WireLong
	case TypeBigInt:
		return w.Type == WireLongLong
	case TypeYear:
		return w.Type == WireYear
	case TypeDate:
		return w.Type == WireDate || w.Type == WireNewDate
	case TypeTime:
		return c.matchesTime(w, WireTime, WireTime2)
	case TypeDatetime:
		return c.matchesTime(w, WireDatetime, WireDatetime2)
	case TypeTimestamp:
		return c.matchesTime(w, WireTimestamp, WireTimestamp2)
	case TypeFloat, TypeDouble, TypeReal, TypeDecimal, TypeBit:
		return c.matchesNumber(w)
	default:
		return c.matchesString(w)
	}
}

// RejectsRowsOf reports whether [Tracker.Resolve] cannot mistake the rows of o for those of t, even if
// the binlog has no optional metadata. Nullability proves nothing, because an outer join hides it.
func (t *Table) RejectsRowsOf(o *Table) bool {
	return !slices.EqualFunc(t.Columns, o.Columns, func(a, b Column) bool {
		x, y := a.storageType().Type, b.storageType().Type
		switch {
		case x != y:
			return !x.hasOwnWireType() && !y.hasOwnWireType()
		case x == TypeChar, x == TypeVarchar && min(a.maxBytes(), b.maxBytes()) <= math.MaxUint16:
			return a.matchesMaxBytes(b.maxBytes()) || b.matchesMaxBytes(a.maxBytes())
		}
		return true
	})
}

// hasOwnWireType reports whether the binlog uses the type's code for no other type.
func (t Type) hasOwnWireType() bool {
	return (t >= TypeTinyInt && t <= TypeBigInt) || (t >= TypeDecimal && t <= TypeTimestamp) || t == TypeEnum || t == TypeSet
}

// matchesTime reports whether the binlog column w has c's temporal type and fractional-second
// precision. The type codes from before MySQL 5.6 and MariaDB 10.1 carry no precision, so for
// those only the type is compared.
func (c *Column) matchesTime(w WireColumn, old, current uint8) bool {
	return (w.Type == current && int(w.Meta) == max(c.Scale, 0)) || w.Type == old
}

// matchesNumber reports whether the binlog column w has the type and size of c, a
// floating-point, DECIMAL or BIT column. REAL matches both FLOAT and DOUBLE, because its
// meaning depends on sql_mode.
func (c *Column) matchesNumber(w WireColumn) bool {
	switch c.Type {
	case TypeReal:
		return w.Type == WireDouble || w.Type == WireFloat
	case TypeDouble:
		return w.Type == WireDouble
	case TypeFloat:
		if c.Length > 24 && c.Scale < 0 {
			return w.Type == WireDouble
		}
		return w.Type == WireFloat
	case TypeDecimal:
		return w.Type == WireNewDecimal && int(w.Meta) == c.decimalPrecision()<<8|max(c.Scale, 0)
	default:
		return w.Type == WireBit && int(w.Meta>>8)*8+int(w.Meta&0xff) == max(c.Length, 1)
	}
}

// decimalPrecision returns the precision of a DECIMAL, which defaults to 10.
func (c *Column) decimalPrecision() int {
	if c.Length <= 0 {
		return 10
	}
	return c.Length
}

// matchesString reports whether the binlog column w matches c, which has a string type or one
// that the binlog encodes like a string.
func (c *Column) matchesString(w WireColumn) bool {
	switch c.Type {
	case TypeChar, TypeBinary:
		return w.Type == WireString && c.matchesMaxBytes(int(w.Meta))
	case TypeVarchar, TypeVarbinary:
		return c.matchesVarchar(w)
	case TypeUUID, TypeInet6:
		return w.Type == WireString && w.Meta == 16
	case TypeInet4:
		return w.Type == WireString && w.Meta == 4
	case TypeEnum:
		return w.Type == WireEnum && int(w.Meta) == enumBytes(len(c.Members))
	case TypeSet:
		return w.Type == WireSet && int(w.Meta) == setBytes(len(c.Members))
	case TypeJSON:
		return w.Type == WireJSON || isBlob(w) // MariaDB stores JSON as LONGTEXT
	case TypeVector:
		return w.Type == WireVector || w.Type == WireVarchar // MariaDB logs VECTOR columns as VARCHAR
	case TypeTinyText, TypeText, TypeMediumText, TypeLongText, TypeTinyBlob, TypeBlob, TypeMediumBlob, TypeLongBlob:
		// Accept any of TINYBLOB to LONGBLOB, because the server may choose another size than
		// the declared one for TEXT(n) or after CONVERT TO CHARACTER SET.
		return isBlob(w)
	default:
		return w.Type == WireGeometry || isBlob(w)
	}
}

// matchesVarchar reports whether the binlog column w matches c, a VARCHAR or VARBINARY. An
// oversized VARCHAR also matches TEXT, because the server converts it unless sql_mode is
// strict.
func (c *Column) matchesVarchar(w WireColumn) bool {
	switch w.Type {
	case WireVarchar, WireVarString:
		return c.matchesMaxBytes(int(w.Meta))
	case WireVarcharCompressed:
		return true
	}
	return isBlob(w) && c.maxBytes() >= maxMariaDBVarchar // COMPRESSED adds a byte
}

// maxMariaDBVarchar is the maximum size of a VARCHAR in bytes. MySQL allows three more.
const maxMariaDBVarchar = 65532

// matchesMaxBytes reports whether a maximum byte length from the binlog matches the string
// column c. In MariaDB, utf8 means utf8mb3 or utf8mb4 depending on the session's old_mode,
// which is not in the binlog. The lengths of both are accepted, because they decode
// identically.
func (c *Column) matchesMaxBytes(size int) bool {
	return size == c.maxBytes() || (c.Charset == "utf8mb3" && size*charsetWidth("utf8mb3") == c.maxBytes()*charsetWidth("utf8mb4"))
}

// maxBytes returns the maximum size of a string column in bytes.
func (c *Column) maxBytes() int {
	n := c.Length
	if n < 0 {
		n = 1
	}
	if c.Charset == "" {
		return n
	}
	return n * charsetWidth(c.Charset)
}

func isBlob(w WireColumn) bool {
	return (w.Type >= WireTinyBlob && w.Type <= WireBlob) || w.Type == WireBlobCompressed
}

func enumBytes(members int) int {
	if members < 256 {
		return 1
	}
	return 2
}

func setBytes(members int) int {
	n := (members + 7) / 8
	if n > 4 {
		return 8
	}
	return n
}
