package format

import (
	"encoding/binary"
	"math"

	"cdcd/event"
	"cdcd/sink/shape"
)

// sridSize is the length of the SRID in front of a value's WKB.
const sridSize = 4

// geometryColumn maps all spatial types except POINT. The schema is always optional. NULL in a
// NOT NULL column becomes an empty collection.
// Source: io.debezium.data.geometry.Geometry.
func (enc *Encoder) geometryColumn() column {
	s := shape.StructOf("io.debezium.data.geometry.Geometry", shape.Field{Name: "wkb", Schema: &shape.Schema{Kind: shape.Bytes, Array: true}}, sridField())
	s.Doc, s.Optional = new("Geometry"), true
	fields, zero := []shape.Reading{wkb, srid}, []shape.Value{shape.Raw([]byte{1, 7, 8: 0}), {}}
	if enc.cfg.Release == Debezium37 { // 3.7 adds "extensions", which is null except for PostgreSQL
		text := shape.Plain(shape.String)
		s.Version = 2
		s.Fields = append(s.Fields, shape.Field{Name: "extensions", Schema: &shape.Schema{Kind: shape.Map, Keys: text, Items: text, Optional: true}})
		fields, zero = append(fields, shape.ConstantReading{}), append(zero, shape.Value{})
	}
	return column{
		schema:   *s,
		accepts:  shape.KindsOf(event.Geometry),
		streamed: shape.StructReading{Fields: fields, Least: sridSize},
		zero:     shape.Fields(zero...),
	}
}

func sridField() shape.Field {
	return shape.Field{Name: "srid", Schema: shape.Plain(shape.Int32).Maybe()}
}

// pointColumn maps POINT to a struct with the coordinates and the WKB. The WKB consists of a
// byte order, a type and two doubles, which MySQL and MariaDB write little-endian.
// Source: io.debezium.data.geometry.Point.
func pointColumn() column {
	const header = sridSize + 1 + 4
	s := shape.StructOf("io.debezium.data.geometry.Point",
		shape.Field{Name: "x", Schema: shape.Plain(shape.Float64)},
		shape.Field{Name: "y", Schema: shape.Plain(shape.Float64)},
		shape.Field{Name: "wkb", Schema: &shape.Schema{Kind: shape.Bytes, Array: true, Optional: true}}, sridField())
	s.Doc = new("Geometry (POINT)")
	return column{
		schema:   *s,
		accepts:  shape.KindsOf(event.Geometry),
		streamed: shape.StructReading{Fields: []shape.Reading{doubleAt(header), doubleAt(header + 8), wkb, srid}, Least: header + 16},
		zero:     shape.Fields(shape.Real(shape.Float64, 0), shape.Real(shape.Float64, 0), shape.Raw([]byte{1, 1, 20: 0}), shape.Value{}),
	}
}

func doubleAt(offset int) shape.Reading {
	return shape.FloatReading{Kind: shape.Float64, Get: func(v *event.Value) (float64, bool) {
		return math.Float64frombits(binary.LittleEndian.Uint64(v.Bytes[offset:])), true
	}}
}

var (
	wkb = shape.ComputedReading{Kind: shape.Bytes, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
		return append(dst, v.Bytes[sridSize:]...), true
	}}
	// srid reads the spatial reference ID (SRID) of a geometry. An SRID of 0 becomes null.
	srid = shape.IntegerReading{Kind: shape.Int32, Get: func(v *event.Value) (int64, bool) {
		n := int32(binary.LittleEndian.Uint32(v.Bytes))
		return int64(n), n != 0
	}}
)
