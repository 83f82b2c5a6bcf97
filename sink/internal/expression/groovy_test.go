package expression

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"cdcd/sink/shape"
)

// answers is a line of answers.jsonl: an expression and Groovy's result for each record. A result
// is a Java class and a string, or only "null" or "error".
type answers struct {
	Expression                                           string
	Create, Update, Delete, Copied, Unwrapped, Tombstone []string
}

// TestGroovy_KindsOfRecords compares with the results that testdata/Answers.java got from the real
// Groovy. The first expressions are from public connector configurations.
func TestGroovy_KindsOfRecords(t *testing.T) {
	data, err := os.ReadFile("testdata/answers.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	before, now := sampleRow("a", 1), sampleRow("email", 2)
	none := constantNode(now.Schema, shape.Value{})
	flat := sample(known([]string{"category", "__op"}, shape.Text("email"), shape.Text("c")))
	for line := range bytes.Lines(data) {
		var a answers
		if err := json.Unmarshal(line, &a); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			name string
			r    *Record
			want []string
		}{
			{"create", sampleChange("c", none, now), a.Create},
			{"update", sampleChange("u", before, now), a.Update},
			{"delete", sampleChange("d", now, none), a.Delete},
			{"snapshot row", sampleChange("r", none, sampleRow("post", 3)), a.Copied},
			{"unwrapped row", flat, a.Unwrapped},
			{"tombstone", sample(nil), a.Tombstone},
		} {
			if got, err := describe(a.Expression, Groovy, c.r); got != strings.Join(c.want, " ") {
				t.Errorf("%s for a %s: got %q, %v, want %q", a.Expression, c.name, got, err, c.want)
			}
		}
	}
}

func known(names []string, values ...shape.Value) *shape.Node {
	parts := make([]*shape.Node, len(values))
	for i, v := range values {
		parts[i] = constantNode(shape.Plain(cmp.Or(v.Kind, shape.String)).Maybe(), v)
	}
	return (&shape.Schema{Kind: shape.Struct}).Struct(names, parts)
}

func textNode(s string) *shape.Node { return constantNode(shape.Plain(shape.String), shape.Text(s)) }

// The records of Answers.java.

func sample(value *shape.Node) *Record {
	return &Record{
		Topic: "p.shop.orders", Key: known([]string{"id"}, shape.Integer(shape.Int32, 7)), Value: value,
		Headers: map[string]*shape.Node{"who": textNode("me")},
	}
}

func sampleChange(op string, before, after *shape.Node) *Record {
	source := known([]string{"table", "db"}, shape.Text("orders"), shape.Text("shop"))
	return sample((&shape.Schema{Kind: shape.Struct, Name: "p.shop.orders.Envelope"}).Struct(
		[]string{"before", "after", "source", "op", "ts_ms"},
		[]*shape.Node{before, after, source, textNode(op), constantNode(shape.Plain(shape.Int64), shape.Integer(shape.Int64, 1))}))
}

func sampleRow(category string, n int64) *shape.Node {
	names := strings.Fields("category n note big price amount flag day")
	row := known(names, shape.Text(category), shape.Integer(shape.Int16, n), shape.Value{}, shape.Integer(shape.Int64, 3000000000),
		shape.Real(shape.Float64, 1.5), shape.Raw([]byte{0x04, 0xe2}), shape.Flag(true), shape.Integer(shape.Int32, 19000))
	row.Parts[5].Schema = shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "2"})
	return row.Schema.Struct(names, row.Parts)
}
