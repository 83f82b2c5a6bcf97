package transform

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// change is a record as a connector makes it, with known values: nil rows are null.
func change(op string, before, after *shape.Node) *Record {
	source := known([]string{"table", "db"}, shape.Text("orders"), shape.Text("shop"))
	envelope := (&shape.Schema{Kind: shape.Struct, Name: "p.shop.orders.Envelope"}).Struct(
		[]string{envelopeBefore, envelopeAfter, "source", "op"}, []*shape.Node{before, after, source, text(op)})
	return &Record{
		Topic: "p.shop.orders", Key: known([]string{"id"}, shape.Integer(shape.Int32, 7)), Value: envelope,
		Headers: []Header{{Name: "who", Value: text("me")}},
	}
}

func known(names []string, values ...shape.Value) *shape.Node {
	parts := make([]*shape.Node, len(values))
	for i, v := range values {
		parts[i] = constant(shape.Plain(v.Kind).Maybe(), v)
	}
	return (&shape.Schema{Kind: shape.Struct}).Struct(names, parts)
}

// ordered is a row of the table.
func ordered(category string, n int64) *shape.Node {
	return known([]string{"category", "n", "note"}, shape.Text(category), shape.Integer(shape.Int16, n), shape.Value{})
}

func noRow() *shape.Node { return constant(ordered("", 0).Schema, shape.Value{}) }

// evaluated is what an expression says of a record, as Java would write it.
func evaluated(expression string, r *Record) string {
	e, err := parseExpression(expression, new(java.PatternBudget))
	if err != nil {
		return err.Error()
	}
	v, err := e.of(r)(nil)
	if err != nil {
		return err.Error()
	}
	return string(spoken(&v))
}

func TestExpression(t *testing.T) {
	r := change("u", ordered("a", 1), ordered("email", 2))
	f := func(expression, want string) {
		t.Helper()
		if got := evaluated(expression, r); got != want {
			t.Errorf("%s: got %s, want %s", expression, got, want)
		}
	}
	f("value.after.n == 2", "true")
	f("value.after.n == 2.0", "true")
	f("value.after.n == '2'", "false")
	f("value.after.n > value.before.n && value.after['n'] <= 2", "true")
	f("value.after.n * 3 - 1 + 0.5", "5.5")
	f("value.after.n % 2 === 0", "true")
	f("value.after.note == null", "true")
	f("value.after.note ?: 'none'", "none")
	f("!value.after.note", "true")
	f("value.after.get('category').startsWith('em') && topic.endsWith(\"orders\")", "true")
	f("value.after.category ==~ /e.*/", "true")
	f("value.after.category ==~ 'e.*l'", "true")
	f("value.after.category.matches('e')", "false")
	f("value.after.category.toUpperCase() + value.after.n", "EMAIL2")
	f("header.who.value == 'me' && key.id == 7", "true")
	f("value.after.category !in ['x', 'y']", "true")
	f("value?.after?.category", "email")
	f("value.after.nothing", "value.after.nothing: there is no field nothing")
	f("value.after.n < 'xy'", "< has no meaning between these types")
}

// TestExpression_Refuses says where the text ends to be understood.
func TestExpression_Refuses(t *testing.T) {
	f := func(expression, want string) {
		t.Helper()
		if _, err := parseExpression(expression, new(java.PatternBudget)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", expression, err, want)
		}
	}
	f("import x", `at character 1, "import x": this name is not known`)
	f("value.op == 'c", `at character 13, "'c": the text is not closed`)
	f("value.op = 'c'", `at character 10, "= 'c'": this is no part of an expression`)
	f(`"${value.op}"`, `at character 1, "\"${value.op}\"": a text with ${…}`)
	f("value.after.name.reverse()", `at character 18, "reverse()": this method is not known`)
	f("(value.op == 'c'", `at character 17, "": want )`)
	f("value.op == 'c' value", `at character 17, "value": this is not understood here`)
	f("", `at character 1, "": a value is missing`)
}

// FuzzParseExpression: no text ends the process.
func FuzzParseExpression(f *testing.F) {
	for _, s := range []string{"value.op != 'r'", "a ? b : [1,2.5]", "!(value?.x in ['\\n'])", "value.schema().field('x')", "\"${"} {
		f.Add(s)
	}
	r := change("u", ordered("a", 1), ordered("email", 2))
	f.Fuzz(func(_ *testing.T, text string) { _ = evaluated(text, r) })
}

// TestExpression_DoesNotAllocate: a condition costs a row a look at its columns.
func TestExpression_DoesNotAllocate(t *testing.T) {
	column := func(i int, kind event.Kind, reading shape.Reading, s *shape.Schema) *shape.Node {
		return &shape.Node{Schema: s, Source: &shape.Column{Index: i, Accepts: shape.KindsOf(kind), Reading: reading}}
	}
	row := (&shape.Schema{Kind: shape.Struct}).Struct([]string{"n", "name"}, []*shape.Node{
		column(0, event.Int, shape.IntegerReading{Kind: shape.Int32}, shape.Plain(shape.Int32)),
		column(1, event.String, shape.StoredReading{Kind: shape.String}, shape.Plain(shape.String)),
	})
	e, err := parseExpression("value.op == 'c' && value.after.n > 2 && (value.after.name in ['a', 'b'] || value.after.name.startsWith('x'))", new(java.PatternBudget))
	if err != nil {
		t.Fatal(err)
	}
	evaluate := e.of(change("c", noRow(), row))
	r := &shape.Row{Room: new(shape.Room)}
	r.Images[shape.After] = []event.Value{{Kind: event.Int, Num: 3}, {Kind: event.String, Bytes: []byte("xy")}}
	if allocs := testing.AllocsPerRun(100, func() {
		if v, err := evaluate(r); err != nil || v.Num != 1 {
			t.Fatal(v, err)
		}
	}); allocs > 0 {
		t.Errorf("%v allocations", allocs)
	}
}
