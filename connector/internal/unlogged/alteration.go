package unlogged

import (
	"slices"

	"cdcd/schema"
	"cdcd/sink/contract"
)

// origins is a result of [schema.Tracker.ColumnOrigins].
type origins map[string]schema.ColumnOrigin

func (o origins) of(column string) schema.ColumnOrigin {
	if origin, ok := o[column]; ok {
		return origin
	}
	return schema.ColumnOrigin{Name: column}
}

// alteration describes how the rows of one definition become those of another.
type alteration struct {
	before, after *schema.Table
	origins       origins
	flavor        schema.Flavor
	strict        bool // a value that does not fit is an error
}

// findSource returns the index of the old column that fills column i, or -1.
func (a *alteration) findSource(i int) int {
	return a.before.Column(a.origins.of(a.after.Columns[i].Name).Name)
}

// differs reports whether column i may have other values than the old column j. If j is -1, it
// reports whether the column has any values.
func (a *alteration) differs(i, j int) bool {
	c := &a.after.Columns[i]
	switch {
	case a.findSource(i) != j:
		return true
	case j < 0:
		return !c.Nullable || c.Generated || c.AutoIncrement || hasDefault(c)
	case c.Generated && (a.origins.of(c.Name).Redefined || a.changesInputs()): // definitions lack the expression
		return true
	}
	result := convertColumn(&a.before.Columns[j], c, a.flavor)
	if a.origins.of(c.Name).Redefined {
		result = max(result, reencodeText(&a.before.Columns[j], c))
	}
	return result == changes || (result == narrows && !a.strict)
}

// changesInputs reports whether a column that existing expressions may read has new values.
func (a *alteration) changesInputs() bool {
	for i, c := range a.after.Columns {
		if j := a.before.Column(c.Name); j >= 0 && (!c.Generated || a.origins.of(c.Name).Redefined) && a.differs(i, j) {
			return true
		}
	}
	return false
}

// compareColumns returns the changed columns of a change topic, whose fields have the columns' names.
func (a *alteration) compareColumns(key []int, former formerColumns, isPublished func(column string) bool) (columns []string, keyChanged bool) {
	for i, c := range a.after.Columns {
		j, inKey := a.before.Column(c.Name), slices.Contains(key, i)
		rescaled := inKey && j >= 0 && widensEncoding(&a.before.Columns[j], &c)
		renamed := j >= 0 && a.before.Columns[j].Name != c.Name // field names are case-sensitive
		reused := j < 0 && former.precedes(a.before, c.Name)
		if rescaled || ((renamed || reused || a.differs(i, j)) && (inKey || isPublished(c.Name))) {
			columns, keyChanged = append(columns, c.Name), keyChanged || inKey
		}
	}
	return columns, keyChanged
}

// widensEncoding reports whether equal values get other bytes. A decimal is encoded without its point, and
// a BIT with the bytes of its whole length.
func widensEncoding(from, to *schema.Column) bool {
	if to.Type == schema.TypeBit {
		return (max(to.Length, 1)+7)/8 != (max(from.Length, 1)+7)/8
	}
	return to.Type == schema.TypeDecimal && to.Scale > scale(from)
}

// compareFields is like compareColumns for a contract. A row that leaves its filter also leaves a key behind.
func (a *alteration) compareFields(c *contract.Contract, s *contract.Source) (fields []string, keyChanged bool) {
	for _, f := range s.Fields {
		i, j := findColumn(a.after, f.From), findColumn(a.before, f.From)
		restored := j < 0 && !f.NullIfMissing // the records have the values of a dropped column
		differs := (i >= 0 && (restored || a.differs(i, j))) || (i < 0 && j >= 0 && f.NullIfMissing)
		if selectsKeys := slices.Contains(c.Key, f.Name) || s.Where.Reads(f.Name); differs && (selectsKeys || !f.Hidden) {
			fields, keyChanged = append(fields, f.Name), keyChanged || selectsKeys
		}
	}
	return fields, keyChanged
}

func findColumn(t *schema.Table, names []string) int {
	for _, name := range names {
		if i := t.Column(name); i >= 0 {
			return i
		}
	}
	return -1
}

// mayHaveDuplicates reports whether existing rows may violate a unique key of the new definition.
func (a *alteration) mayHaveDuplicates() bool {
	return slices.ContainsFunc(a.after.Indexes, func(ix schema.Index) bool { return ix.Unique && !a.isSatisfied(ix) })
}

func (a *alteration) isSatisfied(unique schema.Index) bool {
	var kept []string // the old columns whose values stay distinct
	for _, name := range unique.Columns {
		i := a.after.Column(name)
		if i < 0 {
			continue
		}
		switch c, j := &a.after.Columns[i], a.findSource(i); {
		case j < 0 && (c.AutoIncrement || !a.differs(i, j)):
			return true
		case j >= 0 && !a.differs(i, j) && sameCollation(c, &a.before.Columns[j]):
			kept = append(kept, a.before.Columns[j].Name)
		}
	}
	return slices.ContainsFunc(a.before.Indexes, func(old schema.Index) bool {
		return old.Unique && (!old.Expression || old.Name == unique.Name) &&
			!slices.ContainsFunc(old.Columns, func(name string) bool { return !slices.Contains(kept, name) })
	})
}

// sameCollation assumes that an omitted collation is one that some server uses by default.
func sameCollation(a, b *schema.Column) bool {
	isDefault := func(c *schema.Column) bool {
		return slices.ContainsFunc([]string{"_general_ci", "_swedish_ci", "_0900_ai_ci", "_uca1400_ai_ci"},
			func(suffix string) bool { return c.Collation == c.Charset+suffix })
	}
	return a.Charset == b.Charset && (a.Collation == b.Collation || (a.Collation == "" && isDefault(b)) || (b.Collation == "" && isDefault(a)))
}
