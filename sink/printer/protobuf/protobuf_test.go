package protobuf

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/sink/shape"
)

var (
	text, number = shape.Plain(shape.String), shape.Plain(shape.Int32)

	price = shape.Logical(shape.Bytes, shape.DecimalName,
		shape.Param{Key: shape.DecimalScale, Value: "20"}, shape.Param{Key: "connect.decimal.precision", Value: "38"})
	point = shape.StructOf("io.debezium.data.geometry.Point", shape.Field{Name: "x", Schema: shape.Plain(shape.Float64)})
)

func structOf(name string, fields ...shape.Field) *shape.Schema {
	return &shape.Schema{Kind: shape.Struct, Name: name, Fields: fields}
}

// setup is the schema of a table's changes.
func setup() *shape.Schema {
	row := structOf("test.db_test.dbo.User_Setup.Value",
		shape.Field{Name: "User_ID", Schema: text},
		shape.Field{Name: "Register_Time", Schema: shape.Plain(shape.Int16)},
		shape.Field{Name: "Max_Auto_Value", Schema: price},
		shape.Field{Name: "place", Schema: point},
		shape.Field{Name: "tags", Schema: shape.ArrayOf(text)}).Maybe()
	return structOf("test.db_test.dbo.User_Setup.Envelope", shape.Field{Name: "before", Schema: row}, shape.Field{Name: "after", Schema: row})
}

// TestSchema has the form in which Confluent's converter registers a schema. Blank lines
// are as far from the margin as what they stand in.
func TestSchema(t *testing.T) {
	want := strings.ReplaceAll(`syntax = "proto3";
package test.db_test.dbo.User_Setup;

import "confluent/type/decimal.proto";

message Envelope {
  Value before = 1;
  Value after = 2;

  message Value {
    string User_ID = 1;
    int32 Register_Time = 2 [(confluent.field_meta) = {
      params: [
        {
          key: "connect.type",
          value: "int16"
        }
      ]
    }];
    confluent.type.Decimal Max_Auto_Value = 3 [(confluent.field_meta) = {
      params: [
        {
          value: "38",
          key: "precision"
        },
        {
          value: "20",
          key: "scale"
        }
      ]
    }];
    Point place = 4;
    repeated string tags = 5;
  ~
    message Point {
      double x = 1;
    }
  }
}
`, "~", "")
	got, indexes, err := Converter{}.buildSchema("t", setup())
	if err != nil || got.Text != want || got.Topic != "t" || got.Name != "test.db_test.dbo.User_Setup.Envelope" || string(indexes) != "\x00" {
		t.Errorf("%s %s %x, %v\n%s", got.Topic, got.Name, indexes, err, got.Text)
	}
}

// TestSchema_Fields has how a field is declared.
func TestSchema_Fields(t *testing.T) {
	f := func(c Converter, field string, s *shape.Schema, want string) {
		t.Helper()
		got, _, err := c.buildSchema("t", structOf("google.a", shape.Field{Name: field, Schema: s}))
		if err != nil || !strings.Contains(got.Text, want) {
			t.Errorf("%v\n%s", err, got.Text)
		}
	}
	f(Converter{Optional: true}, "f", text.Maybe(), "  optional string f = 1;\n")
	f(Converter{Wrappers: true}, "f", text.Maybe(), "import \"google/protobuf/wrappers.proto\";\n\nmessage a {\n  .google.protobuf.StringValue f = 1;\n")
	f(Converter{Wrappers: true}, "f", text, "  string f = 1;\n")
	f(Converter{}, "d", shape.Logical(shape.Int32, shape.DateName), "  .google.type.Date d = 1;\n") // google is a part of our package
	f(Converter{}, "Point", point, "  PointMessage Point = 1;\n\n  message PointMessage {\n")
	f(Converter{}, "s", structOf(""), "  ConnectDefault1 s = 1;\n\n  message ConnectDefault1 {}\n")
	f(Converter{}, "m", &shape.Schema{Kind: shape.Map, Keys: text, Items: number}, "  repeated ConnectDefault1Entry m = 1;\n\n  message ConnectDefault1Entry {\n    string key = 1;\n    int32 value = 2;\n  }\n")
	f(Converter{Scrub: true}, "1-a é", text, "  string x1_a__C3_A9 = 1;\n")
	f(Converter{Scrub: true}, "_id", text, "  string x_id = 1;\n")
}

// TestSchema_Refuses says what is wrong, and what to do.
func TestSchema_Refuses(t *testing.T) {
	f := func(s *shape.Schema, want string) {
		t.Helper()
		if _, _, err := (Converter{}).buildSchema("t", s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	f(structOf("a", shape.Field{Name: "col-1", Schema: text}), `message a: "col-1" is not a valid name in Protobuf; set scrub.invalid.names`)
	f(structOf("a.my-b"), `"my-b" is not a valid name`)
	f(structOf("a", shape.Field{Name: "Point", Schema: text}, shape.Field{Name: "place", Schema: point}), "duplicate name Point")
	f(structOf("a", shape.Field{Name: "l", Schema: shape.ArrayOf(shape.ArrayOf(text))}), "field l: nested arrays are not supported")
	f(shape.ArrayOf(text), "cannot write ARRAY as a whole key or value")
}

// written is what a converter writes of a field, whole and from a column that holds it.
func written(t *testing.T, c Converter, s *shape.Schema, v shape.Value) string {
	t.Helper()
	column := &shape.Column{Accepts: shape.KindsOf(event.Int), Reading: shape.ConstantReading{Value: v}}
	n := &shape.Node{Schema: structOf("r", shape.Field{Name: "f", Schema: s}), Parts: []*shape.Node{{Schema: s, Source: column}}}
	return strings.TrimPrefix(record(t, c, n, shape.Fields(v)), "00")
}

// A zero has no bytes, which must not be mistaken for a missing default or placeholder.
func TestColumn_ZeroSubstitute(t *testing.T) {
	zero, placeholder := new(shape.Text("")), new(shape.Text("unavailable"))
	for name, column := range map[string]*shape.Column{
		"default": {Given: zero, Lost: placeholder}, "null default": {Given: new(shape.Value), Lost: placeholder},
		"only a default": {Given: zero}, "only a placeholder": {Lost: zero},
	} {
		column.Reading = shape.StoredReading{Kind: shape.String}
		n := &shape.Node{Schema: structOf("r", shape.Field{Name: "f", Schema: text}), Parts: []*shape.Node{{Schema: text, Source: column}}}
		programs, err := Converter{}.Compile("t", n)
		if err != nil {
			t.Fatal(err)
		}
		row := &shape.Row{Room: new(shape.Arena)}
		row.Images[shape.After] = []event.Value{{Kind: event.Default}}
		if got, _, err := programs[0].Append(nil, new(shape.EventCache), row); err != nil || len(bytes.Trim(got, "\x00")) > 0 {
			t.Errorf("%s: got %q, %v; want an empty message", name, got, err)
		}
	}
}

// record is what a converter writes of a value, after the schema's id, and what it has
// compiled for a row with that value.
func record(t *testing.T, c Converter, n *shape.Node, v shape.Value) string {
	t.Helper()
	c.Register = func(Schema) ([]byte, error) { return []byte{0, 0, 0, 0, 7}, nil }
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
		if got := written(t, Converter{}, s, v); got != want {
			t.Errorf("%s: got %s, want %s", s, got, want)
		}
	}
	date, time := shape.Logical(shape.Int32, shape.DateName), shape.Logical(shape.Int32, shape.TimeName)
	f(text, shape.Text("ab"), "0a026162")
	f(text, shape.Text(""), "")
	f(text, shape.Text("\xff\xed\xa0\x80"), "0a04"+"efbfbd"+"3f") // no character, and half of one
	f(text, shape.Text(strings.Repeat("a", 200)), "0ac801"+strings.Repeat("61", 200))
	f(number, shape.Integer(shape.Int32, -1), "08ffffffffffffffffff01")
	f(number, shape.Integer(shape.Int32, 0), "")
	f(shape.Plain(shape.Boolean), shape.Flag(true), "0801")
	f(shape.Plain(shape.Float32), shape.Real(shape.Float32, 1.5), "0d0000c03f")
	f(shape.Plain(shape.Float64), shape.Real(shape.Float64, 1.5), "09000000000000f83f")
	f(shape.ArrayOf(number), shape.List(), "")
	f(shape.ArrayOf(number), shape.List(shape.Integer(shape.Int32, 0), shape.Integer(shape.Int32, 2)), "0a020002")
	f(shape.ArrayOf(text), shape.List(shape.Text(""), shape.Text("a")), "0a000a0161")
	f(&shape.Schema{Kind: shape.Map, Keys: text, Items: number}, shape.Value{Kind: shape.Map, Items: []shape.Value{shape.Text("k"), shape.Integer(shape.Int32, 1)}}, "0a050a016b1001")
	f(price, shape.Raw([]byte{0x04, 0xe2}), "0a080a0204e210041814")                                            // 1250 has 4 digits
	f(price, shape.Raw([]byte{0xff, 0x80, 0, 0, 0, 0, 0, 0, 0, 0}), "0a100a0aff8000000000000000001016"+"1814") // 22 digits
	f(date, shape.Integer(shape.Int32, 19723), "0a0708e80f10011801")                                           // 2024-01-01
	f(date, shape.Integer(shape.Int32, -141427), "0a0708ae0c100a180f")                                         // 1582-10-15
	f(date, shape.Integer(shape.Int32, -141428), "0a0708ae0c100a1804")                                         // the day before
	f(time, shape.Integer(shape.Int32, 3723004), "0a0b080110021803"+"208092f401")
	f(time, shape.Integer(shape.Int32, 86400000), "0a00")
	f(shape.Logical(shape.Int64, shape.TimestampName), shape.Integer(shape.Int64, -1), "0a1108ffffffffffffffffff01"+"10c08faedc03")
}

// TestNull: null is told from zero where an option says so, and a nullable value with a
// default is that where it is null.
func TestNull(t *testing.T) {
	f := func(c Converter, v shape.Value, want string) {
		t.Helper()
		if got := written(t, c, number.Maybe(), v); got != want {
			t.Errorf("%+v: got %s, want %s", c, got, want)
		}
	}
	zero, five := shape.Integer(shape.Int32, 0), shape.Integer(shape.Int32, 5)
	f(Converter{}, shape.Value{}, "")
	f(Converter{}, zero, "")
	f(Converter{Optional: true}, shape.Value{}, "")
	f(Converter{Optional: true}, zero, "0800")
	f(Converter{Wrappers: true}, shape.Value{}, "")
	f(Converter{Wrappers: true}, zero, "0a00")
	f(Converter{Wrappers: true}, five, "0a020805")
	s := number.Maybe()
	s.Default = &five
	if got := written(t, Converter{}, s, shape.Value{}); got != "0805" {
		t.Error(got)
	}
	if got := written(t, Converter{KeepNulls: true}, s, shape.Value{}); got != "" {
		t.Error(got)
	}
}

// TestSingle: a key that is no struct is one of the messages for single values, which the
// indexes in front of it name.
func TestSingle(t *testing.T) {
	f := func(s *shape.Schema, v shape.Value, want string) {
		t.Helper()
		if got := record(t, Converter{}, &shape.Node{Schema: s, Source: shape.Constant{Value: v}}, v); got != want {
			t.Errorf("%s: got %s, want %s", s, got, want)
		}
	}
	f(shape.Plain(shape.Float64), shape.Real(shape.Float64, 1.5), "00"+"09000000000000f83f")
	f(number, shape.Integer(shape.Int32, 5), "0208"+"0805")
	f(text, shape.Text("a"), "020e"+"0a0161")
	f(price, shape.Raw([]byte{0x04, 0xe2}), "00"+"0a0204e2"+"1004"+"1814") // a confluent.type.Decimal
	f(shape.Logical(shape.Int32, shape.DateName), shape.Integer(shape.Int32, 0), "00"+"08b20f"+"1001"+"1801")
}

// TestGap: a field that is known late comes with the message that it belongs to.
func TestGap(t *testing.T) {
	f := func(path []int, want string) {
		t.Helper()
		size, write := Converter{}.Gap(shape.Field{Schema: number, Path: path})
		v := shape.Integer(shape.Int32, 5)
		if got := hex.EncodeToString(write(nil, &v)); got != want || size != 0 {
			t.Errorf("%v: got %s, want %s", path, got, want)
		}
	}
	f(nil, "0805")
	f([]int{3}, "2005")
	f([]int{0, 3}, "0a022005")
	f([]int{1, 0, 3}, "12040a022005")
}

func TestSame(t *testing.T) {
	ours := "syntax = \"proto3\";\npackage a;\n\nimport \"x.proto\";\n\nmessage A {\n  int32 b = 1 [(m) = { k: \"];\" }];\n}\n"
	f := func(there string, want bool) {
		t.Helper()
		if Same(ours, there) != want {
			t.Errorf("%q is not the same: %t", there, want)
		}
	}
	f("// c\nsyntax='proto3'; package a; option java_package = \"x\"; message A { /* } */ int32 b=1; }", false) // other quotes: not worth more
	f("// c\nsyntax=\"proto3\"; package a; option java_package = \"x\"; message A { /* } */ int32 b=1; }", true)
	f("syntax = \"proto3\"; package a; message A { int64 b = 1; }", false)
	f("syntax = \"proto3\"; package a; message A { int32 b = 2; }", false)
	f("", false)
}

// A registry that normalizes schemas qualifies the names of types.
func TestSame_QualifiedTypes(t *testing.T) {
	const schema = "package p.t; message E { %s before = 1; %s price = 2; message V { int32 a = 1; } } message V { int64 a = 1; }"
	f := func(row, decimal string, want bool) {
		t.Helper()
		if Same(fmt.Sprintf(schema, "V", "confluent.type.Decimal"), fmt.Sprintf(schema, row, decimal)) != want {
			t.Errorf("%s and %s: want %t", row, decimal, want)
		}
	}
	f(".p.t.E.V", ".confluent.type.Decimal", true)
	f("E.V", "confluent.type.Decimal", true)
	f("p.t.E.V", "confluent.type.Decimal", true)
	f(".p.t.V", "confluent.type.Decimal", false)
	f("V", ".other.Decimal", false)
}

func TestSchema_DifferentStructsWithOneName(t *testing.T) {
	row := func(fields ...shape.Field) *shape.Schema { return structOf("t.Value", fields...) }
	id, added := shape.Field{Name: "id", Schema: number}, shape.Field{Name: "x", Schema: text}
	s := structOf("t.Envelope", shape.Field{Name: "a", Schema: row(id)}, shape.Field{Name: "b", Schema: row(id, added)},
		shape.Field{Name: "c", Schema: row(id)}, shape.Field{Name: "d", Schema: row(id, added)})
	got, _, err := Converter{}.buildSchema("t", s)
	for _, want := range []string{"Value a = 1;\n  Value2 b = 2;\n  Value c = 3;\n  Value2 d = 4;", "message Value2 {\n    int32 id = 1;\n    string x = 2;"} {
		if err != nil || !strings.Contains(got.Text, want) {
			t.Errorf("want %s in %s, %v", want, got.Text, err)
		}
	}
}

func FuzzSame(f *testing.F) {
	f.Add("message A { int32 b = 1 [(m) = { k: \"];\" }]; } // c")
	f.Add("package a.b; message A { .a.b.A.B c = 1; message B { } } } = {")
	f.Add("[[]]/*\"'option;")
	f.Fuzz(func(t *testing.T, s string) {
		if !Same(s, s) || (!Same(s+"\n", "// c\n"+s) && !strings.Contains(s, "/")) {
			t.Errorf("%q is not like itself", s)
		}
	})
}

// BenchmarkColumns writes a row of five columns.
func BenchmarkColumns(b *testing.B) {
	s := setup()
	row := s.Fields[1].Schema
	readings := []shape.Reading{
		shape.StoredReading{Kind: shape.String},
		shape.IntegerReading{Kind: shape.Int16},
		shape.DecimalReading{Precision: 38, Scale: 20},
		shape.ConstantReading{Value: shape.Fields(shape.Real(shape.Float64, 1))},
		shape.ConstantReading{Value: shape.List(shape.Text("a"))},
	}
	after := &shape.Node{Schema: row}
	for i, r := range readings {
		c := &shape.Column{Index: i, Accepts: shape.KindsOf(event.Int, event.String, event.Decimal), Reading: r}
		after.Parts = append(after.Parts, &shape.Node{Schema: row.Fields[i].Schema, Source: c})
	}
	programs, err := Converter{}.Compile("t", &shape.Node{Schema: s, Parts: []*shape.Node{{Schema: row, Source: shape.Constant{}}, after}})
	if err != nil {
		b.Fatal(err)
	}
	r := &shape.Row{Room: new(shape.Arena)}
	r.Images[shape.After] = []event.Value{{Kind: event.String, Bytes: []byte(strings.Repeat("a", 150))}, {Kind: event.Int, Num: 5}, {Kind: event.Decimal, Num: 5}, {Kind: event.Int}, {Kind: event.Int}}
	var dst []byte
	shared := new(shape.EventCache)
	b.ReportAllocs()
	for b.Loop() {
		if dst, _, err = programs[0].Append(dst[:0], shared, r); err != nil {
			b.Fatal(err)
		}
	}
}
