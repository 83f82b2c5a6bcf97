package snapshot

import (
	"slices"

	"cdcd/schema"
)

// SameOrder reports whether two definitions of a table sort rows by key in the same order and
// format key values as the same SQL literals, so that a key range of one is valid for the
// other.
func SameOrder(a, b *schema.Table) bool {
	return slices.EqualFunc(a.Key, b.Key, func(i, j int) bool {
		c, o := &a.Columns[i], &b.Columns[j]
		sameColumn := a.Column(o.Name) == i || (i == j && a.Column(o.Name) < 0 && b.Column(c.Name) < 0) // the same name, or renamed at the same position
		sameType := c.Type == o.Type || (isInteger(c.Type) && isInteger(o.Type))
		return sameColumn && sameType && c.Charset == o.Charset && c.Collation == o.Collation && slices.Equal(c.Members, o.Members)
	})
}

func isInteger(t schema.Type) bool {
	switch t {
	case schema.TypeBool, schema.TypeTinyInt, schema.TypeSmallInt, schema.TypeMediumInt, schema.TypeInt, schema.TypeBigInt:
		return true
	default:
		return false
	}
}
