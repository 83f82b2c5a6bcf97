package decode

import (
	"errors"
	"strings"
	"testing"

	"cdcd/sink/shape"
)

func wantConnect(t *testing.T, v Value, c column) {
	t.Helper()
	if got, ok := v.Connect(c.schema); !ok || !got.Equal(&c.value) {
		t.Errorf("%s: %s converts to %v, %t; want %v", c.name, v, got, ok, c.value)
	}
}

func TestDecode_Scalars(t *testing.T) {
	reference := roundTrip(t, openOffline(t, withSchemas), update(scalars()...), "after")
	eachLossless(t, func(t *testing.T, c *Converter) {
		t.Helper()
		fields := roundTrip(t, c, update(scalars()...), "after")
		for i, want := range scalars() {
			if f := fields[i]; f.Name != want.name || !f.Value.Equal(reference[i].Value) {
				t.Errorf("got %s=%s, want %s=%s", f.Name, f.Value, want.name, reference[i].Value)
			}
			wantConnect(t, fields[i].Value, want)
			if !want.value.Null() {
				wantConnect(t, roundTrip(t, c, want)[0].Value, want) // as after ExtractField
			}
		}
	})
}

func TestDecode_Paths(t *testing.T) {
	deleted := update(composites()...)
	deleted.value.Items[1] = shape.Value{}
	eachLossless(t, func(t *testing.T, c *Converter) {
		t.Helper()
		for selected, want := range map[string]string{
			"before":                    `0.point={"x":1,"y":2} 0.tags=["b","a"] 0.vector=[0.5,0.0]`,
			"op source.table none op.x": `0.="u" 1.="t"`,
			"after after.tags":          `0.=null`,
			". before.point.x":          `0.after=null 0.op="u" 0.source={"table":"t"} 1.=1`,
		} {
			if got := describe(roundTrip(t, c, deleted, strings.Fields(selected)...)); got != want {
				t.Errorf("%s: got %s, want %s", selected, got, want)
			}
		}
	})
}

func TestDecode_OldSchema(t *testing.T) {
	old := update(integer("id", shape.Int32, 7), decimal("price", "1.50"), str("note", "a"), str("dropped", "b"))
	current := update(str("note", "a"), decimal("price", "1.5000"), integer("id", shape.Int64, 7))
	for name, converter := range lossless {
		if converter == schemaless { // the old scale is not in the record
			continue
		}
		c := openOffline(t, converter)
		d := c.NewDecoder(Expected, current.schema, paths("after")...)
		wantFields(t, d, encode(t, c.printer, current.schema, current.value), `0.id=7 0.note="a" 0.price=1.5`)
		wantFields(t, d, encode(t, c.printer, old.schema, old.value), `0.dropped="b" 0.id=7 0.note="a" 0.price=1.5`)
		before, after := roundTrip(t, c, old, "after"), roundTrip(t, c, current, "after")
		if before[2].Type.Differs(after[0].Type) || before[0].Type.Differs(after[2].Type) == (name == "numeric") {
			t.Errorf("%s: fingerprints changed from %v to %v", name, before, after)
		}
	}
}

func TestDecode_ScrubbedNames(t *testing.T) {
	row := structOf("row", str("a b", "x"), str("__deleted", "false"))
	row.schema.Name = "my-server.db.Value"
	for _, converter := range []string{confluentAvro, proto} {
		got := describe(roundTrip(t, openOffline(t, converter+" scrub.invalid.names=true"), row, "", "__deleted"))
		if want := `0.a b="x" 1.="false"`; got != want {
			t.Errorf("%s: got %s, want %s", converter, got, want)
		}
	}
}

func TestProtobuf_InvalidPackageName(t *testing.T) {
	e := update(decimal("n", "1"))
	e.schema.Name = "my-server.1dé$.Envelope"
	if got := describe(roundTrip(t, openOffline(t, proto), e, "after")); got != "0.n=1" {
		t.Errorf("got %s", got)
	}
}

func TestJSON_Spellings(t *testing.T) {
	for _, tt := range []struct {
		kind  shape.Kind
		a, b  string
		equal bool
	}{
		{shape.Float32, `1.17549435E-38`, `1.1754944E-38`, true}, // JDK 17 and 21
		{shape.Float64, `1.9999999999999998E23`, `2.0E23`, true},
		{shape.Float32, `1.0`, `1.0000001`, false},
		{shape.Float64, `"Infinity"`, `"-Infinity"`, false},
		{0, `1.20E+3`, `1200`, true},
		{0, `0E-10`, `0`, true},
		{0, `10`, `1`, false},
		{0, `9007199254740993`, `9007199254740992`, false},
		{0, `"1"`, `1`, false},
		{0, `""`, `null`, false},
		{0, `"\uD83D\ude00\/\u000a"`, `"😀/\n"`, true},
		{0, `"\uD83D"`, `"\uD83E"`, false},
		{0, `[{"a":1,"b":[]}]`, " [ {\"b\" : [ ] ,\n\"a\":1.0 } ] ", true},
		{0, `["a","b"]`, `["a\",\"b"]`, false},
		{0, `{"payload":"AQ==","schema":{"type":"bytes"}}`, `{"schema":{"type":"bytes"},"payload":"AQ=="}`, true},
		{0, `{"schema":null,"payload":1}`, `1`, true},
	} {
		d := openOffline(t, withSchemas).NewDecoder(Topic, shape.Plain(tt.kind))
		a := mustDecode(t, d, literal(tt.a))[0].Value.Clone()
		if b := mustDecode(t, d, literal(tt.b))[0].Value; a.Equal(b) != tt.equal {
			t.Errorf("%s and %s: got %s and %s, want equal=%t", tt.a, tt.b, a, b, tt.equal)
		}
	}
}

func TestJSON_ColumnsNamedLikeTheFrame(t *testing.T) {
	d := openOffline(t, schemaless).NewDecoder(Topic, nil)
	wantFields(t, d, literal(`{"schema":null,"payload":1}`), "0.payload=1 0.schema=null")
	wantFields(t, d, literal(`{"schema":{"type":"struct"},"payload":{"id":1}}`), "0.id=1")
}

func TestDecode_Undecodable(t *testing.T) {
	row := structOf("row", integer("id", shape.Int32, 1), str("note", "secret"))
	eachLossless(t, func(t *testing.T, c *Converter) {
		t.Helper()
		d, e := c.NewDecoder(Expected, row.schema), encode(t, c.printer, row.schema, row.value)
		for _, data := range []string{"", "secret", string(e.data[:len(e.data)-1]), string(e.data) + "secret", strings.Repeat("[", 1e5)} {
			if _, err := d.Decode(t.Context(), []byte(data), e.headers); !errors.Is(err, ErrUndecodable) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%.300q: got error %v", data, err)
			}
		}
		wantFields(t, d, e, `0.id=1 0.note="secret"`)
	})
}

func TestString_Delimiters(t *testing.T) {
	c := openOffline(t, javaString)
	e := update(integer("id", shape.Int32, 1), str("a", "x,y=1,id=2 {}"), str("source", "{}"), str("op", "}"))
	if got, want := describe(roundTrip(t, c, e, "after", "op")), `0.a="x,y=1,id=2 {}" 0.id=1 0.op="}" 0.source="{}" 1.="u"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	d := c.NewDecoder(Topic, e.schema, paths("after")...)
	wantFields(t, d, literal("Struct{after=Struct{id=1,dropped=2,op=},source=Struct{}}"), `0.a=null 0.dropped="2" 0.id=1 0.op="" 0.source=null`)
	if _, err := d.Decode(t.Context(), []byte("Struct{after=Struct{a=x},source=Struct{y},source=Struct{}}"), nil); !errors.Is(err, ErrUndecodable) {
		t.Errorf("an ambiguous record: got error %v", err)
	}
	if binary := update(scalars()...).schema; !c.LosesData(binary) || c.LosesData(e.schema) || openOffline(t, schemaless).LosesData(binary) {
		t.Error("only StringConverter with a binary column must lose data")
	}
}

func TestDecode_NumberConverters(t *testing.T) {
	for class, want := range map[string]column{
		"Short": integer("short", shape.Int16, -2), "Integer": integer("int", shape.Int32, -3), "Long": integer("long", shape.Int64, 1<<40),
		"Float":     {"float", shape.Plain(shape.Float32), shape.Real(shape.Float32, -1.1)},
		"Double":    {"double", shape.Plain(shape.Float64), shape.Real(shape.Float64, -1.1)},
		"Boolean":   {"boolean", shape.Plain(shape.Boolean), shape.Flag(true)},
		"ByteArray": {"bytes", shape.Plain(shape.Bytes), shape.Raw([]byte{0, 1})},
	} {
		wantConnect(t, roundTrip(t, openOffline(t, "org.apache.kafka.connect.converters."+class+"Converter"), want)[0].Value, want)
	}
}

func TestConnect_RejectsInexactValues(t *testing.T) {
	for text, s := range map[string]*shape.Schema{
		"128": shape.Plain(shape.Int8), "1.5": shape.Plain(shape.Int64), "1": shape.Plain(shape.String), "1.25": decimal("", "0.0").schema,
	} {
		if _, ok := (Value{Number, []byte(text)}).Connect(s); ok {
			t.Errorf("%s was converted to %s", text, s)
		}
	}
}

// newDecodeLoop returns a function that decodes the after image of an update.
func newDecodeLoop(t testing.TB, c *Converter, columns []column) func() {
	t.Helper()
	row, ctx := update(columns...), t.Context()
	d, e := c.NewDecoder(Expected, row.schema, paths("after")...), encode(t, c.printer, row.schema, row.value)
	return func() {
		if _, err := d.Decode(ctx, e.data, e.headers); err != nil {
			t.Fatal(err)
		}
	}
}

func TestDecode_AllocatesNothing(t *testing.T) {
	eachLossless(t, func(t *testing.T, c *Converter) {
		t.Helper()
		if n := testing.AllocsPerRun(20, newDecodeLoop(t, c, append(scalars(), composites()...))); n != 0 {
			t.Errorf("%v allocations for each record", n)
		}
	})
}

func BenchmarkDecode(b *testing.B) {
	for _, name := range []string{"json", "schemaless", "avro", "protobuf optional"} {
		b.Run(name, func(b *testing.B) {
			decode := newDecodeLoop(b, openOffline(b, lossless[name]), scalars())
			for b.Loop() {
				decode()
			}
		})
	}
}
