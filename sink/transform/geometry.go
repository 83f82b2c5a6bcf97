package transform

import (
	"encoding/binary"
	"slices"
	"strconv"

	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - GeometryFormatTransformer leaves a geometry without an SRID unchanged; Debezium 3.6 fails.

// The flags in the type of an extended WKB geometry.
const (
	wkbHasZ    = 0x80000000
	wkbHasM    = 0x40000000
	wkbHasSRID = 0x20000000
)

const wkbHeaderSize = 5 // the byte order and the type

var errGeometry = rowerror.Mark(problem.New("transform.geometry", "the geometry is not valid WKB"))

// mapGeometries returns a transform that calls convert on a copy of the WKB bytes of each
// geometry field. It skips POINT columns, because they use Debezium's Point schema rather than
// Geometry.
func mapGeometries(convert func(wkb []byte, srid *shape.Value, version int) ([]byte, error)) Transform {
	return fieldMapper(func(n *shape.Node) *shape.Node {
		if f := n.Schema.Fields; n.Schema.Name != "io.debezium.data.geometry.Geometry" || len(f) < 2 || f[0].Name != "wkb" || f[1].Name != "srid" {
			return nil
		}
		return computedNode(n.Schema, n, func(v shape.Value, _ *shape.Row) (shape.Value, error) {
			if v.Null() {
				return v, nil
			}
			wkb, err := convert(slices.Clone(v.Items[0].Bytes), &v.Items[1], n.Schema.Version)
			fields := slices.Clone(v.Items)
			fields[0] = shape.Raw(wkb)
			return shape.Fields(fields...), err
		})
	})
}

// newSwapGeometry swaps the first two coordinates of each point.
// Source: io.debezium.transforms.SwapGeometryCoordinates.
func newSwapGeometry(o *Options) Transform {
	srids := []int64{4326, 3857, 4269}
	if o.isSet("srids") {
		srids = nil
		for _, item := range o.debeziumList("srids") {
			srid, err := strconv.ParseInt(item, 10, 32)
			if err != nil {
				o.addError("srids", "%q: an SRID must be a 32-bit integer", item)
			}
			srids = append(srids, srid)
		}
	}
	return mapGeometries(func(wkb []byte, srid *shape.Value, _ int) ([]byte, error) {
		if srid.Null() || !slices.Contains(srids, srid.Int64()) {
			return wkb, nil
		}
		if rest, ok := swapCoordinates(wkb); !ok || len(rest) > 0 {
			return nil, errGeometry
		}
		return wkb, nil
	})
}

func wkbByteOrder(wkb []byte) binary.ByteOrder {
	if wkb[0] == 1 {
		return binary.LittleEndian
	}
	return binary.BigEndian
}

// wkbStep processes a part of a geometry at the start of b, and returns the bytes after it.
type wkbStep func(b []byte) (rest []byte, ok bool)

// swapCoordinates swaps x and y in place in the WKB geometry at the start of b, and returns the
// bytes after that geometry.
func swapCoordinates(b []byte) (rest []byte, ok bool) {
	if len(b) < wkbHeaderSize+4 { // an SRID, a count or a coordinate always follows
		return nil, false
	}
	order := wkbByteOrder(b)
	kind := order.Uint32(b[1:])
	b = b[wkbHeaderSize:]
	if kind&wkbHasSRID != 0 {
		b = b[4:]
	}
	size := 16
	for _, flag := range []uint32{wkbHasZ, wkbHasM} {
		if kind&flag != 0 {
			size += 8
		}
	}
	point := func(b []byte) ([]byte, bool) {
		if len(b) < size {
			return nil, false
		}
		x := [8]byte(b)
		copy(b, b[8:16])
		copy(b[8:], x[:])
		return b[size:], true
	}
	switch kind & 0xff {
	case 1: // a point
		return point(b)
	case 2: // a line string
		return repeatStep(b, order, point)
	case 3: // a polygon
		return repeatStep(b, order, func(ring []byte) ([]byte, bool) { return repeatStep(ring, order, point) })
	case 4, 5, 6, 7: // collections
		return repeatStep(b, order, swapCoordinates)
	}
	return nil, false
}

// repeatStep reads a 32-bit WKB element count from b, and calls step for each element.
func repeatStep(b []byte, order binary.ByteOrder, step wkbStep) (rest []byte, ok bool) {
	if len(b) < 4 {
		return nil, false
	}
	rest, ok = b[4:], true
	for n := order.Uint32(b); n > 0 && ok; n-- {
		rest, ok = step(rest)
	}
	return rest, ok
}

// newGeometryFormat returns a transform that adds the SRID to a geometry's WKB bytes, or
// removes it. The "format" option names the input format in Debezium 3.6, but the output format
// in 3.7. The transform behaves like 3.7 if the geometry schema has version 2 or later.
// Source: io.debezium.transforms.GeometryFormatTransformer.
func newGeometryFormat(o *Options) Transform {
	ewkb := o.readEnum("format", "wkb", "ewkb") == "ewkb"
	return mapGeometries(func(wkb []byte, srid *shape.Value, version int) ([]byte, error) {
		if len(wkb) < wkbHeaderSize+4 {
			return nil, errGeometry
		}
		order := wkbByteOrder(wkb)
		kind := order.Uint32(wkb[1:])
		hasSRID, wantSRID := kind&wkbHasSRID != 0, ewkb
		if version < 2 {
			wantSRID = !ewkb && !hasSRID
		}
		switch {
		case hasSRID && !wantSRID:
			order.PutUint32(wkb[1:], kind&^wkbHasSRID)
			wkb = slices.Delete(wkb, wkbHeaderSize, wkbHeaderSize+4)
		case wantSRID && !hasSRID && !srid.Null():
			order.PutUint32(wkb[1:], kind|wkbHasSRID)
			wkb = slices.Insert(wkb, wkbHeaderSize, 0, 0, 0, 0)
			order.PutUint32(wkb[wkbHeaderSize:], uint32(srid.Num))
		}
		return wkb, nil
	})
}
