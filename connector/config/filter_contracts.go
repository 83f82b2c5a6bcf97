package config

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/schema"
)

// contractTables holds the alternative names of each table that a contract reads. Like the include
// lists, it ignores letter case.
type contractTables [][]schema.ID

func (c contractTables) containsFunc(match func(schema.ID) bool) bool {
	return slices.ContainsFunc(c, func(names []schema.ID) bool { return slices.ContainsFunc(names, match) })
}

func (c contractTables) hasTable(id schema.ID) bool {
	return c.containsFunc(func(name schema.ID) bool { return equalFold(name, id) })
}

func (c contractTables) hasDatabase(database string) bool {
	return c.containsFunc(func(name schema.ID) bool { return strings.EqualFold(name.Database, database) })
}

func equalFold(a, b schema.ID) bool {
	return strings.EqualFold(a.Database, b.Database) && strings.EqualFold(a.Name, b.Name)
}

// HasContract reports whether a contract names a table.
func (f *Filter) HasContract(id schema.ID) bool { return f.contracts.hasTable(id) }

// HasChangeTopic reports whether the include and exclude lists select a table, or it is the signal
// table.
func (f *Filter) HasChangeTopic(id schema.ID) bool { return f.WithoutContracts().Table(id) }

// WithoutContracts returns the filter that the connector would have without contracts.
func (f *Filter) WithoutContracts() *Filter { return cmp.Or(f.withoutContracts, f) }

// MissingContractTables returns the names of the contracts' tables that the given list contains
// under none of their alternative names. Letter case matters, as it does for the encoder.
func (f *Filter) MissingContractTables(tables []schema.ID) (ids []schema.ID) {
	for _, names := range f.contracts {
		if !slices.ContainsFunc(tables, func(id schema.ID) bool { return slices.Contains(names, id) }) {
			ids = appendNew(ids, names)
		}
	}
	return ids
}

// appendNew appends the elements of more that ids does not contain.
func appendNew(ids, more []schema.ID) []schema.ID {
	for _, id := range more {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
