package schema

import (
	"fmt"
	"slices"
)

// ReadsAs reports whether two table definitions decode rows identically: they have the same
// columns and key. It ignores type synonyms and omitted default sizes, which differ between DDL
// and the output of SHOW CREATE TABLE. The labels of t, but not those of o, may be as that
// statement prints them.
func (t *Table) ReadsAs(o *Table) bool {
	sameType := func(a, b Column) bool { return a.storageType() == b.storageType() }
	return t.Difference(o) == "" && slices.Equal(t.rowKey(), o.rowKey()) && slices.EqualFunc(t.Columns, o.Columns, sameType) && t.DamagedLabels(o) == nil
}

// DamagedLabels returns the columns of t, the server's definition, whose labels are not those that the
// connector publishes. [Table.Difference] must have returned "".
func (t *Table) DamagedLabels(tracked *Table) (columns []string) {
	for i := range t.Columns {
		if c := &t.Columns[i]; !slices.EqualFunc(tracked.Columns[i].Members, c.Members, c.isIntactLabel) {
			columns = append(columns, c.Name)
		}
	}
	return columns
}

// Difference describes the first reason why t, the server's definition, does not read as the
// connector's. It returns "" if there is none. Unlike [Table.ReadsAs], it accepts the types and labels
// that the server may have silently changed. The result contains no labels.
func (t *Table) Difference(tracked *Table) string {
	for i := range min(len(t.Columns), len(tracked.Columns)) {
		if d := t.Columns[i].difference(&tracked.Columns[i], i); d != "" {
			return d
		}
	}
	switch have, want := len(t.Columns), len(tracked.Columns); {
	case have > want:
		return fmt.Sprintf("column %s exists only on the server", t.Columns[want].Name)
	case have < want:
		return fmt.Sprintf("column %s exists only in the connector", tracked.Columns[have].Name)
	case !slices.Equal(t.rowKey(), tracked.rowKey()) && !t.hasAlternativeKey(tracked):
		return describeDifference("the key", t.rowKeyNames(), tracked.rowKeyNames())
	}
	return ""
}

// hasAlternativeKey reports whether neither table has a primary key, and the key of tracked is unique in t
// too. The server sorts unique indexes, so its first one may differ from the first declared one.
func (t *Table) hasAlternativeKey(tracked *Table) bool {
	return !t.PrimaryKey && !tracked.PrimaryKey && t.hasIdentifyingIndex(tracked.Key)
}

func describeDifference(what string, server, tracked any) string {
	return fmt.Sprintf("%s is %v on the server but %v in the connector", what, server, tracked)
}

func (t *Table) rowKeyNames() (names []string) {
	for _, i := range t.rowKey() {
		names = append(names, t.Columns[i].Name)
	}
	return names
}

// difference is like [Table.Difference] for the columns with the given index.
func (c *Column) difference(tracked *Column, index int) string {
	switch {
	case c.Name != tracked.Name:
		return describeDifference(fmt.Sprintf("the name of column %d", index+1), c.Name, tracked.Name)
	case c.Unsigned != tracked.Unsigned || !c.storesTypeOf(tracked):
		return describeDifference("column "+c.Name, c.TypeWithoutLabels(), tracked.TypeWithoutLabels())
	case len(c.Members) != len(tracked.Members):
		return describeDifference("the label count of column "+c.Name, len(c.Members), len(tracked.Members))
	}
	for i, label := range c.Members {
		if !c.printsLabelAs(tracked.Members[i], label) {
			return fmt.Sprintf("label %d of column %s differs", i+1, c.Name)
		}
	}
	return ""
}

// storesTypeOf reports whether the server can have chosen c's type for the declared column.
func (c *Column) storesTypeOf(declared *Column) bool {
	stored := c.storageType()
	switch {
	case declared.Type == TypeVarchar && stored.Type == TypeText, declared.Type == TypeVarbinary && stored.Type == TypeBlob:
		return declared.matchesVarchar(WireColumn{Type: WireBlob})
	case declared.Type == TypeReal && stored.Type == TypeFloat: // in the SQL mode REAL_AS_FLOAT
		return stored == declared.floatStorageType(TypeFloat)
	}
	return stored == declared.storageType()
}

// storageType is a column type normalized for comparison: synonyms are resolved, default sizes
// are filled in, and integer display widths are dropped.
type storageType struct {
	Type
	length, scale int
}

func (c *Column) storageType() storageType {
	switch c.Type {
	case TypeBool:
		return storageType{Type: TypeTinyInt}
	case TypeTinyInt, TypeSmallInt, TypeMediumInt, TypeInt, TypeBigInt, TypeYear:
		return storageType{Type: c.Type}
	case TypeFloat:
		if c.Scale < 0 && c.Length > 24 {
			return storageType{Type: TypeDouble}
		}
		return c.floatStorageType(TypeFloat)
	case TypeDouble, TypeReal:
		return c.floatStorageType(TypeDouble)
	case TypeDecimal:
		return storageType{TypeDecimal, c.decimalPrecision(), max(c.Scale, 0)}
	case TypeBit:
		return storageType{Type: TypeBit, length: max(c.Length, 1)}
	case TypeTime, TypeDatetime, TypeTimestamp:
		return storageType{Type: c.Type, scale: max(c.Scale, 0)}
	default:
		return c.stringStorageType()
	}
}

// floatStorageType normalizes FLOAT and DOUBLE for comparison. It keeps M and D in FLOAT(M,D).
// It drops p in FLOAT(p), because p only chooses between FLOAT and DOUBLE.
func (c *Column) floatStorageType(t Type) storageType {
	if c.Scale < 0 {
		return storageType{Type: t}
	}
	return storageType{t, c.Length, c.Scale}
}

// stringStorageType normalizes string types for comparison. TINYTEXT through LONGTEXT count as
// one type, because they decode identically and the server may turn TEXT(n) into any of them.
// The same applies to the BLOB types.
func (c *Column) stringStorageType() storageType {
	switch c.Type {
	case TypeTinyText, TypeText, TypeMediumText, TypeLongText, TypeJSON: // MariaDB stores JSON as text
		return storageType{Type: TypeText}
	case TypeTinyBlob, TypeBlob, TypeMediumBlob, TypeLongBlob:
		return storageType{Type: TypeBlob}
	case TypeChar, TypeBinary:
		if c.Length < 0 {
			return storageType{Type: c.Type, length: 1}
		}
	case TypeVector:
		const defaultDimensions = 2048
		if c.Length < 0 {
			return storageType{Type: c.Type, length: defaultDimensions}
		}
	default:
	}
	return storageType{Type: c.Type, length: c.Length}
}

// ConvertsUnchanged reports whether ALTER TABLE keeps every value, other than NULL, if it redefines
// c as next.
func (c *Column) ConvertsUnchanged(next *Column) bool {
	a, b := c.storageType(), next.storageType()
	isInteger := func(t Type) bool { return t >= TypeTinyInt && t <= TypeBigInt }
	switch {
	case next.Unsigned && !c.Unsigned, c.Charset != next.Charset && next.Charset != "utf8mb4":
		return false
	case isInteger(a.Type) && isInteger(b.Type):
		return b.Type > a.Type || (b.Type == a.Type && c.Unsigned == next.Unsigned)
	case c.Type == TypeEnum && next.stringCapacity() > 0:
		return !slices.ContainsFunc(c.Members, func(label string) bool { return int64(len(label)) > next.stringCapacity() })
	case c.stringCapacity() > 0 && next.stringCapacity() > 0 && next.Type != TypeChar && next.Type != TypeBinary: // these types pad
		return c.Type.isBinary() == next.Type.isBinary() && next.stringCapacity() >= c.stringCapacity()
	case a.Type != b.Type, a.Type == TypeText && c.Type != next.Type:
		return false
	case a.Type == TypeSet: // the order of the labels is part of a value
		return slices.Equal(c.Members, slices.DeleteFunc(slices.Clone(next.Members), func(label string) bool { return !slices.Contains(c.Members, label) }))
	case a.Type == TypeEnum:
		return !slices.ContainsFunc(c.Members, func(label string) bool { return !slices.Contains(next.Members, label) })
	case a.Type == TypeDecimal:
		return b.scale >= a.scale && b.length-b.scale >= a.length-a.scale
	case a.Type == TypeBinary, a.Type == TypeFloat, a.Type == TypeDouble:
		return a == b
	}
	return b.length >= a.length && b.scale >= a.scale
}

// stringCapacity returns the maximum length of a character or binary string, and 0 for other types.
func (c *Column) stringCapacity() int64 {
	switch c.Type {
	case TypeChar, TypeVarchar, TypeBinary, TypeVarbinary:
		return int64(max(c.Length, 1))
	case TypeTinyText, TypeTinyBlob:
		return 1<<8 - 1
	case TypeText, TypeBlob:
		return 1<<16 - 1
	case TypeMediumText, TypeMediumBlob:
		return 1<<24 - 1
	case TypeLongText, TypeLongBlob:
		return 1<<32 - 1
	}
	return 0
}
