package decode

import (
	"bytes"
	"encoding/binary"
	"math/bits"

	"github.com/cespare/xxhash/v2"
)

// These limits bound the memory of a selection's steps. MySQL allows 4,096 columns.
const (
	maxSteps     = 4096
	maxStepBytes = 1024
)

// step describes how to read a member of a struct. Consecutive records usually have the same members, so a
// selection keeps the steps of the latest one, by position.
type step struct {
	member

	parent *dataType
	label  []byte // in JSON, the text of the name and its colon
	child  *selection
	needed bool

	weight uint64    // see [Decoder.Weigh]; 0 unless the member can be hashed
	hashed *dataType // the type of the latest hashed value, which may be a branch of a union
	factor uint64    // derived from weight and hashed
}

// findStep returns the step of member i in the latest struct of type t, or nil.
func (s *selection) findStep(t *dataType, i int) *step {
	if s == nil || i >= len(s.steps) || s.steps[i].parent != t {
		return nil
	}
	return &s.steps[i]
}

// planStep sets s to the step for member i of a struct of type t, and keeps a copy in sel if it can.
func (d *Decoder) planStep(s *step, sel *selection, t *dataType, i int, m member, label []byte) {
	*s = step{member: m, parent: t}
	s.child, s.needed = sel.member(m.name)
	if sel == nil {
		return
	}
	if d.Weigh != nil && s.child == nil && sel.path >= 0 {
		s.weight = d.Weigh(sel.path, m.name)
	}
	if d.err != nil || i > len(sel.steps) || i >= maxSteps || len(label) > maxStepBytes {
		return
	}
	if i == len(sel.steps) {
		sel.steps = append(sel.steps, step{})
	}
	s.label = sel.steps[i].label[:0] // reuses the memory
	s.label = append(s.label, label...)
	sel.steps[i] = *s
}

// readJSONStep reads the name of member i, and returns its step, which may be stored in spare.
func (d *Decoder) readJSONStep(spare *step, sel *selection, t *dataType, i int) *step {
	data := d.data
	if s := sel.findStep(t, i); s != nil && len(s.label) > 0 && bytes.HasPrefix(data, s.label) {
		d.data = data[len(s.label):]
		return s
	}
	m := d.findMember(t, i, d.readName())
	d.planStep(spare, sel, t, i, m, data[:len(data)-len(d.data)])
	return spare
}

// Hash summarizes the members that [Decoder.DecodeVerbatim] has not decoded. If two records have the same Sum,
// these members have the same values, apart from null and absent ones. The reverse does not hold.
type Hash struct {
	Sum     uint64
	Members int
}

// addHashed adds the bytes of a scalar of type t that is not null.
func (d *Decoder) addHashed(s *step, t *dataType, data []byte) {
	if s.hashed != t { // these attributes give the bytes their value
		s.hashed, s.factor = t, (s.weight+xxhash.Sum64String(t.logical)+uint64(t.kind)<<1+uint64(t.scale)<<9)|1
	}
	d.hash.Sum += multiply(hashBytes(data), s.factor)
}

// hashBytes avoids the call of xxhash for the many short values. Their two words overlap, and contain every byte.
func hashBytes(data []byte) uint64 {
	var first, last uint64
	switch n := len(data); {
	case n == 0 || n > 16:
		return xxhash.Sum64(data)
	case n >= 8:
		first, last = binary.LittleEndian.Uint64(data), binary.LittleEndian.Uint64(data[n-8:])
	case n >= 4:
		first, last = uint64(binary.LittleEndian.Uint32(data)), uint64(binary.LittleEndian.Uint32(data[n-4:]))
	default:
		first, last = uint64(data[0])<<8|uint64(data[n/2]), uint64(data[n-1])
	}
	return multiply(first^0x9e3779b97f4a7c15, last^0xc2b2ae3d27d4eb4f) + uint64(len(data))
}

// multiply folds the 128 bits of a product.
func multiply(a, b uint64) uint64 {
	high, low := bits.Mul64(a, b)
	return high ^ low
}
