package registry

import (
	"encoding/hex"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
)

// rowOf is the schema of changes of a table whose columns are given.
func rowOf(columns string) string {
	return `{"type":"record","name":"Envelope","namespace":"s.t","fields":[
		{"name":"before","type":["null",{"type":"record","name":"Value","fields":[` + columns + `]}],"default":null},
		{"name":"after","type":["null","Value"],"default":null},
		{"name":"op","type":"string"}]}`
}

// TestBreaks: what the default compatibility refuses of an ALTER, each once, and nothing of
// what it takes.
func TestBreaks(t *testing.T) {
	const id = `{"name":"id","type":"long"}`
	f := func(written, next string, want ...string) {
		t.Helper()
		var got []string
		for _, b := range Breaks(rowOf(id+written), rowOf(id+next)) {
			got = append(got, b.Field+": "+b.String())
		}
		if strings.Join(got, "\n") != strings.Join(want, "\n") {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
	number, wide, text := `,{"name":"c","type":"int"}`, `,{"name":"c","type":"long"}`, `,{"name":"c","type":"string"}`
	maybe := `,{"name":"c","type":["null","int"],"default":null}`
	f("", maybe)
	f(maybe, "")
	f("", `,{"name":"c","type":"int","default":3}`)
	f(number, wide)
	f(number, maybe)
	f(text, `,{"name":"c","type":{"type":"string","connect.version":1,"connect.name":"x"}}`)
	f("", number, "before.c: it is new, NOT NULL, and has no default (READER_FIELD_MISSING_DEFAULT_VALUE)")
	f(maybe, number, "before.c: NULL cannot be read as int (TYPE_MISMATCH)")
	f(wide, number, "before.c: long cannot be read as int (TYPE_MISMATCH)")
	f(wide, maybe, "before.c: long values cannot be read with the new schema (MISSING_UNION_BRANCH)")
	f(number, text, "before.c: int cannot be read as string (TYPE_MISMATCH)")
	f(`,{"name":"g","type":{"type":"record","name":"P","fields":[{"name":"x","type":"double"}]}}`,
		`,{"name":"g","type":{"type":"record","name":"P","fields":[{"name":"x","type":"int"}]}}`, "before.g.x: double cannot be read as int (TYPE_MISMATCH)")
	if got := Breaks(`{"type":"record","name":"a.K","fields":[]}`, `{"type":"record","name":"a.L","fields":[]}`); len(got) != 1 || got[0].Rule != ruleNameMismatch {
		t.Error(got)
	}
	if got := Breaks("no schema", rowOf(id)); got != nil {
		t.Error(got)
	}
}

// reader reads with the schema that it registers under the id 1.
func reader(t testing.TB, schema string) *Reader {
	t.Helper()
	memory := httptest.NewServer(NewMemory())
	t.Cleanup(memory.Close)
	c := New(Config{URLs: []string{memory.URL}})
	t.Cleanup(c.Close)
	for range 2 {
		if id, err := c.ID(t.Context(), Schema{Subject: "a/b c", Text: schema}); id != 1 || err != nil {
			t.Fatal(id, err)
		}
	}
	return NewReader(c)
}

// TestReader_JSON reads each type, as package avro and others write them.
func TestReader_JSON(t *testing.T) {
	f := func(schema, value, want string) {
		t.Helper()
		data, err := hex.DecodeString("0000000001" + value)
		if err != nil {
			t.Fatal(err)
		}
		got, err := reader(t, schema).JSON(t.Context(), data)
		if err != nil {
			got = []byte(err.Error())
		}
		if string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	f(`"long"`, "05", "-3")
	f(`["null","string"]`, "00", "null")
	f(`["null","string"]`, "0204c3bc", `"ü"`)
	f(`"string"`, "02ff", "\"\uFFFD\"")
	f(`"boolean"`, "01", "true")
	f(`"float"`, "0000c03f", "1.5")
	f(`"double"`, "000000000000f07f", `"+Inf"`)
	f(`"bytes"`, "00ff", `"AP8="`)
	f(`["null","bytes"]`, "020400ff", `"AP8="`)
	f(`["null",{"type":"bytes","logicalType":"decimal","scale":2,"precision":64}]`, "020404e2", "12.50")
	f(`["null",{"type":"bytes","logicalType":"decimal","scale":2,"precision":64}]`, "0202ff", "-0.01")
	f(`["null",{"type":"bytes","logicalType":"decimal","precision":64}]`, "0202ff", "-1")
	f(`{"type":"array","items":"int"}`, "04020401020200", "[1,2,1]")
	f(`{"type":"map","values":"int"}`, "02026b0200", `{"k":1}`)
	f(`{"type":"enum","name":"e","symbols":["a","b"]}`, "02", `"b"`)
	f(`{"type":"record","name":"r","fields":[{"name":"f","type":{"type":"fixed","name":"x","size":1}},{"name":"g","type":["null","r"]}]}`, "ff00", `{"f":"/w==","g":null}`)
	f(`"int"`, "0202", "the value cannot be decoded with the Avro schema with id 1")

	// Fields and entries keep their order, and repeated keys remain.
	f(`{"type":"record","name":"my-db.r","fields":[{"name":"z","type":"int"},{"name":"ä","type":"int"},{"name":"a","type":"int"}]}`, "020406", `{"z":1,"ä":2,"a":3}`)
	f(`[{"type":"array","items":"int"},{"type":"map","values":["null","int"]}]`, "0206027a0002610202027a020400", `{"z":null,"a":1,"z":2}`)
	f(`{"type":"map","values":{"type":"map","values":"int"}}`, "02026b0000", `{"k":{}}`)
	f(`{"type":"record","name":"a.r","fields":[{"name":"m","type":{"type":"map","values":"r"}}]}`, "02026b0000", `{"m":{"k":{"m":{}}}}`)
	f(`{"type":"array","items":{"type":"record","name":"r","fields":[]}}`, "0400", "[{},{}]")

	f(`"float"`, "cdcccc3d", "0.1")
	f(`"float"`, "0000c07f", `"NaN"`)
	f(`"double"`, "0000000080842e41", "1e+06")
	f(`"string"`, "063cfffe", "\"\\u003c\uFFFD\"")
	f(`["null","bytes"]`, "0200", `""`)
	f(`{"type":"int","logicalType":"date"}`, "02", "1")
	f(`{"type":"long","logicalType":"timestamp-millis"}`, "01", "-1")
	f(`{"type":"bytes","logicalType":"decimal","scale":2,"precision":4}`, "ff", `"/w=="`)

	// Invalid annotations do not make a value unreadable.
	f(`["null",{"type":"bytes","logicalType":"decimal","scale":3,"precision":1}]`, "020201", "0.001")
	f(`["null",{"type":"bytes","logicalType":"decimal","scale":-2}]`, "0202ff", `"/w=="`)
	f(`{"type":"record","name":"r","fields":[{"name":"default","type":"int","default":"x"}]}`, "02", `{"default":1}`)

	f(`{`, "", "the schema is not valid JSON")
	f(`3`, "", "the schema is not valid Avro")
	f(`"a.B"`, "", "the schema refers to unknown type a.B")
	f(`["null","B"]`, "", "the schema refers to unknown type B")
}

// TestReader_Strange: what has no id is left as it is, and what does not fit is an error
// that says which schema.
func TestReader_Strange(t *testing.T) {
	r := reader(t, `{"type":"array","items":"null"}`)
	if got, err := r.JSON(t.Context(), []byte(`{"a":1}`)); string(got) != `{"a":1}` || err != nil {
		t.Errorf("%s, %v", got, err)
	}
	for _, bad := range []string{"\x00\x00\x00\x00\x01", "\x00\x00\x00\x00\x01\x01", "\x00\x00\x00\x00\x01\xfe\xff\xff\xff\xff\xff\xff\xff\xff\x01", "\x00\x00\x00\x00\x07a"} {
		if got, err := r.JSON(t.Context(), []byte(bad)); err == nil {
			t.Errorf("%q is %s", bad, got)
		}
	}
}

// TestReader_Oversized checks that lengths and nesting cannot exhaust the memory or the stack.
func TestReader_Oversized(t *testing.T) {
	const huge = "\xfe\xff\xff\xff\x0f"
	for schema, value := range map[string]string{
		`"string"`:                                      huge,
		`"int"`:                                         "\xff" + huge,
		`{"type":"array","items":"long"}`:               huge,
		`{"type":"array","items":"null"}`:               strings.Repeat("\x7e", 1<<20) + "\x00",
		`{"type":"map","values":"null"}`:                huge,
		`{"type":"fixed","name":"f","size":2000000000}`: "x",
		`{"type":"record","name":"r","fields":[{"name":"f","type":"r"}]}`:          "",
		`{"type":"record","name":"r","fields":[{"name":"f","type":["null","r"]}]}`: strings.Repeat("\x02", 1<<20) + "\x00",
	} {
		if _, err := reader(t, schema).JSON(t.Context(), []byte("\x00\x00\x00\x00\x01"+value)); err == nil {
			t.Errorf("%s: no error", schema)
		}
	}
}

// TestBreaks_Reference compares a recursive record that only a reference reaches in both schemas.
func TestBreaks_Reference(t *testing.T) {
	schema := func(field, kind string) string {
		return `{"type":"record","name":"a.Outer","fields":[
			{"name":"` + field + `","default":null,"type":["null",{"type":"record","name":"Inner","fields":[
				{"name":"next","type":["null","Inner"]},{"name":"n","type":"` + kind + `"}]}]},
			{"name":"second","type":"Inner"}]}`
	}
	if got := Breaks(schema("old", "long"), schema("new", "int")); len(got) != 1 || got[0].Field != "second.n" {
		t.Errorf("got %v, want one break at second.n", got)
	}
}

// FuzzReader: whatever comes, the answer is JSON or an error.
func FuzzReader(f *testing.F) {
	r := reader(f, rowOf(`{"name":"a","type":["null","bytes","double"]},{"name":"b","type":{"type":"map","values":{"type":"array","items":"string"}}},
		{"name":"c","type":{"type":"bytes","logicalType":"decimal","scale":2}}`))
	f.Add([]byte{0, 0, 0, 0, 1, 2, 2, 2, 7, 2, 2, 'k', 2, 2, 'v', 0, 0, 4, 4, 210, 0, 2, 'c'})
	f.Add([]byte{0, 0, 0, 0, 1, 0, 2, 4, 0, 0, 0, 0, 0, 0, 240, 127, 0, 0, 2, 'c'})
	f.Add([]byte{0, 0, 0, 0, 1, 0, 0, 2, 'c'})
	f.Fuzz(func(t *testing.T, data []byte) {
		if len(data) < 5 || string(data[:5]) != "\x00\x00\x00\x00\x01" {
			return
		}
		if got, err := r.JSON(t.Context(), data); err == nil && !json.Valid(got) {
			t.Errorf("%x is %s", data, got)
		}
	})
}
