package jsonschema

import (
	"fmt"
	"testing"

	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// TestSchema has what the schemas of tables have not.
func TestSchema(t *testing.T) {
	f := func(c Converter, s *shape.Schema, want string) {
		t.Helper()
		if got := c.schemaText(s); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	text, flag := shape.Plain(shape.String), shape.Plain(shape.Boolean)
	price := shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "2"})
	price.Default = new(shape.Raw([]byte{0x04, 0xe2}))
	f(Converter{}, text, `{"type":"string"}`)
	f(Converter{}, flag.Maybe(), `{"oneOf":[{"type":"null"},{"type":"boolean"}]}`)
	f(Converter{}, price, `{"type":"string","title":"org.apache.kafka.connect.data.Decimal","default":"BOI=","connect.version":1,"connect.type":"bytes","connect.parameters":{"scale":"2"}}`)
	f(Converter{Numeric: true}, price, `{"type":"number","title":"org.apache.kafka.connect.data.Decimal","default":12.5,"connect.version":1,"connect.type":"bytes","connect.parameters":{"scale":"2"}}`)
	f(Converter{}, &shape.Schema{Kind: shape.Map, Keys: text, Items: text}, `{"type":"object","connect.type":"map","additionalProperties":{"type":"string"}}`)
	f(Converter{}, &shape.Schema{Kind: shape.Map, Keys: flag, Items: text}, `{"type":"array","connect.type":"map","items":{"type":"object","properties":{"value":{"type":"string","connect.index":1},"key":{"connect.index":0,"type":"boolean"}}}}`)
	f(Converter{Closed: true}, &shape.Schema{Kind: shape.Struct, Name: "a", Fields: []shape.Field{{Name: "b", Schema: text.Maybe()}}},
		`{"type":"object","additionalProperties":false,"title":"a","properties":{"b":{"connect.index":0,"oneOf":[{"type":"null"},{"type":"string"}]}}}`)
}

// TestFront: the id stands in front of the JSON, also of null.
func TestFront(t *testing.T) {
	var registered Schema
	c := Converter{Payload: json.Converter{}, Register: func(s Schema) ([]byte, error) {
		registered = s
		return []byte("id:"), nil
	}}
	s := shape.StructOf("a.B", shape.Field{Name: "f", Schema: shape.Plain(shape.Int32).Maybe()})
	n := &shape.Node{Schema: s, Parts: []*shape.Node{{Schema: s.Fields[0].Schema, Source: shape.Constant{}}}}
	programs, err := c.Compile("t", n)
	if err != nil {
		t.Fatal(err)
	}
	got, _, err := programs[0].Append(nil, new(shape.EventCache), &shape.Row{Room: new(shape.Arena)})
	if err != nil || string(got) != `id:{"f":null}` || registered.Topic != "t" || registered.Name != "a.B" {
		t.Errorf("%s, %v, %+v", got, err, registered)
	}
	write, err := c.Writer("t", s.Maybe())
	if err != nil {
		t.Fatal(err)
	}
	if got := write(nil, &shape.Value{}); string(got) != "id:null" {
		t.Errorf("%s", got)
	}
}

func TestSame(t *testing.T) {
	ours := `{"type":"object","title":"a","properties":{"title":{"connect.index":0,"oneOf":[{"type":"null"},{"type":"string"}]}}}`
	f := func(there string, want bool) {
		t.Helper()
		if Same(ours, there) != want {
			t.Errorf("%s is not the same: %t", there, want)
		}
	}
	f(`{"$schema":"x","properties":{"title":{"oneOf":[{"type":"string","description":"d"},{"type":"null"}]}},"type":"object"}`, true)
	f(`{"properties":{"title":{"type":"string"}},"type":"object"}`, false)
	f(`{"properties":{},"type":"object"}`, false)
	f(`no schema`, false)
}

func TestSame_DecimalScale(t *testing.T) {
	const schema = `{"properties":{"m":{"oneOf":[{"type":"null"},{"type":"string","connect.parameters":{%s}}]}}}`
	ours := fmt.Sprintf(schema, `"scale":"2"`)
	if Same(ours, fmt.Sprintf(schema, `"scale":"4"`)) || !Same(ours, ours) || !Same(ours, fmt.Sprintf(schema, "")) {
		t.Error("only a different scale must make a difference")
	}
}

func TestNumber(t *testing.T) {
	for java, want := range map[string]string{
		"100.00": "100", "0.00": "0", "-0.0": "0", "-0.0001": "-0.0001", "0E-8": "0E-8", "1.0E-4": "0.00010",
		"1.0E20": "1.0E+20", "1.23456789E7": "12345678.9", "18446744073709551615": "18446744073709551615",
	} {
		var w schemaWriter
		w.writeNumber([]byte(java))
		if string(w.text) != want {
			t.Errorf("%s: got %s, want %s", java, w.text, want)
		}
	}
}
