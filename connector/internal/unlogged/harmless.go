package unlogged

import (
	"reflect"
	"slices"

	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/sink/contract"
)

// This file lists the DDL that is harmless. It does not depend on the search for damage, which only
// decides whether an output is marked instead of unverified.

// method describes how a server applies a clause.
type method uint8

const (
	unlisted method = iota
	inPlace         // InnoDB does not copy the rows
	mayCopy
	copies
	forbidsCopy
)

// findMethod returns unlisted unless a clause keeps all rows, and the definitions show all its effects on
// their values. The names are those of [schema.Tracker.Clauses].
func findMethod(clause string) method {
	switch clause {
	case "ADD INDEX", "DROP INDEX", "RENAME INDEX", "ALTER INDEX", "DISABLE", "ENABLE", // an index stores no values of its own
		"COMMENT", "AUTO_INCREMENT", "CHARSET", "COLLATE", "ALTER COLUMN", // they affect only later rows and columns
		"ADD PARTITION", "REORGANIZE PARTITION", "ANALYZE PARTITION", // the server refuses ranges that omit a row
		"RENAME TABLE", "LOCK", "ALGORITHM DEFAULT":
		return inPlace
	case "ADD UNIQUE", "ADD FOREIGN", "ADD CHECK", "ADD CONSTRAINT", // without IGNORE, a violation fails the statement
		"ADD FULLTEXT", "DROP FOREIGN", "DROP CHECK", "DROP CONSTRAINT",
		"ADD COLUMN", "DROP COLUMN", "MODIFY COLUMN", "CHANGE COLUMN", // see keepsColumn
		"FORCE", "OPTIMIZE", "ENGINE", "ROW_FORMAT", // see keepsRows
		"SET STATEMENT": // it can set alter_algorithm
		return mayCopy
	case "ALGORITHM COPY":
		return copies
	case "ALGORITHM INSTANT", "ALGORITHM NOCOPY", "ALGORITHM INPLACE":
		return forbidsCopy
	}
	return unlisted
}

// keepsRows reports whether the clauses are listed, and leave the stored rows as the definitions suggest.
func (a *alteration) keepsRows(clauses []string) bool {
	has := func(m method) bool {
		return slices.ContainsFunc(clauses, func(clause string) bool { return findMethod(clause) == m })
	}
	hasColumn := func(matches func(schema.Column) bool) bool { return slices.ContainsFunc(a.before.Columns, matches) }
	isCopied := has(copies) || (!has(forbidsCopy) && (has(mayCopy) || a.mayAlwaysCopy(clauses)))
	switch {
	case has(unlisted), a.before.Engine != a.after.Engine:
		return false
	case hasColumn(func(c schema.Column) bool { return c.Generated && !c.Implicit }):
		// A copy computes them with the session's settings. Definitions lack the expressions and their inputs.
		return !isCopied && !slices.Contains(clauses, "MODIFY COLUMN") && !slices.Contains(clauses, "CHANGE COLUMN")
	case hasColumn(func(c schema.Column) bool { return c.Type == schema.TypeDate || c.Type == schema.TypeDatetime }):
		return !isCopied || a.strict // otherwise a copy replaces invalid dates
	}
	return true
}

// maxIndexBytes is the length above which MariaDB hashes a unique key.
const maxIndexBytes = 3072

// mayAlwaysCopy reports whether the server may copy the table for clauses that are otherwise in place.
func (a *alteration) mayAlwaysCopy(clauses []string) bool {
	isHashed := func(ix schema.Index) bool {
		var length int64
		for _, name := range ix.Columns {
			if i := a.before.Column(name); i >= 0 {
				length += 4 * capacity(&a.before.Columns[i])
			}
		}
		return ix.Unique && (ix.Hash || length > maxIndexBytes)
	}
	// MySQL stores a functional index in a hidden column, which it cannot always add or drop in place.
	listFunctional := func(t *schema.Table) (names []string) {
		for _, ix := range t.Indexes {
			if ix.Expression {
				names = append(names, ix.Name)
			}
		}
		return names
	}
	functional := listFunctional(a.before)
	mayReplace := functional != nil && slices.Contains(clauses, "DROP INDEX") && slices.Contains(clauses, "ADD INDEX") // under the same name
	return a.before.Engine != "" || !slices.Equal(a.before.Key, a.after.Key) || mayReplace || !slices.Equal(functional, listFunctional(a.after)) ||
		(a.flavor == schema.FlavorMariaDB && slices.ContainsFunc(a.before.Indexes, isHashed))
}

// keepsColumn reports whether the column with a name, which either definition may lack, keeps its values.
// hasNulls is false if records can have a column's default instead of NULL.
func (a *alteration) keepsColumn(name string, hasNulls bool) bool {
	i, j := a.after.Column(name), a.before.Column(name)
	switch {
	case i < 0: // old records only have an additional field
		return true
	case a.findSource(i) != j:
		return false
	case j < 0: // a missing field reads as NULL
		c := &a.after.Columns[i]
		return c.Nullable && !c.Generated && !c.AutoIncrement && !hasDefault(c)
	}
	from, to := a.before.Columns[j], a.after.Columns[i]
	// Even with hasNulls, a default can replace the zero date.
	isTemporal := to.Type == schema.TypeDate || to.Type == schema.TypeDatetime || to.Type == schema.TypeTimestamp
	if (!isTemporal && (hasNulls || !to.Nullable)) || (!hasDefault(&from) && !hasDefault(&to)) {
		to.Default = from.Default
	}
	if a.strict && len(to.Members) > len(from.Members) { // strict mode rejects an appended label that equals an old one
		to.Members = to.Members[:len(from.Members)]
	}
	if sameCollation(&from, &to) {
		to.Collation = from.Collation
	}
	if to.Type >= schema.TypeSmallInt && to.Type <= schema.TypeBigInt { // only some servers print the display width
		to.Length = from.Length
	}
	to.Comment, to.EmptyComment, to.OnUpdate, to.TypeText = from.Comment, from.EmptyComment, from.OnUpdate, from.TypeText
	return reflect.DeepEqual(from, to)
}

func hasDefault(c *schema.Column) bool {
	return c.Default.Kind != schema.DefaultNone && c.Default.Kind != schema.DefaultNull
}

// kept states what an alteration provably leaves unchanged in an output.
type kept uint8

const (
	keptNothing kept = iota
	keptKeys         // each row still exists, and has its key
	keptAll
)

// findKept applies the list to the rows of an output. a may be nil.
func (s *statement) findKept(a *alteration, o mark.Output) kept {
	if a == nil || !s.parsed || len(s.clauses) == 0 || !a.keepsRows(s.clauses) {
		return keptNothing
	}
	if c, source := s.findContract(o); c != nil {
		return s.findKeptFields(a, c, source)
	}
	return s.findKeptColumns(a, o.Table)
}

// findKeptFields is findKept for a contract.
func (s *statement) findKeptFields(a *alteration, c *contract.Contract, source *contract.Source) kept {
	result := keptAll
	for _, f := range source.Fields {
		switch {
		case !s.replacesAny(a, f.From):
		case slices.Contains(c.Key, f.Name) || source.Where.Reads(f.Name):
			return keptNothing
		default:
			result = keptKeys
		}
	}
	return result
}

// findKeptColumns is findKept for a change topic.
func (s *statement) findKeptColumns(a *alteration, id schema.ID) kept {
	key, reencoded := s.cfg.Records.CompareKeys(a.before, a.after)
	if reencoded {
		return keptNothing
	}
	keys := slices.Clone(s.cfg.Records.ListSelecting(a.before))
	for _, i := range key {
		keys = append(keys, a.after.Columns[i].Name)
	}
	values, hasNulls := s.listPublished(a, id), keepsNulls(&s.cfg.Connector.Format)
	isChanged := slices.ContainsFunc(values, func(name string) bool { return !a.keepsColumn(name, hasNulls) })
	if isChanged && s.cfg.Connector.Format.Transforms.DropsRows() { // a filter may read a converted value
		return keptNothing
	}
	former := s.noteFormerColumns(id, a)
	isReused := func(name string) bool { return a.before.Column(name) < 0 && former.precedes(a.before, name) }
	switch {
	case s.replacesAny(a, keys):
		return keptNothing
	case isChanged || slices.ContainsFunc(values, isReused):
		return keptKeys
	}
	return keptAll
}

// replacesAny reports whether one of the columns was changed, added or dropped. Each of these changes a key or
// a contract's field.
func (s *statement) replacesAny(a *alteration, names []string) bool {
	hasNulls := keepsNulls(&s.cfg.Connector.Format)
	return slices.ContainsFunc(names, func(name string) bool {
		return !a.keepsColumn(name, hasNulls) || (a.before.Column(name) < 0) != (a.after.Column(name) < 0)
	})
}

// listPublished returns the columns of both definitions that a change topic includes.
func (s *statement) listPublished(a *alteration, id schema.ID) (names []string) {
	for _, c := range slices.Concat(a.before.Columns, a.after.Columns) {
		if s.cfg.Connector.Filter.Column(id, c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}
