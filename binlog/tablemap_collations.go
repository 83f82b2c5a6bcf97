package binlog

import "cdcd/binlog/internal/fields"

// mergeCollations copies the nonzero collations into m.Collations.
func (m *metadata) mergeCollations(collations []uint64) {
	if m.Collations == nil {
		m.Collations = make([]uint64, len(m.columns))
	}
	for i, c := range collations {
		if c != 0 {
			m.Collations[i] = c
		}
	}
}

// defaultCollations reads column collations that are encoded as one default, followed by an
// (index, collation) pair for each exception. The match function selects the columns by type.
// An index counts only the selected columns.
func (m *metadata) defaultCollations(v *fields.Reader, match func(uint8) bool) []uint64 {
	idx, out := m.matchingColumns(match), make([]uint64, len(m.columns))
	common := v.Packed()
	for _, i := range idx {
		out[i] = common
	}
	for len(v.Data) > 0 {
		n, collation := v.Packed(), v.Packed()
		if n >= uint64(len(idx)) {
			v.Err = errMetadata
			break
		}
		out[idx[n]] = collation
	}
	return out
}

// columnCollations reads one collation id for each column whose type the match function
// accepts.
func (m *metadata) columnCollations(v *fields.Reader, match func(uint8) bool) []uint64 {
	out := m.readNumbers(v, match)
	if len(v.Data) > 0 {
		v.Err = errMetadata
	}
	return out
}
