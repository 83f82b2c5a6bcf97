package checker

import "strings"

// operation is the kind of a row change.
type operation byte

const (
	insert operation = 'c'
	update operation = 'u'
	remove operation = 'd'
)

// change is a row change in the binlog. before and after are the hashes of the row images, or 0
// if absent.
type change struct {
	before, after uint64
	table         int16
	layout        int16
	op            operation
}

// group is a source transaction with changes in captured tables.
type group struct {
	id       txnID
	end      txnID        // equal to id, or the ID of the XA COMMIT
	endPos   filePosition // position just after the commit
	first    int32        // index of the first change in source.changes
	count    int32
	excluded bool // began before Config.From or ends after Config.To
}

// source holds the binlog's committed transactions in commit order. An XA transaction is
// ordered by its XA COMMIT.
type source struct {
	ids        prefixTable
	tables     []Table
	layouts    []layout
	groups     []group
	changes    []change
	index      map[txnID]int32 // index into groups for each ID
	rolledBack map[txnID]bool  // groups with rolled-back changes in captured tables
}

func newSource(tables []Table) *source {
	return &source{tables: tables, index: map[txnID]int32{}, rolledBack: map[txnID]bool{}}
}

// addGroup adds a committed transaction, unless it has no changes.
func (s *source) addGroup(id, end txnID, endPos filePosition, changes []change) {
	if len(changes) == 0 {
		return
	}
	s.index[id] = int32(len(s.groups))
	s.groups = append(s.groups, group{
		id: id, end: end, endPos: endPos, first: int32(len(s.changes)), count: int32(len(changes)),
	})
	s.changes = append(s.changes, changes...)
}

// findGroup returns the index of a group, or unknownGroup.
func (s *source) findGroup(id string) int32 {
	parsed, err := s.ids.parseID(id)
	if err != nil {
		return unknownGroup
	}
	if g, ok := s.index[parsed]; ok {
		return g
	}
	return unknownGroup
}

// groupName returns a group's ID as a string.
func (s *source) groupName(g int32) string { return s.ids.formatID(s.groups[g].id) }

// changeAt returns change seq of group g, or nil.
func (s *source) changeAt(g, seq int32) *change {
	if seq < 0 || seq >= s.groups[g].count {
		return nil
	}
	return &s.changes[s.groups[g].first+seq]
}

// endsBy reports whether a group ends at or before a position.
func (s *source) endsBy(g int32, p position) bool {
	end := s.groups[g].end
	return p.contains(s.ids.list[end.source], end.number, s.groups[g].endPos)
}

// layoutOf returns the index of a layout, adding the layout if it is new.
func (s *source) layoutOf(l layout) int16 {
	for i, known := range s.layouts {
		if known == l {
			return int16(i)
		}
	}
	s.layouts = append(s.layouts, l)
	return int16(len(s.layouts) - 1)
}

// beginsBefore reports whether a group begins before a position. An XA transaction may begin
// before the position and end after it.
func (s *source) beginsBefore(g int32, p position) bool {
	id := s.groups[g].id
	name := s.ids.list[id.source]
	return p.contains(name, id.number, filePosition{strings.TrimSuffix(name, ":"), int64(id.number)})
}

// excludeOutside excludes the groups that begin before from or end after to.
func (s *source) excludeOutside(from, to *position) {
	for i := range s.groups {
		n := int32(i)
		s.groups[i].excluded = from != nil && (s.endsBy(n, *from) || s.beginsBefore(n, *from)) || to != nil && !s.endsBy(n, *to)
	}
}
