package workload

import (
	"slices"

	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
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
	{"cascaded-key", situation.cascadesToDoubtfulKey, checks{oracle.FalselyClear}},
	{"key-change", situation.changesKey, checks{oracle.HarmfulRepair, oracle.Unrepaired, oracle.FailedRemedy}},
	{"outdated-rewrite", situation.verifiesOutdatedRecords, checks{oracle.NeedlessWrite}},
	{"renamed-table", situation.addsRowsAfterRename, checks{oracle.Unrepaired}},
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
		isUnnoticed := !s.changed[c.Name] || old.ColumnType == "bit(1)" || c.ColumnType == "bit(1)" // for cdcd verify, true equals 1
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

// changesKey reports whether DDL or an edit gives rows other key bytes.
func (s situation) changesKey() bool {
	return s.after.CustomKey != nil || !slices.Equal(s.before.KeyColumns(), s.after.KeyColumns()) || s.anyKept(func(old, c *sqlgen.Column) bool {
		changesSchema := s.Format == oracle.Debezium && (old.ColumnType != c.ColumnType || old.Default != c.Default)
		return s.inKey(c) && (changesSchema || s.rewrites(old, c) || (*old != *c && s.has(addsKeys)))
	})
}

// rewrites reports whether an equal value may get other bytes.
func (s situation) rewrites(old, c *sqlgen.Column) bool {
	_, oldScale := oracle.Size(old)
	_, scale := oracle.Size(c)
	return s.Format.Encoding(old) != s.Format.Encoding(c) || oldScale != scale
}

// verifiesOutdatedRecords reports whether a mark may meet right records that predate DDL.
func (s situation) verifiesOutdatedRecords() bool {
	// A FLOAT and a DOUBLE can differ although they have the same digits.
	changesValues := s.anyColumn(func(c *sqlgen.Column) bool { return s.changed[c.Name] && !isKind(c, "float", "double") })
	if !s.has(marks) || len(s.before.Rows) == 0 || (changesValues && !s.topic.HasExpired()) {
		return false
	}
	definitions := []*oracle.Table{s.before}
	for _, r := range s.topic.Records() {
		definitions = append(definitions, r.Definitions...)
	}
	return slices.ContainsFunc(definitions, func(t *oracle.Table) bool {
		return len(t.Columns) != len(s.after.Columns) || s.anyColumn(func(c *sqlgen.Column) bool {
			return t.Column(c.Name) == nil || s.rewrites(t.Column(c.Name), c)
		})
	})
}

// losesRowsInCopy reports whether a swap drops rows, although it adds no unique index.
func (s situation) losesRowsInCopy() bool {
	return s.has(swaps) && s.has(dropsKeys) && len(s.after.Indexes) <= len(s.before.Indexes)
}

func (s situation) omitsAnyColumn() bool { return s.anyColumn(s.omits) }

// cascadesToDoubtfulKey reports whether a cascade creates a key in a topic that may lack rows for other reasons.
func (s situation) cascadesToDoubtfulKey() bool {
	return s.has(cascades) && s.has(addsKeys) && (s.renamed || s.topic.HasExpired())
}

// addsRowsAfterRename reports whether an automatic repair may have to add rows of a table that has had another name.
func (s situation) addsRowsAfterRename() bool {
	return s.has(addsKeys) && !s.has(cascades) && (s.renamed || s.has(renames|swaps)) && (s.repair != scenario.Manually || s.has(excludes))
}

// suspendsKey reports whether a topic with keys may get a record without one.
func (s situation) suspendsKey() bool {
	hadKey := s.before.KeyColumns() != nil || len(s.topic.Records()) > 0
	return s.has(defersKey) || (s.Format == oracle.Init && hadKey && s.after.KeyColumns() == nil)
}
