package checker

import "strings"

// operation is the kind of a row change.
type operation byte

const (
	insert operation = 'c'
	update operation = 'u'
	remove operation = 'd'
	// rejected is the insert of a poison row, or its dead letter. The after image is the row's key.
	rejected operation = 'x'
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
	end      txnID        // ID of the XA COMMIT for an XA transaction; otherwise id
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
	index      map[txnID]int32 // maps a transaction ID to its index in the groups slice
	rolledBack map[txnID]bool  // transactions that rolled back changes to captured tables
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

// findGroup returns the index of the source transaction with the given ID, or unknownGroup.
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

// groupName returns the GTID, or file:pos, of source transaction g.
func (s *source) groupName(g int32) string { return s.ids.formatID(s.groups[g].id) }

// changeAt returns the row change with index seq in source transaction g, or nil.
func (s *source) changeAt(g, seq int32) *change {
	if seq < 0 || seq >= s.groups[g].count {
		return nil
	}
	return &s.changes[s.groups[g].first+seq]
}

// endsBy reports whether source transaction g ends at or before binlog position p.
func (s *source) endsBy(g int32, p position) bool {
	end := s.groups[g].end
	return p.contains(s.ids.list[end.source], end.number, s.groups[g].endPos)
}

// layoutOf returns the index of a list of column types in s.layouts, and adds the list if it is
// new.
func (s *source) layoutOf(l layout) int16 {
	for i, known := range s.layouts {
		if known == l {
			return int16(i)
		}
	}
	s.layouts = append(s.layouts, l)
	return int16(len(s.layouts) - 1)
}

// beginsBefore reports whether source transaction g begins before binlog position p. An XA
// transaction may begin before p and end after it.
func (s *source) beginsBefore(g int32, p position) bool {
	id := s.groups[g].id
	name := s.ids.list[id.source]
	return p.contains(name, id.number, filePosition{strings.TrimSuffix(name, ":"), int64(id.number)})
}

// excludeOutside marks the source transactions that do not lie entirely between the two
// positions, so that they are not expected in Kafka. A nil position is no limit.
func (s *source) excludeOutside(from, to *position) {
	for i := range s.groups {
		n := int32(i)
		s.groups[i].excluded = (from != nil && (s.endsBy(n, *from) || s.beginsBefore(n, *from))) || (to != nil && !s.endsBy(n, *to))
	}
}
