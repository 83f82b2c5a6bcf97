package workload

import (
	"slices"

	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/test/suite/audit/oracle"
)

// fault is the switch of a known fault. The scenario ../testdata/NAME.txt describes it.
type fault struct {
	name    string
	applies func(situation) bool
	fails   checks // only for grouping the findings
}

type checks = []oracle.Check

var faults = []fault{
	{"wider-type", situation.changesEncoding, checks{oracle.Unreported, oracle.FalselyClear}},
	{"silent-conversion", situation.convertsSilently, checks{oracle.Unreported}},
	{"converted-labels", situation.convertsLabels, checks{oracle.Unreported, oracle.Unrepaired, oracle.FailedRemedy}},
	{"changed-default", situation.changesReplacedDefault, checks{oracle.Unreported}},
	{"lossy-swap", situation.losesRowsInCopy, checks{oracle.Unreported}},
	{"placeholder-overwrite", situation.omitsAnyColumn, checks{oracle.Unreported}},
	{"keyless-record", situation.suspendsKey, checks{oracle.Stop, oracle.FailedRemedy}},
}

// Faults returns the names of the known faults.
func Faults() (names []string) {
	for _, f := range faults {
		names = append(names, f.name)
	}
	return names
}

// changesEncoding reports whether equal values get another form, which no schema describes, or which
// preserves more than the old one.
func (s situation) changesEncoding() bool {
	return s.anyKept(func(old, c *sqlgen.Column) bool {
		wasLost := func(r oracle.Row) bool { return s.Format.Loses(old, r) && r[c.Name] != "" }
		// For cdcd verify, true and 1.0 equal 1.
		isBoolean := func(c *sqlgen.Column) bool {
			return c.ColumnType == "bit(1)" || (c.ColumnType == "tinyint(1)" && s.Format != oracle.Init)
		}
		isUnnoticed := !s.changed[c.Name] || isBoolean(old) || isBoolean(c) || (isKind(old, "float", "double") && isKind(c, "integer"))
		return isUnnoticed && s.Format.Encoding(old) != s.Format.Encoding(c) &&
			(s.Format != oracle.Debezium || slices.ContainsFunc(s.before.Rows, wasLost))
	})
}

// convertsSilently reports whether values change although the column's new type does not explain that.
func (s situation) convertsSilently() bool {
	return s.anyKept(func(old, c *sqlgen.Column) bool {
		sameType := old.ColumnType == c.ColumnType && old.Charset == c.Charset && old.Nullable == c.Nullable
		return s.changed[c.Name] && old.DataType == c.DataType &&
			(sameType || c.IsGenerated() || isKind(c, "date", "datetime", "timestamp") || (isKind(c, "enum", "set") && s.session.isStrict()))
	})
}

// convertsLabels reports whether the server may read the bytes of ENUM or SET labels in another character set.
func (s situation) convertsLabels() bool {
	return s.anyKept(func(old, c *sqlgen.Column) bool {
		return isKind(old, "enum", "set") && old.DataType == c.DataType && old.Charset != c.Charset && old.HasFragileLabels()
	})
}

// changesReplacedDefault reports whether a column loses or changes the default that its records have for NULL.
func (s situation) changesReplacedDefault() bool {
	return s.Format != oracle.Init && s.anyKept(func(old, c *sqlgen.Column) bool {
		return old.Default != c.Default && slices.ContainsFunc(s.before.Rows, func(r oracle.Row) bool { return s.Format.Loses(old, r) })
	})
}

// losesRowsInCopy reports whether a swap drops rows, although it adds no unique index.
func (s situation) losesRowsInCopy() bool {
	return s.has(swaps) && s.has(dropsKeys) && len(s.after.Indexes) <= len(s.before.Indexes)
}

func (s situation) omitsAnyColumn() bool { return s.anyColumn(s.omits) }

// suspendsKey reports whether a topic with keys may get a record without one.
func (s situation) suspendsKey() bool {
	hadKey := s.before.KeyColumns() != nil || len(s.topic.Records()) > 0
	return s.has(defersKey) || (s.Format == oracle.Init && hadKey && s.after.KeyColumns() == nil)
}
