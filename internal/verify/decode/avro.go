package decode

import (
	"encoding/binary"

	"cdcd/sink/shape"
)

func (d *Decoder) readAvro(t *dataType, sel *selection) Value {
	switch t = d.readBranch(t); t.kind {
	case shape.Int64:
		return d.newInteger(d.readVarint())
	case shape.String:
		return Value{String, d.take(d.readVarint())}
	case shape.Bytes:
		return d.newBytes(t, d.take(d.readVarint()))
	case shape.Boolean:
		return d.newBoolean(d.readLittleEndian(1) != 0)
	case shape.Float32, shape.Float64:
		return d.newFloatBits(t.kind, d.readLittleEndian(fixedSize(t.kind)))
	case shape.Struct:
		start := d.beginNested()
		var spare step
		for i := 0; i < len(t.members) && !d.done(); i++ {
			s := sel.findStep(t, i)
			if s == nil {
				s = &spare
				d.planStep(s, sel, t, i, t.members[i], nil)
			}
			d.readAvroMember(sel, s)
		}
		return d.endStruct(sel, start)
	case shape.Map:
		start := d.beginNested()
		d.readBlocks(func() {
			s := step{member: d.findMember(t, 0, d.take(d.readVarint()))}
			s.child, s.needed = sel.member(s.name)
			d.readAvroMember(sel, &s)
		})
		return d.endStruct(sel, start)
	case shape.Array:
		start := d.beginNested()
		d.readBlocks(func() { d.addItem(d.readAvro(t.items, nil)) })
		return d.endArray(start)
	}
	return Value{}
}

func (d *Decoder) readAvroMember(sel *selection, s *step) {
	switch t := d.readBranch(s.dataType); {
	case !s.needed:
		d.skipAvro(t)
	case d.verbatim && s.weight != 0 && t.kind != shape.Struct && t.kind != shape.Map && t.kind != shape.Array:
		data := d.data
		d.skipAvro(t)
		d.hash.Members++
		if t.kind != 0 { // the value is not null
			d.addHashed(s, t, data[:len(data)-len(d.data)])
		}
	default:
		d.addMember(sel, s.child, s.member, d.readAvro(t, s.child))
	}
}

func (d *Decoder) skipAvro(t *dataType) {
	switch t = d.readBranch(t); t.kind {
	case shape.Int64:
		d.readVarint()
	case shape.String, shape.Bytes:
		d.take(d.readVarint())
	case shape.Struct:
		for _, m := range t.members {
			d.skipAvro(m.dataType)
		}
	default:
		d.readAvro(t, nil)
	}
}

// readBranch returns the type of the next value, which is t unless t is a union.
func (d *Decoder) readBranch(t *dataType) *dataType {
	if t.branches == nil {
		return t
	}
	if i := uint64(d.readVarint()); i < uint64(len(t.branches)) {
		return t.branches[i]
	}
	d.fail("it selects a type that its schema lacks")
	return &d.unknown
}

// readBlocks calls readItem for each item of an array or map. It rejects items without bytes, because
// the input would not limit their number.
func (d *Decoder) readBlocks(readItem func()) {
	for !d.done() {
		count := d.readVarint()
		if count == 0 {
			return
		}
		if count < 0 {
			count = -count
			d.readVarint() // the size of the block
		}
		for ; count > 0 && !d.done(); count-- {
			unread := len(d.data)
			readItem()
			if len(d.data) == unread {
				d.fail("an Avro array has items without content")
			}
		}
	}
}

// readVarint reads a zigzag varint.
func (d *Decoder) readVarint() int64 {
	if len(d.data) > 0 && d.data[0] < 0x80 { // most are lengths and the indexes of unions
		b := int64(d.data[0])
		d.data = d.data[1:]
		return b>>1 ^ -(b & 1)
	}
	n, size := binary.Varint(d.data)
	if size <= 0 {
		d.fail("a varint is truncated or too long")
		return 0
	}
	d.data = d.data[size:]
	return n
}

func (d *Decoder) readLittleEndian(size int64) uint64 {
	var b [8]byte
	copy(b[:], d.take(size))
	return binary.LittleEndian.Uint64(b[:])
}
