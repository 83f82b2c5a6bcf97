package transform

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// deep changes fields at any depth, by their schema. It returns another part, or nil where
// the field stays.
type deep func(field *shape.Node) *shape.Node

func (t deep) Apply(_ *Context, r *Record) (bool, error) {
	if n := ofValue.present(r); n != nil && n.Schema.Kind == shape.Struct {
		r.Value = t.changed(n)
	}
	return true, nil
}

func (t deep) changed(n *shape.Node) *shape.Node {
	if made := t(n); made != nil {
		return made
	}
	if n.Schema.Kind != shape.Struct {
		return n
	}
	none := n.IsNull()
	parts := slices.Clone(n.Open())
	s, same := *n.Schema, true
	s.Fields = slices.Clone(s.Fields)
	for i, f := range s.Fields {
		part := constant(f.Schema, shape.Value{})
		if !none {
			part = parts[i]
		}
		made := t.changed(part)
		if s.Fields[i].Schema = made.Schema; !none {
			parts[i] = made
		}
		same = same && made == part
	}
	switch {
	case same:
		return n
	case none:
		return constant(&s, shape.Value{})
	}
	return &shape.Node{Schema: &s, Parts: parts}
}

// newVectorToJSON writes vectors as JSON texts.
// Source: io.debezium.transforms.VectorToJsonConverter.
func newVectorToJSON(*Options) Transform {
	return deep(func(n *shape.Node) *shape.Node {
		isVector := n.Schema.Name == "io.debezium.data.FloatVector" || n.Schema.Name == "io.debezium.data.DoubleVector"
		if !isVector || n.Schema.Kind != shape.Array {
			return nil
		}
		s := shape.Logical(shape.String, "io.debezium.data.Json")
		s.Optional = n.Schema.Optional
		size := 64
		if n.Schema.Items.Kind == shape.Float32 {
			size = 32
		}
		return computed(s, n, func(v shape.Value, _ *shape.Row) (shape.Value, error) {
			if v.Null() {
				return v, nil
			}
			text := []byte(`{ "values": [`)
			for i := range v.Items {
				if i > 0 {
					text = append(text, ", "...)
				}
				text = java.AppendFloat(text, v.Items[i].Float(), size)
			}
			return shape.Value{Kind: shape.String, Bytes: append(text, "] }"...)}, nil
		})
	})
}

const geometryName = "io.debezium.data.geometry.Geometry"

// geometries changes the WKB of geometries: not that of a POINT, which has another schema.
func geometries(change func(wkb []byte, srid *shape.Value, version int) ([]byte, error)) Transform {
	return deep(func(n *shape.Node) *shape.Node {
		if f := n.Schema.Fields; n.Schema.Name != geometryName || len(f) < 2 || f[0].Name != "wkb" || f[1].Name != "srid" {
			return nil
		}
		return computed(n.Schema, n, func(v shape.Value, _ *shape.Row) (shape.Value, error) {
			if v.Null() {
				return v, nil
			}
			wkb, err := change(slices.Clone(v.Items[0].Bytes), &v.Items[1], n.Schema.Version)
			fields := slices.Clone(v.Items)
			fields[0] = shape.Raw(wkb)
			return shape.Fields(fields...), err
		})
	})
}

// newSwapGeometry exchanges the coordinates of geometries.
// Source: io.debezium.transforms.SwapGeometryCoordinates.
func newSwapGeometry(o *Options) Transform {
	srids := []string{"4326", "3857", "4269"}
	if o.has("srids") {
		srids = o.list("srids")
	}
	return geometries(func(wkb []byte, srid *shape.Value, _ int) ([]byte, error) {
		if srid.Null() || !slices.Contains(srids, strconv.FormatInt(srid.Int64(), 10)) {
			return wkb, nil
		}
		rest, err := swapped(wkb)
		if err == nil && len(rest) > 0 {
			err = errGeometry
		}
		return wkb, err
	})
}

var errGeometry = errors.New("a geometry is damaged")

// swapped exchanges the first two coordinates of each point, in place, and returns what is
// after the geometry.
func swapped(b []byte) ([]byte, error) {
	if len(b) < 5 {
		return nil, errGeometry
	}
	var order binary.ByteOrder = binary.BigEndian
	if b[0] == 1 {
		order = binary.LittleEndian
	}
	kind := order.Uint32(b[1:])
	b = b[5:]
	if kind&0x20000000 != 0 { // with an SRID
		if len(b) < 4 {
			return nil, errGeometry
		}
		b = b[4:]
	}
	size := 16
	for _, flag := range []uint32{0x80000000, 0x40000000} { // Z and M
		if kind&flag != 0 {
			size += 8
		}
	}
	switch kind & 0xff {
	case 1:
		return swapPoints(b, 1, size)
	case 2:
		return counted(b, order, func(b []byte, n int) ([]byte, error) { return swapPoints(b, n, size) })
	case 3:
		return each(b, order, func(b []byte) ([]byte, error) {
			return counted(b, order, func(b []byte, n int) ([]byte, error) { return swapPoints(b, n, size) })
		})
	case 4, 5, 6, 7:
		return each(b, order, swapped)
	}
	return nil, errGeometry
}

func swapPoints(b []byte, n, size int) ([]byte, error) {
	if n < 0 || n > len(b)/size {
		return nil, errGeometry
	}
	for range n {
		var x [8]byte
		copy(x[:], b)
		copy(b, b[8:16])
		copy(b[8:], x[:])
		b = b[size:]
	}
	return b, nil
}

func counted(b []byte, order binary.ByteOrder, f func(b []byte, n int) ([]byte, error)) ([]byte, error) {
	if len(b) < 4 {
		return nil, errGeometry
	}
	n := order.Uint32(b)
	if n > math.MaxInt32 {
		return nil, errGeometry
	}
	return f(b[4:], int(n))
}

func each(b []byte, order binary.ByteOrder, f func(b []byte) ([]byte, error)) ([]byte, error) {
	return counted(b, order, func(b []byte, n int) (_ []byte, err error) {
		for range n {
			if b, err = f(b); err != nil {
				return nil, err
			}
		}
		return b, nil
	})
}

// newGeometryFormat puts the SRID into the WKB, or takes it out. The option names the form
// that a geometry has. In Debezium 3.7, whose geometries are of version 2, it names the form
// that it gets.
// Source: io.debezium.transforms.GeometryFormatTransformer.
func newGeometryFormat(o *Options) Transform {
	extended := strings.EqualFold(o.choice("format", "wkb", "ewkb"), "ewkb")
	return geometries(func(wkb []byte, srid *shape.Value, version int) ([]byte, error) {
		if len(wkb) < 5 {
			return nil, errGeometry
		}
		var order binary.ByteOrder = binary.BigEndian
		if wkb[0] == 1 {
			order = binary.LittleEndian
		}
		const withSRID = 0x20000000
		kind := order.Uint32(wkb[1:])
		has, wanted := kind&withSRID != 0, extended
		if version < 2 {
			wanted = !extended && !has
		}
		switch {
		case has == wanted:
			return wkb, nil
		case has:
			order.PutUint32(wkb[1:], kind&^withSRID)
			return slices.Delete(wkb, 5, 9), nil
		case srid.Null():
			return wkb, nil
		}
		order.PutUint32(wkb[1:], kind|withSRID)
		return slices.Insert(wkb, 5, number(order, uint32(srid.Num))...), nil
	})
}

func number(order binary.ByteOrder, n uint32) []byte {
	b := make([]byte, 4)
	order.PutUint32(b, n)
	return b
}
