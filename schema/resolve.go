package schema

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/problem"
)

// ErrUnknownTable means that the binlog has rows of a table whose definition is unknown.
var ErrUnknownTable = problem.New("table.definition", "the table definition is unknown")

// ErrMismatch means that the rows do not match the tracked definition because DDL was missed,
// for example with sql_log_bin=0 or a replication filter.
var ErrMismatch = problem.New("table.definition", "the rows do not match the table's definition")

// Resolve returns the table definition for the row events that follow the TABLE_MAP event m. It
// checks the definition against everything that m provides: the column count, types, sizes,
// nullability, signedness and character sets, and with binlog_row_metadata=FULL also the column
// names, ENUM and SET labels and primary key.
//
// MariaDB marks every column as nullable if the table is on the optional side of an outer join in
// an UPDATE or DELETE. Resolve accepts that, so the caller must reject NULL in a NOT NULL column.
//
// For a MariaDB sequence, whose rows are not table changes, the result has Sequence set. The
// error is ErrUnknownTable or ErrMismatch; the caller adds the table name.
func (t *Tracker) Resolve(m *TableMap) (*Table, error) {
	tb := t.tables[t.normalizeID(m.ID)]
	if tb == nil {
		if reason := t.unknown[t.normalizeID(m.ID)]; reason != "" {
			return nil, fmt.Errorf("%w: %s", ErrUnknownTable, reason)
		}
		return nil, ErrUnknownTable
	}
	hidden, outerJoin := 0, false
	if t.flavor != FlavorMySQL {
		hidden = tb.Hidden(m)
		outerJoin = !slices.ContainsFunc(m.Columns, func(w WireColumn) bool { return !w.Nullable })
	}
	if err := tb.checkTableMap(m, hidden, outerJoin); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMismatch, err)
	}
	return tb, nil
}

// checkTableMap compares the table definition with the TABLE_MAP event m, ignoring the given
// number of hidden MariaDB hash columns at the end of m. If outerJoin is set, it also ignores
// nullability.
func (t *Table) checkTableMap(m *TableMap, hidden int, outerJoin bool) error {
	if t.Sequence {
		return checkSequence(m)
	}
	if len(m.Columns)-hidden != len(t.Columns) {
		return fmt.Errorf("the column count is %d in the binlog but %d in the definition stored by cdcd", len(m.Columns)-hidden, len(t.Columns))
	}
	for i := range t.Columns {
		c, w := &t.Columns[i], m.Columns[i]
		if outerJoin {
			w.Nullable = c.Nullable
		}
		err := c.checkWire(w)
		if err == nil && m.Meta != nil {
			err = c.checkMeta(m.Meta, i, slices.Contains(t.Key, i))
		}
		if err != nil {
			return fmt.Errorf("column %s: %w", c.Name, err)
		}
	}
	if m.Meta != nil && m.Meta.Names != nil {
		return t.checkKey(m.Meta.Key)
	}
	return nil
}

func (c *Column) checkWire(w WireColumn) error {
	switch {
	case !c.matchesWire(w):
		return fmt.Errorf("binlog type %d with metadata %d does not match type %s in the table definition stored by cdcd", w.Type, w.Meta, c.TypeText)
	case c.Nullable && !w.Nullable:
		return errors.New("NOT NULL in the binlog but nullable in the definition stored by cdcd")
	case !c.Nullable && w.Nullable:
		return errors.New("nullable in the binlog but NOT NULL in the definition stored by cdcd")
	}
	return nil
}

// checkMeta compares c with column i in the optional metadata of a TABLE_MAP event.
func (c *Column) checkMeta(m *Metadata, i int, inKey bool) error {
	if elementAt(m.Names, i) != "" && !equalFold(m.Names[i], c.Name) {
		return fmt.Errorf("the name in the binlog is %s, which differs from the table definition stored by cdcd", m.Names[i])
	}
	if m.Unsigned != nil && c.Type.hasSign() && elementAt(m.Unsigned, i) != c.Unsigned {
		return fmt.Errorf("the signedness differs from the table definition stored by cdcd (unsigned in the binlog: %t)", m.Unsigned[i])
	}
	if err := c.checkCollation(elementAt(m.Collations, i)); err != nil {
		return err
	}
	if members := elementAt(m.Members, i); members != nil {
		return c.checkMembers(members, c.UnknownLabels && !inKey)
	}
	return nil
}

// elementAt returns s[i], or the zero value if s is too short. A slice of optional TABLE_MAP
// metadata is too short if the server omitted that metadata.
func elementAt[T any](s []T, i int) T {
	var zero T
	if i < len(s) {
		return s[i]
	}
	return zero
}

// hasSign reports whether the type can be UNSIGNED.
func (t Type) hasSign() bool { return t >= TypeBool && t <= TypeDecimal }

func (c *Column) checkCollation(id uint64) error {
	if id == 0 || (!c.Type.isCharacter() && !c.Type.isBinary() && c.Type != TypeJSON) {
		return nil
	}
	charset, ok := CollationCharset(id)
	if !ok && !c.Type.isBinary() {
		// The collation id is unknown, probably from a newer server, so the character set
		// cannot be checked.
		return nil
	}
	want := c.Charset
	switch {
	case c.Type.isBinary():
		want = "binary"
	case c.Type == TypeJSON && want == "": // MariaDB stores JSON as utf8mb4 text
		want = "utf8mb4"
	}
	// Accept utf8mb4 in place of utf8mb3, because utf8 in MariaDB DDL can mean either.
	if charset != want && (charset != "utf8mb4" || want != "utf8mb3") {
		return fmt.Errorf("the character set is %s in the binlog but %s in the definition stored by cdcd", cmp.Or(charset, "unknown (unrecognized collation)"), want)
	}
	return nil
}

// isBinary reports whether t is a binary string type.
func (t Type) isBinary() bool { return t >= TypeBinary && t <= TypeLongBlob }

// checkMembers compares ENUM or SET labels, which the server sends in the column's character
// set without trailing spaces. For UTF-8 it compares all labels. Otherwise it compares the
// count and, for single-byte character sets, the ASCII labels. If printed is set, a "?" in c also
// matches a four-byte character.
func (c *Column) checkMembers(labels []string, printed bool) error {
	if len(labels) != len(c.Members) {
		return fmt.Errorf("the ENUM or SET label count is %d in the binlog but %d in the definition stored by cdcd", len(labels), len(c.Members))
	}
	utf8 := strings.HasPrefix(c.Charset, "utf8")
	for i, label := range labels {
		want := strings.TrimRight(c.Members[i], " ")
		if utf8 && c.isUnconvertedLabel(label, want) {
			continue
		}
		if printed {
			label = c.printedLabel(label)
		}
		sameBytes := utf8 || (isASCII(want) && charsetWidth(c.Charset) < 2)
		if sameBytes && strings.TrimRight(label, " ") != want {
			return fmt.Errorf("ENUM or SET label %d differs between the binlog and the definition stored by cdcd", i+1)
		}
	}
	return nil
}

func isASCII(s string) bool {
	return strings.IndexFunc(s, func(r rune) bool { return r >= 0x80 }) < 0
}

// checkKey compares the primary key in a TABLE_MAP event with that of the definition. For a
// table without one, the event contains either a unique index on NOT NULL columns or no key.
func (t *Table) checkKey(key []int) error {
	key = t.withoutRowEnd(key)
	switch {
	case t.PrimaryKey && !slices.Equal(key, t.Key):
		return fmt.Errorf("the primary key is on columns %v in the binlog but %v in the definition stored by cdcd (the first column is 0)", key, t.Key)
	case t.PrimaryKey || len(key) == 0 || t.hasIdentifyingIndex(key):
		return nil
	}
	return fmt.Errorf("the definition stored by cdcd has no unique index on the binlog's key columns %v (the first column is 0)", key)
}

// withoutRowEnd removes the ROW END column from a key. MariaDB appends it to the unique keys of
// a system-versioned table.
func (t *Table) withoutRowEnd(key []int) []int {
	last := len(key) - 1
	if last < 1 || key[last] < 0 || key[last] >= len(t.Columns) {
		return key
	}
	if c := &t.Columns[key[last]]; c.Type != TypeTimestamp || !c.Generated || slices.Contains(t.Key, key[last]) {
		return key
	}
	return key[:last]
}
