package unlogged

import (
	"math"
	"slices"
	"strings"

	"cdcd/schema"
)

// conversion is the effect of a new column definition on the existing values.
type conversion uint8

const (
	keeps   conversion = iota
	narrows            // a value that does not fit is an error in strict mode, and changes otherwise
	changes
)

func (c conversion) onlyIf(condition bool) conversion {
	if condition {
		return c
	}
	return keeps
}

// family returns one type for all types with the same kind of value.
func family(t schema.Type, flavor schema.Flavor) schema.Type {
	switch {
	case t >= schema.TypeBool && t <= schema.TypeBigInt:
		return schema.TypeInt
	case t == schema.TypeFloat, t == schema.TypeReal:
		return schema.TypeDouble
	case t >= schema.TypeChar && t <= schema.TypeLongText, t == schema.TypeJSON && flavor == schema.FlavorMariaDB:
		return schema.TypeText
	case t >= schema.TypeBinary && t <= schema.TypeLongBlob:
		return schema.TypeBlob
	case t >= schema.TypeGeometry && t <= schema.TypeGeometryCollection:
		return schema.TypeGeometry
	}
	return t
}

func convertColumn(from, to *schema.Column, flavor schema.Flavor) conversion {
	losesNull := from.Nullable && !to.Nullable
	// Even in strict mode, these columns replace NULL. AUTO_INCREMENT also replaces 0.
	if (to.AutoIncrement && !from.AutoIncrement) || (losesNull && to.Type == schema.TypeTimestamp) {
		return changes
	}
	return max(narrows.onlyIf(losesNull), convertType(from, to, flavor))
}

func convertType(from, to *schema.Column, flavor schema.Flavor) conversion {
	kind := family(to.Type, flavor)
	switch {
	case from.Type == schema.TypeEnum && kind == schema.TypeText:
		isLonger := func(label string) bool { return int64(len(label)) > capacity(to) }
		return max(convertCharset(from, to), narrows.onlyIf(slices.ContainsFunc(from.Members, isLonger)))
	case family(from.Type, flavor) != kind:
		return changes
	}
	losesSign := narrows.onlyIf(to.Unsigned && !from.Unsigned)
	rounds := changes.onlyIf(scale(to) < scale(from))
	switch kind {
	case schema.TypeInt:
		a, b := max(from.Type, schema.TypeTinyInt), max(to.Type, schema.TypeTinyInt)
		return max(losesSign, narrows.onlyIf(b < a || (b == a && from.Unsigned != to.Unsigned)))
	case schema.TypeDecimal:
		return max(losesSign, rounds, narrows.onlyIf(integerDigits(to) < integerDigits(from)))
	case schema.TypeDouble:
		return max(losesSign, convertFloat(from, to))
	case schema.TypeTime, schema.TypeDatetime, schema.TypeTimestamp:
		return rounds
	case schema.TypeBit:
		return narrows.onlyIf(capacity(to) < capacity(from))
	case schema.TypeText:
		return max(convertCharset(from, to), convertText(from, to))
	case schema.TypeBlob:
		pads := to.Type == schema.TypeBinary && (from.Type != to.Type || capacity(from) != capacity(to))
		shrinks := capacity(to) < capacity(from)
		// MySQL 5.x cuts a BLOB even in strict mode.
		return max(changes.onlyIf(pads || (shrinks && from.Type >= schema.TypeTinyBlob)), narrows.onlyIf(shrinks))
	case schema.TypeEnum, schema.TypeSet:
		return convertLabels(from, to)
	}
	return keeps
}

func scale(c *schema.Column) int { return max(c.Scale, 0) }

func integerDigits(c *schema.Column) int {
	if c.Length <= 0 {
		return 10
	}
	return c.Length - scale(c)
}

func convertFloat(from, to *schema.Column) conversion {
	switch {
	case isSingle(from) != isSingle(to): // the FLOAT 0.1 becomes the DOUBLE 0.10000000149011612
		return changes
	case to.Scale < 0:
		return keeps
	}
	return max(changes.onlyIf(from.Scale < 0 || to.Scale < from.Scale), narrows.onlyIf(integerDigits(to) < integerDigits(from)))
}

func isSingle(c *schema.Column) bool {
	return c.Type == schema.TypeFloat && (c.Scale >= 0 || c.Length <= 24)
}

// capacity is in bytes for TEXT and BLOB, and otherwise in the unit of the declared length.
func capacity(c *schema.Column) int64 {
	switch c.Type {
	case schema.TypeTinyText, schema.TypeTinyBlob:
		return math.MaxUint8
	case schema.TypeText, schema.TypeBlob:
		if c.Length <= 0 {
			return math.MaxUint16
		}
	case schema.TypeMediumText, schema.TypeMediumBlob:
		return 1<<24 - 1
	case schema.TypeLongText, schema.TypeLongBlob, schema.TypeJSON:
		return math.MaxUint32
	}
	if c.Length < 0 {
		return 1
	}
	return int64(c.Length)
}

func convertText(from, to *schema.Column) conversion {
	if to.Type == schema.TypeChar && from.Type != schema.TypeChar { // trailing spaces are removed
		return changes
	}
	needed := capacity(from)
	if from.Type > schema.TypeVarchar { // strict mode also cuts the trailing spaces of a TEXT
		return changes.onlyIf(capacity(to) < needed)
	}
	if to.Type > schema.TypeVarchar {
		needed = min(4*needed, math.MaxUint16) // in bytes
	}
	return narrows.onlyIf(capacity(to) < needed)
}

// reencodeText handles a TEXT that MODIFY gives another character set, in which it may need more bytes.
// CONVERT TO CHARACTER SET enlarges the type instead.
func reencodeText(from, to *schema.Column) conversion {
	sameBytes := from.Charset == to.Charset || (strings.HasPrefix(to.Charset, "utf8") && (from.Charset == "ascii" || strings.HasPrefix(from.Charset, "utf8")))
	return narrows.onlyIf(!sameBytes && from.Type == to.Type && to.Type >= schema.TypeTinyText && to.Type < schema.TypeLongText)
}

func convertCharset(from, to *schema.Column) conversion {
	isUnicode := func(c *schema.Column) bool { // MariaDB's JSON has no character set
		return slices.Contains([]string{"", "utf8mb4", "utf16", "utf16le", "utf32", "gb18030"}, c.Charset)
	}
	fits := from.Charset == to.Charset || from.Charset == "ascii" || isUnicode(to) || (to.Charset == "utf8mb3" && !isUnicode(from))
	return narrows.onlyIf(!fits)
}

func convertLabels(from, to *schema.Column) conversion {
	common := func(a, b *schema.Column) []string {
		return slices.DeleteFunc(slices.Clone(a.Members), func(label string) bool { return !slices.Contains(b.Members, label) })
	}
	kept := common(from, to)
	switch {
	case to.Type == schema.TypeSet && !slices.Equal(kept, common(to, from)): // a value lists its labels in order
		return changes
	case len(kept) == len(from.Members):
		return keeps
	case len(kept) == len(to.Members):
		return narrows
	}
	return changes // the collation may match an old label with a new one
}
