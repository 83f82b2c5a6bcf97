package workload

import (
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
	{"converted-labels", situation.convertsLabels, checks{oracle.Unrepaired, oracle.FailedRemedy}},
}

// Faults returns the names of the known faults.
func Faults() (names []string) {
	for _, f := range faults {
		names = append(names, f.name)
	}
	return names
}

// convertsLabels reports whether the server may read the bytes of ENUM or SET labels in another character set.
func (s situation) convertsLabels() bool {
	return s.anyKept(func(old, c *sqlgen.Column) bool {
		return isKind(old, "enum", "set") && old.DataType == c.DataType && old.Charset != c.Charset && old.HasFragileLabels()
	})
}
