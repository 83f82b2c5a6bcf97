package snapshot

import (
	"errors"
	"fmt"

	"cdcd/event"
	"cdcd/schema"
)

var (
	errColumnType = errors.New("unsupported column type for a snapshot")
	errLength     = errors.New("invalid value length for the column type in the snapshot query's result")
	errKeyText    = errors.New("a key value cannot be converted to UTF-8 without loss, so the snapshot cannot read the rows in key order; correct the value, or convert the column to utf8mb4")
)

// textColumn describes how to select one column and decode its text values. Fields that do not
// apply to the column's type are zero.
type textColumn struct {
	name       string
	expression string
	decode     decodeFunc
	kind       event.Kind // the kind of value that decodeBytes returns
	size       int        // the size of an integer or BIT value in bytes
	fsp        int        // fraction digits of temporal types
	members    int        // the number of ENUM or SET members
	decimal    decimalShape
	nullErr    error // the error to return for NULL; nil if NULL is valid
	emptyErr   error // the same for an empty JSON value
}

// decodeFunc decodes the text of a non-NULL value into v. Errors never contain the value.
type decodeFunc func(c *textColumn, text []byte, scratch *[]byte, v *event.Value) error

// compile chooses the SELECT expression and the decoding function for the column's type.
func (c *textColumn) compile(def *schema.Column) error {
	c.name, c.expression = def.Name, schema.QuoteName(def.Name)
	switch def.Type {
	case schema.TypeBool, schema.TypeTinyInt, schema.TypeSmallInt, schema.TypeMediumInt, schema.TypeInt, schema.TypeBigInt:
		c.compileInt(def)
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal:
		c.compileFloat(def)
	case schema.TypeDecimal:
		return c.compileDecimal(def)
	case schema.TypeBit:
		return c.compileBit(def)
	case schema.TypeEnum, schema.TypeSet:
		c.compileMembers(def)
	case schema.TypeYear, schema.TypeDate, schema.TypeTime, schema.TypeDatetime, schema.TypeTimestamp:
		return c.compileTemporal(def)
	case schema.TypeUnknown:
		return fmt.Errorf("%w: %s; exclude the table, or report a bug", errColumnType, def.TypeText)
	default:
		c.compileBytes(def)
	}
	return nil
}

// makeExact changes the column's SELECT expression to return the exact stored value, for
// example an unrounded FLOAT. Key columns need this, because the next query starts after the
// last key read.
func (c *textColumn) makeExact(def *schema.Column) {
	switch def.Type {
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal:
		c.expression += "+0e0"
	case schema.TypeChar, schema.TypeVarchar, schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText:
		c.makeExactString(def.Charset)
	case schema.TypeEnum, schema.TypeSet:
		c.expression = schema.QuoteName(def.Name)
		c.selectMemberNumber(def)
	default:
	}
}

// makeExactString guards against key strings that change when converted to UTF-8 and back. Such
// strings occur in character sets with duplicate characters or unassigned bytes. Starting the
// next query from a changed key would skip rows or read them endlessly. The SELECT expression
// therefore returns NULL for such a key, and decoding fails with errKeyText.
func (c *textColumn) makeExactString(charset string) {
	switch charset {
	case "utf8mb4", "utf8mb3", "latin1", "ucs2", "utf16", "utf16le", "utf32": // these convert to UTF-8 and back without loss
		return
	}
	name := c.expression
	c.expression = "IF(CAST(CONVERT(CONVERT(" + name + " USING utf8mb4) USING " + charset + ") AS BINARY)=CAST(" + name + " AS BINARY)," + name + ",NULL)"
	c.nullErr = errKeyText
}
