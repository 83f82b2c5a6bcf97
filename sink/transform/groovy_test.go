package transform

import (
	"bufio"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// answered is a line of answers.jsonl: an expression, and what Groovy says of each record.
// An answer is a type of Java and a text, or "null" or "error" alone.
type answered struct {
	Expression                                           string
	Create, Update, Delete, Copied, Unwrapped, Tombstone []string
}

// refused are expressions that Groovy takes and cdcd does not: it says so at the start.
var refused = []string{"7 / 2", "7 / 2 == 3.5", "keySchema == null"}

// TestExpression_AsGroovy holds expressions against the answers of the real Groovy, those of
// the public configurations first. testdata/groovy/Answers.java asks it.
func TestExpression_AsGroovy(t *testing.T) {
	file, err := os.Open("testdata/groovy/answers.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	before, now := sampleRow("a", 1), sampleRow("email", 2)
	none := constant(now.Schema, shape.Value{})
	flat := sample(known([]string{"category", "__op"}, shape.Text("email"), shape.Text("c")))
	count := 0
	for lines := bufio.NewScanner(file); lines.Scan(); count++ {
		var a answered
		if err := json.Unmarshal(lines.Bytes(), &a); err != nil {
			t.Fatal(err)
		}
		e, err := parseExpression(a.Expression, new(java.PatternBudget))
		if err != nil || slices.Contains(refused, a.Expression) {
			if err == nil || !slices.Contains(refused, a.Expression) {
				t.Errorf("%s: %v", a.Expression, err)
			}
			continue
		}
		for _, c := range []struct {
			name string
			r    *Record
			want []string
		}{
			{"create", sampleChange("c", none, now), a.Create},
			{"update", sampleChange("u", before, now), a.Update},
			{"delete", sampleChange("d", now, none), a.Delete},
			{"copy", sampleChange("r", none, sampleRow("post", 3)), a.Copied},
			{"unwrapped row", flat, a.Unwrapped},
			{"tombstone", sample(nil), a.Tombstone},
		} {
			if got, err := answer(e, c.r); !slices.Equal(got, c.want[:min(len(got), len(c.want))]) {
				t.Errorf("%s of a %s: got %q, %v, want %q", a.Expression, c.name, got, err, c.want)
			}
		}
	}
	if count == 0 {
		t.Error("there are no answers")
	}
}

// answer is what an expression says, as in answers.jsonl.
func answer(e expression, r *Record) ([]string, error) {
	v, err := e.of(r)(nil)
	switch {
	case err != nil:
		return []string{"error"}, err
	case v.Null():
		return []string{"null"}, nil
	case v.Kind == shape.Struct:
		return []string{"Struct"}, nil
	case isDecimal(&v):
		return []string{"BigDecimal", string(spoken(&v))}, nil
	}
	class := map[shape.Kind]string{
		shape.Boolean: "Boolean", shape.Int16: "Short", shape.Int32: "Integer", shape.Int64: "Long",
		shape.Float32: "Float", shape.Float64: "Double", shape.String: "String",
	}[v.Kind]
	return []string{class, string(spoken(&v))}, nil
}

// The records of Answers.java.

func sample(value *shape.Node) *Record {
	return &Record{
		Topic: "p.shop.orders", Key: known([]string{"id"}, shape.Integer(shape.Int32, 7)), Value: value,
		Headers: []Header{{Name: "who", Value: text("me")}},
	}
}

func sampleChange(op string, before, after *shape.Node) *Record {
	source := known([]string{"table", "db"}, shape.Text("orders"), shape.Text("shop"))
	return sample((&shape.Schema{Kind: shape.Struct, Name: "p.shop.orders.Envelope"}).Struct(
		[]string{envelopeBefore, envelopeAfter, "source", "op", "ts_ms"},
		[]*shape.Node{before, after, source, text(op), constant(shape.Plain(shape.Int64), shape.Integer(shape.Int64, 1))}))
}

func sampleRow(category string, n int64) *shape.Node {
	names := strings.Fields("category n note big price amount flag day")
	row := known(names, shape.Text(category), shape.Integer(shape.Int16, n), shape.Value{}, shape.Integer(shape.Int64, 3000000000),
		shape.Real(shape.Float64, 1.5), shape.Raw([]byte{0x04, 0xe2}), shape.Flag(true), shape.Integer(shape.Int32, 19000))
	row.Parts[5].Schema = shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "2"})
	return row
}
