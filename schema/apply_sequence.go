package schema

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

func (f *applier) createSequence(s *ast.CreateSequenceStmt) {
	id := f.resolveName(s.Name)
	switch {
	case f.ddl.Failed && f.src.replace:
		f.dropEntry(id)
	case f.ddl.Failed, s.IfNotExists && f.lookupEntry(id) != nil:
	default:
		f.makeSequence(id)
	}
}

// makeSequence records id as a MariaDB sequence, replacing any table of that name.
func (f *applier) makeSequence(id ID) {
	if f.lookupTable(id) != nil {
		f.dropEntry(id)
	}
	f.putVersion(SequenceChanged, &Table{ID: id, Sequence: true}, ID{})
}

// alterSequence applies an ALTER TABLE that renames a sequence. Converting a sequence to a
// table is unsupported, because a sequence's columns are not tracked.
func (f *applier) alterSequence(id ID, s *ast.AlterTableStmt) error {
	if f.src.notSequence {
		return fmt.Errorf("%w: cannot convert a sequence to a table", ErrDDL)
	}
	for _, spec := range s.Specs {
		if spec.Tp == ast.AlterTableRenameTable {
			f.renameEntry(id, f.resolveName(spec.NewTable), f.lookupEntry(id).clone())
		}
	}
	return nil
}

// sequenceColumns lists the columns that every MariaDB sequence has.
var sequenceColumns = []string{
	"next_not_cached_value", "minimum_value", "maximum_value", "start_value", "increment",
	"cache_size", "cycle_option", "cycle_count",
}

// checkSequence checks that a TABLE_MAP event has the columns of a sequence.
func checkSequence(m *TableMap) error {
	switch {
	case len(m.Columns) != len(sequenceColumns):
		return fmt.Errorf("the column count is %d in the binlog, but a sequence has %d columns", len(m.Columns), len(sequenceColumns))
	case m.IsFull() && !slices.Equal(m.Meta.Names, sequenceColumns):
		return errors.New("the column names in the binlog do not match those of a sequence")
	}
	return nil
}
