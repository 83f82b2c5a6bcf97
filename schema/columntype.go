package schema

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// typeNames maps the first word of a type name to its Type. Source: sql/sql_yacc.yy, rule
// "type", in MySQL and MariaDB.
var typeNames = map[string]Type{
	"BOOL": TypeBool, "BOOLEAN": TypeBool,
	"TINYINT": TypeTinyInt, "INT1": TypeTinyInt,
	"SMALLINT": TypeSmallInt, "INT2": TypeSmallInt,
	"MEDIUMINT": TypeMediumInt, "MIDDLEINT": TypeMediumInt, "INT3": TypeMediumInt,
	"INT": TypeInt, "INTEGER": TypeInt, "INT4": TypeInt,
	"BIGINT": TypeBigInt, "INT8": TypeBigInt, "SERIAL": TypeBigInt,
	"FLOAT": TypeFloat, "FLOAT4": TypeFloat,
	"DOUBLE": TypeDouble, "FLOAT8": TypeDouble, "REAL": TypeReal,
	"DECIMAL": TypeDecimal, "DEC": TypeDecimal, "NUMERIC": TypeDecimal, "FIXED": TypeDecimal,
	"BIT": TypeBit, "YEAR": TypeYear,
	"DATE": TypeDate, "TIME": TypeTime, "DATETIME": TypeDatetime, "TIMESTAMP": TypeTimestamp,
	"CHAR": TypeChar, "CHARACTER": TypeChar, "NCHAR": TypeChar, "NATIONAL": TypeChar,
	"VARCHAR": TypeVarchar, "VARCHARACTER": TypeVarchar, "NVARCHAR": TypeVarchar,
	"TINYTEXT": TypeTinyText, "TEXT": TypeText, "MEDIUMTEXT": TypeMediumText, "LONGTEXT": TypeLongText,
	"LONG":   TypeMediumText,
	"BINARY": TypeBinary, "VARBINARY": TypeVarbinary,
	"TINYBLOB": TypeTinyBlob, "BLOB": TypeBlob, "MEDIUMBLOB": TypeMediumBlob, "LONGBLOB": TypeLongBlob,
	"ENUM": TypeEnum, "SET": TypeSet, "JSON": TypeJSON,
	"GEOMETRY": TypeGeometry, "POINT": TypePoint, "LINESTRING": TypeLineString, "POLYGON": TypePolygon,
	"MULTIPOINT": TypeMultiPoint, "MULTILINESTRING": TypeMultiLineString, "MULTIPOLYGON": TypeMultiPolygon,
	"GEOMETRYCOLLECTION": TypeGeometryCollection, "GEOMCOLLECTION": TypeGeometryCollection,
	"XMLTYPE": TypeLongText, // MariaDB
	"VECTOR":  TypeVector, "UUID": TypeUUID, "INET4": TypeInet4, "INET6": TypeInet6,
}

// typeSuffixes lists the multi-word type names and their types.
var typeSuffixes = []struct {
	first  []string
	suffix []string
	typ    Type
}{
	{[]string{"DOUBLE", "FLOAT8"}, []string{"PRECISION"}, TypeDouble},
	{[]string{"LONG"}, []string{"VARBINARY"}, TypeMediumBlob},
	{[]string{"LONG"}, []string{"VARCHARACTER"}, TypeMediumText},
	{[]string{"LONG"}, []string{"VARCHAR"}, TypeMediumText},
	{[]string{"LONG"}, []string{"CHARACTER", "VARYING"}, TypeMediumText},
	{[]string{"LONG"}, []string{"CHAR", "VARYING"}, TypeMediumText},
	{[]string{"NATIONAL"}, []string{"CHARACTER", "VARYING"}, TypeVarchar},
	{[]string{"NATIONAL"}, []string{"CHAR", "VARYING"}, TypeVarchar},
	{[]string{"NATIONAL"}, []string{"VARCHARACTER"}, TypeVarchar},
	{[]string{"NATIONAL"}, []string{"VARCHAR"}, TypeVarchar},
	{[]string{"NATIONAL"}, []string{"CHARACTER"}, TypeChar},
	{[]string{"NATIONAL"}, []string{"CHAR"}, TypeChar},
	{[]string{"NCHAR"}, []string{"VARCHARACTER"}, TypeVarchar},
	{[]string{"NCHAR"}, []string{"VARCHAR"}, TypeVarchar},
	{[]string{"CHAR", "CHARACTER", "NCHAR"}, []string{"VARYING"}, TypeVarchar},
}

var (
	errNoType  = errors.New("unknown column type")
	errMembers = errors.New("cannot parse the ENUM or SET labels")
)

// readType parses the type at the start of tokens, including its parenthesized arguments, into
// note. It returns the number of tokens consumed.
func (r *rewriter) readType(note *columnNote, tokens []token) (int, error) {
	c := &note.column
	first, before := r.standardType(tokens)
	if first == "" {
		return 0, errNoType
	}
	tokens = tokens[before:]
	c.Type, c.TypeText, c.Length, c.Scale = typeNames[first], first, -1, -1
	if c.Type == TypeUnknown {
		return 0, errNoType
	}
	n := 1 + c.readSuffix(first, tokens[1:])
	size := parenLen(tokens[n:])
	if size == 0 {
		return before + n, nil
	}
	inside := tokens[n+1 : n+size-1]
	if c.Type == TypeEnum || c.Type == TypeSet {
		return before + n + size, note.readMembers(inside, r.mode)
	}
	return before + n + size, c.readSize(inside)
}

// readSuffix parses the remaining words of a multi-word type name and returns their count.
func (c *Column) readSuffix(first string, tokens []token) int {
	for _, s := range typeSuffixes {
		if slices.Contains(s.first, first) && startsWith(tokens, s.suffix...) {
			c.Type = s.typ
			c.TypeText += " " + strings.Join(s.suffix, " ")
			return len(s.suffix)
		}
	}
	return 0
}

// readSize parses the numbers in "(10)" or "(10,2)". The fractional precision of a temporal
// type is stored in Scale.
func (c *Column) readSize(inside []token) error {
	numbers := make([]int, 0, 2)
	for i, t := range inside {
		if i%2 == 1 && t.is(",") {
			continue
		}
		whole, _, _ := strings.Cut(t.text, ".") // the servers ignore a fraction
		n, err := strconv.ParseUint("0"+whole, 10, 32)
		if errors.Is(err, strconv.ErrRange) && c.Type == TypeYear {
			return nil
		}
		if t.kind != tokenNumber || i > 2 || err != nil {
			return fmt.Errorf("the size of type %s is not a number", c.TypeText)
		}
		numbers = append(numbers, int(n))
	}
	switch {
	case len(numbers) == 0:
	case c.Type >= TypeGeometry && c.Type != TypeVector: // MariaDB ignores the size of spatial types, UUID and INET
	case c.Type == TypeTime || c.Type == TypeDatetime || c.Type == TypeTimestamp:
		c.Scale = numbers[0]
	case len(numbers) == 2:
		c.Length, c.Scale = numbers[0], numbers[1]
	default:
		c.Length = numbers[0]
	}
	return nil
}

// readMembers reads the labels of an ENUM or SET.
func (n *columnNote) readMembers(inside []token, mode uint64) error {
	c := &n.column
	c.Members = []string{}
	for i, t := range inside {
		switch raw, isRaw := t.bytesValue(); {
		case i%2 == 1 && t.is(","):
		case i%2 == 0 && t.kind == tokenString:
			c.Members = append(c.Members, t.stringValue(mode))
		case i%2 == 0 && isRaw:
			n.rawLabels = append(n.rawLabels, len(c.Members))
			c.Members = append(c.Members, raw)
		default:
			return errMembers
		}
	}
	return nil
}

// decoder is an optional extension of [Encoder].
type decoder interface {
	// Decode converts text from the named character set to UTF-8.
	Decode(charset, text string) (string, error)
}

// decodeLabels converts the labels with the given indexes from c's character set to UTF-8. Invalid
// bytes become U+FFFD, as in the values of text columns.
func (f *applier) decodeLabels(c *Column, indexes []int) error {
	decoded := map[string]string{}
	for _, i := range indexes {
		raw, unit := c.Members[i], max(map[string]int{"ucs2": 2, "utf16": 2, "utf16le": 2, "utf32": 4}[c.Charset], 1)
		label := strings.Repeat("\x00", (unit-len(raw)%unit)%unit) + raw
		var err error
		switch d, ok := f.ddl.Literals.(decoder); {
		case c.Charset == "binary", strings.HasPrefix(c.Charset, "utf8"):
		case ok:
			label, err = d.Decode(c.Charset, label)
		case unit > 1 || !isASCII(label):
			err = errMembers
		}
		label = string([]rune(label))
		if other, taken := decoded[label]; err != nil || (taken && other != raw) {
			return fmt.Errorf("%w: a hexadecimal label is not distinct text in character set %s", ErrDDL, c.Charset)
		}
		c.Members[i], decoded[label] = label, raw
	}
	return nil
}

// isCharacter reports whether the type has a character set.
func (t Type) isCharacter() bool {
	switch t {
	case TypeChar, TypeVarchar, TypeTinyText, TypeText, TypeMediumText, TypeLongText, TypeEnum, TypeSet:
		return true
	default:
		return false
	}
}

// binaryType returns the type that t becomes with CHARACTER SET binary.
func (t Type) binaryType() Type {
	switch t {
	case TypeChar:
		return TypeBinary
	case TypeVarchar:
		return TypeVarbinary
	case TypeTinyText:
		return TypeTinyBlob
	case TypeText:
		return TypeBlob
	case TypeMediumText:
		return TypeMediumBlob
	case TypeLongText:
		return TypeLongBlob
	default:
		return t
	}
}
