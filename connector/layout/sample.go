package layout

import (
	"fmt"
	"hash/fnv"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// SampleRow returns a row with a valid value, other than NULL, in each column that r reads.
func SampleRow(t *schema.Table, r transform.Record) *shape.Row {
	const point = "\x00\x00\x00\x00\x01\x01\x00\x00\x00" // the SRID and the WKB header
	samples := []event.Value{
		{Kind: event.Year, Num: 2001},
		{Kind: event.Int, Num: 1},
		{Kind: event.Bit, Num: 1},
		{Kind: event.Decimal, Num: 1},
		{Kind: event.Float64},
		{Kind: event.String, Bytes: []byte("1")},
		{Kind: event.Datetime, Num: event.Civil{Year: 2001, Month: 1, Day: 1}.Pack()},
		{Kind: event.Time},
		{Kind: event.Timestamp, Num: 1e15},
		{Kind: event.Geometry, Bytes: append([]byte(point), make([]byte, 16)...)},
		{Kind: event.Vector, Bytes: make([]byte, 4)},
	}
	values := make([]event.Value, len(t.Columns))
	visitColumns(&shape.Node{Parts: []*shape.Node{r.Key, r.Value}}, func(c *shape.Column) {
		for _, v := range samples {
			if c.Accepts.Has(v.Kind) {
				values[c.Index] = v
				return
			}
		}
	})
	row := &shape.Row{Event: &shape.Event{Meta: &event.Meta{}}, Room: new(shape.Arena)}
	for image := range row.Images {
		row.Images[image] = values
	}
	return row
}

// sampleValue returns a dummy value of schema s, for checking whether two schemas serialize
// identically. Numbers are derived from the logical type, so that a change from milliseconds to
// microseconds, for example, changes the result.
func (c *Converter) sampleValue(s *shape.Schema) shape.Value {
	n := int64(1)
	isPlainInteger := c.exact && ((s.Name == shape.DecimalName && s.Scale() == 0) || s.Name == "io.debezium.time.Year")
	if s.Name != "" && !isPlainInteger {
		meaning := fnv.New32a()
		_, _ = fmt.Fprint(meaning, s.Name, s.Scale())
		n = int64(meaning.Sum32() % 100)
	}
	switch s.Kind {
	case shape.Struct:
		v := shape.Value{Kind: shape.Struct}
		for _, f := range s.Fields {
			v.Items = append(v.Items, c.sampleValue(f.Schema))
		}
		return v
	case shape.Array:
		return shape.List(c.sampleValue(s.Items))
	case shape.Map:
		return shape.Value{Kind: shape.Map, Items: []shape.Value{c.sampleValue(s.Keys), c.sampleValue(s.Items)}}
	case shape.Float32, shape.Float64:
		return shape.Real(s.Kind, float64(n))
	case shape.Boolean:
		return shape.Flag(true)
	case shape.String: // a string serializes the same for every logical type
		return shape.Text("1")
	case shape.Bytes:
		return shape.Raw([]byte{byte(n)})
	case shape.Int8, shape.Int16, shape.Int32, shape.Int64, shape.Pending:
	}
	return shape.Integer(s.Kind, n)
}
