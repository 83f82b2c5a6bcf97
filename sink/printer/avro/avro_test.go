package avro_test

import (
	"bytes"
	"encoding/hex"
	"regexp"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/sink/printer/avro"
	"cdcd/sink/shape"
)

// schemaOf is what a converter registers.
func schemaOf(t *testing.T, c avro.Converter, s *shape.Schema) (got avro.Schema) {
	t.Helper()
	c.Register = func(s avro.Schema) ([]byte, error) {
		got = s
		return nil, nil
	}
	if _, err := c.Writer("t", s); err != nil {
		t.Fatal(err)
	}
	return got
}

// TestSchema has what the recorded cases have not.
func TestSchema(t *testing.T) {
	f := func(c avro.Converter, s *shape.Schema, want string) {
		t.Helper()
		if got := schemaOf(t, c, s).Text; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	text := shape.Plain(shape.String)
	f(avro.Converter{}, text, `"string"`)
	f(avro.Converter{}, text.Maybe(), `["null","string"]`)
	f(avro.Converter{}, &shape.Schema{Kind: shape.Map, Keys: text, Items: shape.Plain(shape.Int8)}, `{"type":"map","values":{"type":"int","connect.type":"int8"}}`)
	f(avro.Converter{NoMeta: true}, shape.Plain(shape.Int8), `"int"`)
	f(avro.Converter{}, shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "2"}),
		`{"type":"bytes","scale":2,"precision":64,"connect.version":1,"connect.parameters":{"scale":"2"},"connect.name":"org.apache.kafka.connect.data.Decimal","logicalType":"decimal"}`)
	f(avro.Converter{NoMeta: true}, &shape.Schema{Kind: shape.Struct, Fields: []shape.Field{{Name: "a", Schema: text}}},
		`{"type":"record","name":"ConnectDefault","namespace":"io.confluent.connect.avro","fields":[{"name":"a","type":"string"}]}`)
	f(avro.Converter{}, &shape.Schema{Kind: shape.String, Default: new(shape.Text("a\"\\\n\x01ü/"))}, `{"type":"string","connect.default":"a\"\\\n\u0001ü/"}`)
	odd := &shape.Schema{Kind: shape.Struct, Name: "my-db.1t.Key", Fields: []shape.Field{{Name: "1-a é", Schema: text}}}
	f(avro.Converter{Scrub: true, NoMeta: true}, odd, `{"type":"record","name":"Key","namespace":"my_db.x1t","fields":[{"name":"x1_a__C3_A9","type":"string"}]}`)
	if got := schemaOf(t, avro.Converter{Scrub: true}, odd); got.Name != "my_db.x1t.Key" || got.Topic != "t" {
		t.Errorf("%+v", got)
	}
}

// written is what a converter writes of a field, whole and from a column that holds it.
func written(t *testing.T, c avro.Converter, s *shape.Schema, v shape.Value) string {
	t.Helper()
	column := &shape.Column{Accepts: shape.KindsOf(event.Int), Reading: shape.ConstantReading{Value: v}}
	root := shape.StructOf("r", shape.Field{Name: "f", Schema: s})
	return record(t, c, &shape.Node{Schema: root, Parts: []*shape.Node{{Schema: s, Source: column}}}, shape.Fields(v))
}

// record is what a converter writes of a value, after the schema's id, and what it has
// compiled for a row with that value.
func record(t *testing.T, c avro.Converter, n *shape.Node, v shape.Value) string {
	t.Helper()
	c.Register = func(avro.Schema) ([]byte, error) { return []byte{0, 0, 0, 0, 7}, nil }
	write, err := c.Writer("t", n.Schema)
	if err != nil {
		t.Fatal(err)
	}
	whole := write(nil, &v)
	programs, err := c.Compile("t", n)
	if err != nil {
		t.Fatal(err)
	}
	row := &shape.Row{Room: new(shape.Arena)}
	row.Images[shape.After] = []event.Value{{Kind: event.Int}}
	compiled, _, err := programs[0].Append(nil, new(shape.EventCache), row)
	if err != nil || !bytes.Equal(compiled, whole) {
		t.Errorf("compiled %x, %v; whole %x", compiled, err, whole)
	}
	return hex.EncodeToString(whole[5:])
}

func TestValue(t *testing.T) {
	f := func(s *shape.Schema, v shape.Value, want string) {
		t.Helper()
		if got := written(t, avro.Converter{}, s, v); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	text, number := shape.Plain(shape.String), shape.Plain(shape.Int32)
	f(text, shape.Text("ab"), "046162")
	f(text, shape.Text(strings.Repeat("a", 64)), "8001"+strings.Repeat("61", 64))
	f(text, shape.Text("\xff\xed\xa0\x80"), "08"+"efbfbd"+"3f") // no character, and half of one
	f(shape.Plain(shape.Bytes), shape.Raw([]byte{0, 255}), "0400ff")
	f(text.Maybe(), shape.Text(""), "0200")
	f(text.Maybe(), shape.Value{}, "00")
	f(number, shape.Integer(shape.Int32, -3), "05")
	f(shape.Plain(shape.Float32), shape.Real(shape.Float32, 1.5), "0000c03f")
	f(shape.ArrayOf(number), shape.List(), "00")
	f(shape.ArrayOf(number), shape.List(shape.Integer(shape.Int32, 1), shape.Integer(shape.Int32, 2)), "04020400")
	f(&shape.Schema{Kind: shape.Map, Keys: text, Items: number}, shape.Value{Kind: shape.Map, Items: []shape.Value{shape.Text("k"), shape.Integer(shape.Int32, 1)}}, "02026b0200")
}

// TestNull: a nullable value with a default is that where it is null, unless
// ignore.default.for.nullables says otherwise.
func TestNull(t *testing.T) {
	s := shape.Plain(shape.Int32).Maybe()
	s.Default = new(shape.Integer(shape.Int32, 5))
	if got := written(t, avro.Converter{}, s, shape.Value{}); got != "000a" {
		t.Error(got)
	}
	if got := written(t, avro.Converter{KeepNulls: true}, s, shape.Value{}); got != "02" {
		t.Error(got)
	}
}

// TestBareBytes: Confluent's serializer writes bytes that are the whole value without their
// length, and Apicurio's with it.
func TestBareBytes(t *testing.T) {
	f := func(bare bool, s *shape.Schema, want string) {
		t.Helper()
		v := shape.Raw([]byte{1, 2})
		if got := record(t, avro.Converter{BareBytes: bare}, &shape.Node{Schema: s, Source: shape.Constant{Value: v}}, v); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	f(true, shape.Plain(shape.Bytes), "0102")
	f(true, shape.Plain(shape.Bytes).Maybe(), "02040102")
	f(false, shape.Plain(shape.Bytes), "040102")
}

func TestSchema_RecordNames(t *testing.T) {
	structOf := func(name string, fields ...*shape.Schema) *shape.Schema {
		s := &shape.Schema{Kind: shape.Struct, Name: name}
		for i, f := range fields {
			s.Fields = append(s.Fields, shape.Field{Name: string(rune('a' + i)), Schema: f})
		}
		return s
	}
	f := func(want string, fields ...*shape.Schema) {
		t.Helper()
		text := schemaOf(t, avro.Converter{NoMeta: true}, structOf("V", fields...)).Text
		if got := strings.Join(regexp.MustCompile(`\b(V|W|ConnectDefault)\d*`).FindAllString(text, -1), " "); got != want {
			t.Errorf("got %s, want %s: %s", got, want, text)
		}
	}
	text, number := shape.Plain(shape.String), shape.Plain(shape.Int32)
	documented := &shape.Schema{Kind: shape.String, Doc: new("d")}
	f("V W W", structOf("W", text), structOf("W", documented).Maybe())
	f("V W W2 W W2", structOf("W", text), structOf("W", text, number), structOf("W", text), structOf("W", text, number))
	f("V W W2", structOf("W", text), structOf("W", text.Maybe()))
	f("V V2", structOf("V", text))
	f("V ConnectDefault ConnectDefault2 ConnectDefault", structOf("", text), structOf("", documented), structOf("", text).Maybe())
}

// Apicurio's converter registers the record of an optional struct, and Confluent's the union.
func TestBareRecords(t *testing.T) {
	one := shape.Integer(shape.Int32, 1)
	s := shape.StructOf("r", shape.Field{Name: "a", Schema: shape.Plain(shape.Int32).Maybe()}).Maybe()
	for _, n := range []*shape.Node{
		{Schema: s, Parts: []*shape.Node{{Schema: s.Fields[0].Schema, Source: shape.Constant{Value: one}}}},
		{Schema: s, Source: shape.Constant{Value: shape.Fields(one)}},
	} {
		for bare, want := range map[bool]string{true: "0202", false: "020202"} {
			c := avro.Converter{BareRecords: bare}
			if got, text := record(t, c, n, shape.Fields(one)), schemaOf(t, c, s).Text; got != want || (text[0] == '{') != bare {
				t.Errorf("bare %t: %s, %s", bare, got, text)
			}
		}
	}
}

func TestWidenFloatDefaults(t *testing.T) {
	tenth := &shape.Schema{
		Kind: shape.Float32, Default: new(shape.Real(shape.Float32, 0.1)),
		Doc: new(`},"type":"float","default":0.1`), Params: []shape.Param{{Key: "comment", Value: `{"}`}},
	}
	double := &shape.Schema{Kind: shape.Float64, Default: new(shape.Real(shape.Float64, 0.1))}
	s := shape.StructOf("r", shape.Field{Name: "a", Schema: tenth}, shape.Field{Name: "b", Schema: tenth.Maybe()}, shape.Field{Name: "c", Schema: double})
	for _, c := range []avro.Converter{{}, {NoMeta: true}, {FieldDocs: true}} {
		text := schemaOf(t, c, s).Text
		want := strings.Replace(text, `,"default":0.1}`, `,"default":0.10000000149011612}`, 2)
		if got := avro.WidenFloatDefaults(text); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestSchema_InvalidFieldName(t *testing.T) {
	s := shape.StructOf("a", shape.Field{Name: "before.id", Schema: shape.Plain(shape.Int32)})
	c := avro.Converter{Register: func(avro.Schema) ([]byte, error) { return nil, nil }}
	if _, err := c.Writer("t", s); err == nil || !strings.Contains(err.Error(), "not a valid field name") {
		t.Errorf("a field name with a dot: %v", err)
	}
	schemaOf(t, avro.Converter{Scrub: true}, s)
}
