package compare

import (
	"context"
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/rows"
	"cdcd/sink/shape"
)

// reader decodes and hashes the selected fields of keys or values.
type reader struct {
	selection       *selection
	decoder         *decode.Decoder
	markerAt        []int    // the path index of each marker
	slots           []slot   // by position in the latest record, which avoids a map lookup for each field
	ignored         []*field // see Comparer.IgnoreColumns
	normalized, buf []byte
	explainFormer   func(fieldID) (dropped, mayBeRenamed bool) // may be nil

	// The result of the last read.
	cells              []cell
	hashed             decode.Hash // the current fields that have no cell
	matched, unmatched meaning     // the meanings of the markers that the record contains
	isNull             bool        // the record has null in place of the row
}

// slot caches the meaning of a decoded member.
type slot struct {
	fieldID

	field    *field // nil if the current records lack the member
	compared bool
	dropped  bool // the member belongs to no current column
	// mayBeRenamed means that the member is not dropped if the record lacks a current field.
	mayBeRenamed bool
	nameHash     uint64
}

// cell is the value of a compared field.
type cell struct {
	slot

	value   decode.Value
	written decode.Type
}

// isNull reports whether a consumer cannot distinguish the cell from an absent field.
func (c *cell) isNull() bool {
	return c.value.Kind == decode.Null || (c.field != nil && c.written.WritesNullAsZero() && mayBeNullAsZero(c))
}

// isFormerZero reports whether the cell is the zero of a decimal that has become a time, or the reverse. Only
// their schemas distinguish them.
func (c *cell) isFormerZero() bool {
	if c.field == nil || string(c.value.Bytes) != "0" {
		return false
	}
	written, current := c.written.LogicalName(), c.field.schema
	if strings.HasSuffix(written, "Decimal") {
		return timeUnit(current) != nil
	}
	return strings.HasSuffix(current.Name, "Decimal") && timeUnit(&shape.Schema{Name: written}) != nil
}

func newReader(c *decode.Converter, origin decode.Origin, s *selection) *reader {
	r, paths := &reader{selection: s}, slices.Clone(s.structs)
	for _, m := range s.markers {
		r.markerAt = append(r.markerAt, addPath(&paths, m.path))
	}
	r.decoder = c.NewDecoder(origin, s.schema, paths...)
	r.decoder.Weigh = r.weigh
	return r
}

// weigh selects the compared fields of the current records. Only their bytes can equal those of a row.
func (r *reader) weigh(path int, name string) uint64 {
	f := r.selection.members[fieldID{path, name}]
	if f == nil || name == "" || slices.Contains(r.ignored, f) {
		return 0
	}
	return f.hash() | 1
}

// addPath returns the index of path, which it appends to paths if necessary.
func addPath(paths *[][]string, path []string) int {
	i := slices.IndexFunc(*paths, func(p []string) bool { return slices.Equal(p, path) })
	if i < 0 {
		i, *paths = len(*paths), append(*paths, path)
	}
	return i
}

func (r *reader) read(ctx context.Context, data []byte, headers []shape.Label) error {
	return r.readAs(ctx, Decoded, data, headers)
}

func (r *reader) readAs(ctx context.Context, form Form, data []byte, headers []shape.Label) (err error) {
	var fields []decode.Field
	if form == Verbatim {
		fields, r.hashed, err = r.decoder.DecodeVerbatim(ctx, data, headers)
	} else {
		fields, err = r.decoder.Decode(ctx, data, headers)
		r.hashed = decode.Hash{}
	}
	r.cells, r.matched, r.unmatched, r.isNull = r.cells[:0], 0, 0, data == nil
	doubtful := false
	for i := range fields {
		f := &fields[i]
		if i == len(r.slots) {
			r.slots = append(r.slots, slot{fieldID: fieldID{parent: -1}})
		}
		if f.Path >= len(r.selection.structs) {
			r.readMarker(f)
			continue
		}
		s := &r.slots[i]
		if id := (fieldID{f.Path, f.Name}); s.fieldID != id {
			*s = r.newSlot(id)
		}
		switch {
		case f.Name == "" && f.Value.Kind == decode.Null:
			r.isNull = true
		case slices.Contains(r.ignored, s.field):
			r.cells = append(r.cells, cell{*s, decode.Value{Kind: decode.Null}, f.Type})
		case s.compared:
			r.cells, doubtful = append(r.cells, cell{*s, f.Value, f.Type}), doubtful || s.mayBeRenamed
		case f.Name == "__deleted" && string(f.Value.Bytes) == "true": // from a former delete mode
			r.matched |= deleted
		}
	}
	if doubtful {
		r.keepRenamed()
	}
	return err
}

// keepRenamed compares the cells whose columns may have become those that the record lacks.
func (r *reader) keepRenamed() {
	current := r.hashed.Members
	for i := range r.cells {
		if r.cells[i].field != nil {
			current++
		}
	}
	for i := 0; i < len(r.cells) && current < len(r.selection.fields); i++ {
		r.cells[i].dropped = r.cells[i].dropped && !r.cells[i].mayBeRenamed
	}
}

func (r *reader) newSlot(id fieldID) slot {
	s := slot{fieldID: id}
	if s.field, s.compared = r.selection.lookup(id); s.field != nil {
		id = s.field.fieldID // an alias has the hash of the current name
	}
	if s.field == nil && r.explainFormer != nil {
		s.dropped, s.mayBeRenamed = r.explainFormer(id)
	}
	s.nameHash = id.hash()
	return s
}

func (id fieldID) hash() uint64 { return xxhash.Sum64String(id.name) + uint64(id.parent)<<8 }

func (r *reader) readMarker(f *decode.Field) {
	for i, m := range r.selection.markers {
		if r.markerAt[i] != f.Path {
			continue
		}
		if v, ok := f.Value.Connect(m.schema); ok && slices.ContainsFunc(m.values, func(w shape.Value) bool { return v.Equal(&w) }) {
			r.matched |= m.meaning
		} else {
			r.unmatched |= m.meaning
		}
	}
}

// normalize removes the differences between the snapshot, the stream and former column types that
// affect every row. A former type matters only in a value without a schema. The result is valid until the
// next call.
func (r *reader) normalize(c *cell) decode.Value {
	switch v := c.value; {
	case v.Kind == decode.Boolean && (c.field == nil || c.field.mayBeBool || !c.field.encoding.isSchemaless()):
		r.normalized = append(r.normalized[:0], '0')
		if v.Bytes[0] == 't' {
			r.normalized[0] = '1'
		}
		return decode.Value{Kind: decode.Number, Bytes: r.normalized}
	case v.Kind == decode.String && c.field != nil && c.field.isJSON:
		r.normalized = rows.AppendCanonicalJSON(r.normalized[:0], v.Bytes)
		return decode.Value{Kind: decode.String, Bytes: r.normalized}
	}
	return c.value
}

// hashValue returns a hash of the cells that does not depend on their order. It omits NULL and dropped
// columns, so that a record remains equal to its row after harmless DDL.
func (r *reader) hashValue() uint64 { return r.hashCells(r.hashed.Sum, r.cells) }

func (r *reader) hashCells(sum uint64, cells []cell) uint64 {
	for i := range cells {
		c := &cells[i]
		if c.dropped || c.isNull() {
			continue
		}
		v := r.normalize(c)
		if c.isFormerZero() {
			v.Bytes = nil
		}
		high, low := bits.Mul64(xxhash.Sum64(v.Bytes), (c.nameHash+uint64(v.Kind)<<1)|1)
		sum += high ^ low
	}
	return sum & valueMask
}

// hashKey returns a hash of the cells' names and values. It omits their types, so that it survives
// a change from INT to VARCHAR.
func (r *reader) hashKey() (hash Key) {
	if len(r.cells) == 1 {
		c := &r.cells[0]
		if n, ok := parseInteger(r.normalize(c).Bytes); ok {
			return integerKey(c.nameHash, n)
		}
	}
	b := r.buf[:0]
	b = append(b, 0) // only the first half of the hash includes this byte
	for i := range r.cells {
		c := &r.cells[i]
		v := r.normalize(c)
		length := int64(len(v.Bytes))
		if v.Kind == decode.Null {
			length = -1
		}
		b = append(binary.AppendVarint(binary.LittleEndian.AppendUint64(b, c.nameHash), length), v.Bytes...)
	}
	binary.BigEndian.PutUint64(hash[:], xxhash.Sum64(b))
	binary.BigEndian.PutUint64(hash[8:], xxhash.Sum64(b[1:]))
	r.buf = b
	return hash
}

func findCell(cells []cell, id fieldID) *cell {
	for i := range cells {
		if cells[i].fieldID == id {
			return &cells[i]
		}
	}
	return nil
}

// hasKnownField reports whether the last record has anything in common with the current ones.
func (r *reader) hasKnownField() bool {
	for i := range r.cells {
		if r.cells[i].field != nil {
			return true
		}
	}
	// The members are not known if the whole value is one column, such as a POINT.
	return r.hashed.Members > 0 || (len(r.cells) > 0 && r.selection.fields[0].name == "")
}
