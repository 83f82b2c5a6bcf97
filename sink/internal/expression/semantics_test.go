package expression

import (
	"errors"
	"os"
	"strings"
	"testing"

	"cdcd/sink/shape"
)

// semanticsRecord returns the record of testdata/Semantics.java. Its fields are known either at
// planning time or only with a row.
func semanticsRecord(field func(*shape.Schema, shape.Value) *shape.Node) *Record {
	plain := func(v shape.Value) *shape.Node { return field(shape.Plain(v.Kind), v) }
	decimal := shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "2"})
	array := &shape.Schema{Kind: shape.Bytes, Array: true}
	row := (&shape.Schema{Kind: shape.Struct, Name: "R", Optional: true}).Struct(
		strings.Fields("s z sd h i l big f d d0 m m0 bb be ba bae t v class schema"), []*shape.Node{
			plain(shape.Text("abc")), field(shape.Plain(shape.String).Maybe(), shape.Value{}),
			field(&shape.Schema{Kind: shape.String, Optional: true, Default: new(shape.Text("d"))}, shape.Value{}),
			plain(shape.Integer(shape.Int16, 2)), plain(shape.Integer(shape.Int32, 5)), plain(shape.Integer(shape.Int64, 5)),
			plain(shape.Integer(shape.Int64, 1<<53+1)), plain(shape.Real(shape.Float32, 0.1)), plain(shape.Real(shape.Float64, 1.5)),
			plain(shape.Value{Kind: shape.Float64, Num: 1 << 63}),
			field(decimal, shape.Raw([]byte{0x04, 0xe2})), field(decimal, shape.Raw([]byte{0})),
			plain(shape.Raw([]byte{1, 2})), plain(shape.Raw(nil)), field(array, shape.Raw([]byte{1, 2})), field(array, shape.Raw(nil)),
			field(shape.Logical(shape.Int64, shape.TimestampName), shape.Integer(shape.Int64, 0)),
			field(shape.ArrayOf(shape.Plain(shape.Float32)), shape.List(shape.Real(shape.Float32, 1), shape.Real(shape.Float32, 2))),
			plain(shape.Text("C")), plain(shape.Text("S")),
		})
	copied := &shape.Node{Schema: row.Schema, Source: shape.Computed(row.Value)}
	return &Record{Topic: "top", Value: row, Headers: map[string]*shape.Node{
		"who": plain(shape.Text("me")), "size": plain(shape.Text("sz")), "st": copied,
	}}
}

// TestSemantics compares with results of the real engines. A line of the files has an expression
// with @ for "value." and ¶ for a line break, the result, and a third column if cdcd does not
// support the expression. internal/test/suite/differential compares random expressions.
func TestSemantics(t *testing.T) {
	for file, language := range map[string]Language{"groovy.tsv": Groovy, "graal.js.tsv": GraalJS} {
		data, err := os.ReadFile("testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(data)) {
			columns := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
			source, want := strings.NewReplacer("@", "value.", "¶", "\n").Replace(columns[0]), columns[len(columns)-1]
			for _, r := range []*Record{semanticsRecord(constantNode), semanticsRecord(computedNode)} {
				got, err := describe(source, language, r)
				_, refused := errors.AsType[*syntaxError](err)
				if (refused || errors.Is(err, ErrUnsupported)) && want != "error" {
					got = "unsupported"
				}
				if got != want {
					t.Errorf("%s: %s: got %s (%v), want %s", file, columns[0], got, err, want)
					break
				}
			}
		}
	}
}
