package decode

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"cdcd/sink/shape"
)

const invalidProtobuf = "it does not match its Protobuf schema"

// wireField is one occurrence of a field in a Protobuf message.
type wireField struct {
	number   uint64
	wireType protowire.Type
	bits     uint64
	bytes    []byte
}

// chooseMessage reads the message indexes, and returns the type of that message in a file.
func (d *Decoder) chooseMessage(file *dataType) *dataType {
	switch count := d.readVarint(); {
	case len(file.branches) == 0 || count < 0 || count > 1:
		d.fail(invalidProtobuf)
		return &d.unknown
	case count == 1:
		return d.readBranch(file)
	case file.branches[0].logical == wrapperName && isConnectLogical(d.current.logical):
		return d.current // the converter registers the wrappers for a single decimal, date or time too
	}
	return file.branches[0]
}

func isConnectLogical(name string) bool {
	return name == shape.DecimalName || name == shape.DateName || name == shape.TimeName || name == shape.TimestampName
}

func (d *Decoder) readMessage(t *dataType, sel *selection, data []byte) Value {
	outer := len(d.wire)
	defer func() { d.wire = slices.Delete(d.wire, outer, len(d.wire)) }()
	for len(data) > 0 {
		number, wireType, size := protowire.ConsumeTag(data)
		if size < 0 {
			return d.fail(invalidProtobuf)
		}
		f := wireField{number: uint64(number), wireType: wireType}
		data = d.cutWireValue(&f, data[size:])
		d.wire = append(d.wire, f)
	}
	wire := d.wire[outer:]
	slices.SortStableFunc(wire, func(a, b wireField) int { return cmp.Compare(a.number, b.number) })
	if t.logical != "" {
		return d.convertWellKnown(t, wire)
	}
	start := d.beginNested()
	for _, m := range t.members {
		if child, needed := sel.member(m.name); needed && !d.done() {
			d.addMember(sel, child, m, d.convertField(m.dataType, child, findOccurrences(wire, m.number)))
		}
	}
	return d.endStruct(sel, start)
}

// cutWireValue reads the value of f, and returns the rest of data.
func (d *Decoder) cutWireValue(f *wireField, data []byte) []byte {
	size := -1
	switch f.wireType {
	case protowire.VarintType:
		f.bits, size = protowire.ConsumeVarint(data)
	case protowire.Fixed64Type:
		f.bits, size = protowire.ConsumeFixed64(data)
	case protowire.Fixed32Type:
		bits, n := protowire.ConsumeFixed32(data)
		f.bits, size = uint64(bits), n
	case protowire.BytesType:
		f.bytes, size = protowire.ConsumeBytes(data)
	}
	if size < 0 {
		d.fail(invalidProtobuf)
		return nil
	}
	return data[size:]
}

func findOccurrences(sorted []wireField, number uint64) []wireField {
	start := sort.Search(len(sorted), func(i int) bool { return sorted[i].number >= number })
	end := start
	for end < len(sorted) && sorted[end].number == number {
		end++
	}
	return sorted[start:end]
}

func wireTypeOf(kind shape.Kind) protowire.Type {
	switch kind {
	case shape.Int64, shape.Boolean:
		return protowire.VarintType
	case shape.Float32:
		return protowire.Fixed32Type
	case shape.Float64:
		return protowire.Fixed64Type
	}
	return protowire.BytesType
}

// convertField returns the value of a field. An absent scalar is zero unless it is optional.
func (d *Decoder) convertField(t *dataType, sel *selection, occurrences []wireField) Value {
	switch n := len(occurrences); {
	case t.kind == shape.Array:
		return d.convertRepeated(t.items, occurrences)
	case n == 0 && (t.optional || t.kind == shape.Struct):
		return Value{}
	case n == 0:
		return d.convertWireValue(t, sel, wireField{wireType: wireTypeOf(t.kind)})
	case n > 1 && t.kind == shape.Struct:
		merged := d.buf
		for _, f := range occurrences {
			merged = append(merged, f.bytes...)
		}
		return d.readMessage(t, sel, d.newValue(Bytes, merged).Bytes)
	}
	return d.convertWireValue(t, sel, occurrences[len(occurrences)-1])
}

func (d *Decoder) convertRepeated(t *dataType, occurrences []wireField) Value {
	start, item := d.beginNested(), wireField{wireType: wireTypeOf(t.kind)}
	for _, f := range occurrences {
		if f.wireType != protowire.BytesType || item.wireType == protowire.BytesType {
			d.addItem(d.convertWireValue(t, nil, f))
			continue
		}
		for packed := f.bytes; len(packed) > 0; {
			packed = d.cutWireValue(&item, packed)
			d.addItem(d.convertWireValue(t, nil, item))
		}
	}
	return d.endArray(start)
}

func (d *Decoder) convertWireValue(t *dataType, sel *selection, f wireField) Value {
	if f.wireType == wireTypeOf(t.kind) {
		switch t.kind {
		case shape.Int64:
			return d.newInteger(int64(f.bits))
		case shape.Boolean:
			return d.newBoolean(f.bits != 0)
		case shape.Float32, shape.Float64:
			return d.newFloatBits(t.kind, f.bits)
		case shape.String:
			return Value{String, f.bytes}
		case shape.Bytes:
			return Value{Bytes, f.bytes}
		case shape.Struct:
			return d.readMessage(t, sel, f.bytes)
		}
	}
	return d.fail(invalidProtobuf)
}

// convertWellKnown converts a predefined message to the scalar that it is in Kafka Connect.
func (d *Decoder) convertWellKnown(t *dataType, wire []wireField) Value {
	var n [5]int64 // indexed by field number
	var unscaled []byte
	for _, f := range wire {
		if f.number >= uint64(len(n)) {
			return d.fail(invalidProtobuf)
		}
		n[f.number] = int64(f.bits)
		if f.number == 1 {
			unscaled = f.bytes
		}
	}
	switch t.logical {
	case shape.DecimalName:
		return d.newDecimal(unscaled, int(n[3]))
	case shape.TimeName:
		return d.newInteger(((n[1]*60+n[2])*60+n[3])*1000 + n[4]/1e6)
	case shape.TimestampName:
		return d.newInteger(n[1]*1000 + n[2]/1e6)
	case shape.DateName:
		if n[1] <= 1582 { // Julian in a change topic but Gregorian in a contract, so the day's number is unknown
			return d.newValue(String, fmt.Appendf(d.buf, "%04d-%02d-%02d", n[1], n[2], n[3]))
		}
		return d.newInteger(time.Date(int(n[1]), time.Month(n[2]), int(n[3]), 0, 0, 0, 0, time.UTC).Unix() / (24 * 60 * 60))
	}
	return d.convertField(t.items, nil, findOccurrences(wire, 1))
}
