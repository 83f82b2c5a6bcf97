package binlog

import (
	"errors"
	"fmt"

	"cdcd/binlog/internal/column"
	"cdcd/binlog/internal/fields"
	"cdcd/event"
	"cdcd/schema"
)

// Optional metadata fields of a TABLE_MAP event, each a type byte, a packed
// length and the value. Source: MySQL libs/mysql/binlog/event/rows_event.h,
// Table_map_event::Optional_metadata_field_type.
const (
	metaSignedness            = 1
	metaDefaultCharset        = 2
	metaColumnCharset         = 3
	metaColumnName            = 4
	metaSetMembers            = 5
	metaEnumMembers           = 6
	metaGeometryType          = 7
	metaSimpleKey             = 8
	metaPrefixKey             = 9
	metaEnumSetDefaultCharset = 10
	metaEnumSetColumnCharset  = 11
	metaVisibility            = 12
	metaVectorDimension       = 13
)

var errMetadata = errors.New("the table map event's optional metadata is malformed")

// metadata collects the optional metadata of one table map.
type metadata struct {
	schema.Metadata
	columns     []schema.WireColumn
	isCharacter func(uint8) bool // reports whether a column type has a collation entry
	seen        [metaVectorDimension + 1]bool
}

// parseMetadata fills m.Meta from the fields after the column definitions. It skips unknown
// fields from newer servers, because metadata never changes the layout of row images.
func parseMetadata(flavor event.Flavor, b []byte, m *schema.TableMap) error {
	if len(b) == 0 {
		return nil
	}
	md := &metadata{columns: m.Columns, isCharacter: isCharacter}
	if flavor == event.MariaDB {
		md.isCharacter = isMariaCharacter
	}
	f := &fields.Reader{Data: b}
	for len(f.Data) > 0 {
		t := f.U8()
		v := &fields.Reader{Data: f.Bytes(f.PackedLen())}
		if f.Err != nil {
			return errMetadata
		}
		if err := md.readFieldOnce(t, v); err != nil {
			return err
		}
	}
	m.Meta = &md.Metadata
	return nil
}

// readFieldOnce reads the optional metadata field of type t. It ignores unknown types, and
// returns an error if a type occurs twice.
func (m *metadata) readFieldOnce(t byte, v *fields.Reader) error {
	if int(t) >= len(m.seen) {
		return nil
	}
	if !m.seen[t] {
		m.readField(t, v)
	}
	if v.Err != nil || m.seen[t] {
		return fmt.Errorf("%w: field %d is invalid or repeated", errMetadata, t)
	}
	m.seen[t] = true
	return nil
}

func (m *metadata) readField(t byte, v *fields.Reader) {
	switch t {
	case metaSignedness:
		m.Unsigned = m.readFlags(v, column.IsNumeric)
	case metaDefaultCharset:
		m.mergeCollations(m.defaultCollations(v, m.isCharacter))
	case metaColumnCharset:
		m.mergeCollations(m.columnCollations(v, m.isCharacter))
	case metaEnumSetDefaultCharset:
		m.mergeCollations(m.defaultCollations(v, isEnumOrSet))
	case metaEnumSetColumnCharset:
		m.mergeCollations(m.columnCollations(v, isEnumOrSet))
	case metaColumnName:
		m.readNames(v)
	case metaSetMembers:
		m.readMembers(v, schema.WireSet)
	case metaEnumMembers:
		m.readMembers(v, schema.WireEnum)
	case metaGeometryType:
		m.GeometryType = m.readNumbers(v, isGeometry)
	case metaSimpleKey:
		m.readPrimaryKey(v, false)
	case metaPrefixKey:
		m.readPrimaryKey(v, true)
	case metaVisibility:
		m.readVisibility(v)
	case metaVectorDimension:
		m.VectorDim = m.readNumbers(v, isVector)
	}
}

// isCharacter reports whether a table map's character set metadata has an entry for columns of
// type t. YEAR has none, because it counts as numeric. Source: MySQL sql/log_event.cc,
// Table_map_log_event::init_metadata_fields; the handling of YEAR and VECTOR was observed on
// MySQL 9.7.
func isCharacter(t uint8) bool {
	switch t {
	case schema.WireString, schema.WireVarString, schema.WireVarchar, schema.WireBlob, schema.WireTinyBlob, schema.WireMediumBlob, schema.WireLongBlob,
		schema.WireVarcharCompressed, schema.WireBlobCompressed, schema.WireVector:
		return true
	}
	return false
}

// isMariaCharacter is isCharacter for MariaDB, which treats a geometry as a BLOB.
func isMariaCharacter(t uint8) bool { return isCharacter(t) || t == schema.WireGeometry }

func isEnumOrSet(t uint8) bool { return t == schema.WireEnum || t == schema.WireSet }
func isGeometry(t uint8) bool  { return t == schema.WireGeometry }
func isVector(t uint8) bool    { return t == schema.WireVector }

// matchingColumns returns the indexes of the columns whose type the match function accepts.
func (m *metadata) matchingColumns(match func(uint8) bool) []int {
	var idx []int
	for i, c := range m.columns {
		if match(c.Type) {
			idx = append(idx, i)
		}
	}
	return idx
}

// readFlags reads one bit for each column whose type the match function accepts, most
// significant bit first.
func (m *metadata) readFlags(v *fields.Reader, match func(uint8) bool) []bool {
	idx := m.matchingColumns(match)
	bits := v.Bytes((len(idx) + 7) / 8)
	if v.Err != nil {
		return nil
	}
	out := make([]bool, len(m.columns))
	for n, i := range idx {
		out[i] = bits[n>>3]&(0x80>>(n&7)) != 0
	}
	return out
}

// readNumbers reads one length-encoded integer for each column whose type the match function
// accepts.
func (m *metadata) readNumbers(v *fields.Reader, match func(uint8) bool) []uint64 {
	out := make([]uint64, len(m.columns))
	for _, i := range m.matchingColumns(match) {
		out[i] = v.Packed()
	}
	return out
}

func (m *metadata) readVisibility(v *fields.Reader) {
	m.Invisible = m.readFlags(v, func(uint8) bool { return true })
	for i := range m.Invisible {
		m.Invisible[i] = !m.Invisible[i]
	}
}

func (m *metadata) readNames(v *fields.Reader) {
	m.Names = make([]string, len(m.columns))
	for i := range m.Names {
		m.Names[i] = string(v.Bytes(int(v.U8())))
	}
}

// readMembers reads the labels of all ENUM columns or all SET columns, depending on t.
func (m *metadata) readMembers(v *fields.Reader, t uint8) {
	if m.Members == nil {
		m.Members = make([][]string, len(m.columns))
	}
	for _, i := range m.matchingColumns(func(c uint8) bool { return c == t }) {
		// Read the label count with PackedLen, which rejects a number larger than the remaining
		// bytes. A valid count always passes, because each label takes at least one byte.
		n := v.PackedLen()
		if n < 0 {
			v.Err = errMetadata
			return
		}
		labels := make([]string, n)
		for j := range labels {
			labels[j] = string(v.Bytes(v.PackedLen()))
		}
		m.Members[i] = labels
	}
}

// readPrimaryKey reads the primary key's columns, with prefix lengths or without.
func (m *metadata) readPrimaryKey(v *fields.Reader, prefixes bool) {
	for len(v.Data) > 0 {
		i := v.Packed()
		if i >= uint64(len(m.columns)) || len(m.Key) == len(m.columns) {
			v.Err = errMetadata
			return
		}
		m.Key = append(m.Key, int(i))
		if prefixes {
			m.KeyPrefix = append(m.KeyPrefix, v.Packed())
		}
	}
}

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
