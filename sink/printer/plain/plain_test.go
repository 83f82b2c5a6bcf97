package plain_test

import (
	"encoding/hex"
	"strings"
	"testing"

	"cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
)

// written is what a printer writes of a value, or why it does not.
func written(p shape.Printer, s *shape.Schema, v shape.Value) string {
	write, err := p.Writer("t", s)
	if err != nil {
		return err.Error()
	}
	return string(write(nil, &v))
}

// TestNumber has the bytes that Kafka's serializers write, and takes no other type.
func TestNumber(t *testing.T) {
	f := func(v shape.Value, want string) {
		t.Helper()
		if got := hex.EncodeToString([]byte(written(plain.Number{Kind: v.Kind}, shape.Plain(v.Kind), v))); got != want {
			t.Errorf("kind %d: %s, want %s", v.Kind, got, want)
		}
	}
	f(shape.Integer(shape.Int16, -2), "fffe")
	f(shape.Integer(shape.Int32, 258), "00000102")
	f(shape.Integer(shape.Int64, -1), "ffffffffffffffff")
	f(shape.Real(shape.Float32, 1.5), "3fc00000")
	f(shape.Real(shape.Float64, -2.5), "c004000000000000")
	f(shape.Flag(true), "01")
	f(shape.Flag(false), "00")
	if got := written(plain.Number{Kind: shape.Int64}, shape.Plain(shape.Int32), shape.Value{}); got != "this converter supports only type INT64, not INT32; use another converter, or a transform that produces the supported type" {
		t.Error(got)
	}
}

// TestBytes: what is no bytes is for the delegate, or refused.
func TestBytes(t *testing.T) {
	point := shape.StructOf("p", shape.Field{Name: "x", Schema: shape.Plain(shape.Int32)})
	value := shape.Fields(shape.Integer(shape.Int32, 1))
	if got := written(plain.Bytes{}, shape.Plain(shape.Bytes), shape.Raw([]byte("\x00\xff"))); got != "\x00\xff" {
		t.Errorf("%q", got)
	}
	if got := written(plain.Bytes{Delegate: json.Converter{}}, point, value); got != `{"x":1}` {
		t.Error(got)
	}
	if got := written(plain.Bytes{}, point, value); !strings.Contains(got, "not type STRUCT p") {
		t.Error(got)
	}
}

// nested is a value of every kind that has others in it, and of Java's dates.
func nested() (*shape.Schema, shape.Value) {
	text, day := shape.Plain(shape.String), shape.Logical(shape.Int32, shape.DateName)
	s := shape.StructOf("s",
		shape.Field{Name: "none", Schema: text.Maybe()},
		shape.Field{Name: "list", Schema: shape.ArrayOf(text)},
		shape.Field{Name: "map", Schema: &shape.Schema{Kind: shape.Map, Keys: text, Items: shape.Plain(shape.Int32)}},
		shape.Field{Name: "day", Schema: day},
		shape.Field{Name: "at", Schema: shape.Logical(shape.Int64, shape.TimestampName)},
		shape.Field{Name: "time", Schema: shape.Logical(shape.Int32, shape.TimeName)},
		shape.Field{Name: "price", Schema: shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "2"})},
	)
	return s, shape.Fields(shape.Value{}, shape.List(shape.Text(`a"b`), shape.Text("c")),
		shape.Value{Kind: shape.Map, Items: []shape.Value{shape.Text("k"), shape.Integer(shape.Int32, 1), shape.Text("l"), shape.Integer(shape.Int32, 2)}},
		shape.Integer(shape.Int32, 18263), shape.Integer(shape.Int64, 1577926923004), shape.Integer(shape.Int32, 1000), shape.Raw([]byte{0xff, 0x38}))
}

func TestString(t *testing.T) {
	s, v := nested()
	const want = `Struct{list=[a"b, c],map={k=1, l=2},day=Thu Jan 02 00:00:00 UTC 2020,at=Thu Jan 02 01:02:03 UTC 2020,time=Thu Jan 01 00:00:01 UTC 1970,price=-2.00}`
	if got := written(plain.String{}, s, v); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

// TestSimple: text is in quotes inside of others only.
func TestSimple(t *testing.T) {
	s, v := nested()
	const want = `{"none":null,"list":["a\"b","c"],"map":{"k":1,"l":2},"day":2020-01-02,"at":2020-01-02T01:02:03.004Z,"time":00:00:01.000Z,"price":-2.00}`
	if got := written(plain.Simple{}, s, v); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	if got := written(plain.Simple{}, shape.Plain(shape.String), shape.Text(`a"b`)); got != `a"b` {
		t.Error(got)
	}
}

// TestGap: a block that is known late comes where its field stands.
func TestGap(t *testing.T) {
	block := shape.StructOf("block", shape.Field{Name: "id", Schema: shape.Plain(shape.String)})
	field := shape.Field{Name: "transaction", Schema: block}
	root := shape.StructOf("root", shape.Field{Name: "a", Schema: shape.Plain(shape.Int32)}, field, shape.Field{Name: "b", Schema: shape.Plain(shape.Int32)})
	one := shape.Constant{Value: shape.Integer(shape.Int32, 1)}
	node := &shape.Node{Schema: root, Parts: []*shape.Node{
		{Schema: root.Fields[0].Schema, Source: one}, {Schema: block, Source: shape.Late{}}, {Schema: root.Fields[2].Schema, Source: one},
	}}
	f := func(p shape.Printer, want string) {
		t.Helper()
		programs, err := p.Compile("t", node)
		if err != nil {
			t.Fatal(err)
		}
		shared := new(shape.EventCache)
		programs[0].Share(shared, new(shape.Event))
		text, late, err := programs[0].Append([]byte("<"), shared, &shape.Row{Room: new(shape.Arena)})
		if err != nil {
			t.Fatal(err)
		}
		size, write := p.Gap(field)
		v := shape.Fields(shape.Text("x"))
		got := string(write(append([]byte{}, text[:late]...), &v)) + string(text[late+size:])
		if got != "<"+want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	f(plain.String{}, "Struct{a=1,transaction=Struct{id=x},b=1}")
	f(plain.Simple{}, `{"a":1,"transaction":{"id":"x"},"b":1}`)
	f(json.Converter{}, `{"a":1,"transaction":{"id":"x"},"b":1}`)
}

func TestUnpairedSurrogateIsQuestionMark(t *testing.T) {
	for _, p := range []shape.Printer{plain.String{}, plain.Simple{}} {
		write, _ := p.Writer("", shape.Plain(shape.String))
		if got := string(write(nil, new(shape.Text("a\xed\xa0\x80")))); got != "a?" {
			t.Errorf("%T: got %q", p, got)
		}
	}
}
