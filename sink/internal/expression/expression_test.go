package expression

import (
	"strings"
	"sync"
	"testing"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

func constantNode(s *shape.Schema, v shape.Value) *shape.Node {
	return &shape.Node{Schema: s, Source: shape.Constant{Value: v}}
}

func computedNode(s *shape.Schema, v shape.Value) *shape.Node {
	return &shape.Node{Schema: s, Source: shape.Computed(func(*shape.Row) (shape.Value, error) { return v, nil })}
}

// describe returns the class and the string of any result, or "null" or "error".
func describe(source string, language Language, r *Record) (string, error) {
	e := &Expression{source: source, language: language}
	if err := e.parse(new(java.PatternBudget)); err != nil {
		return "error", err
	}
	f := newFrame(e)
	f.row = &shape.Row{Room: new(shape.Arena)}
	v, err := e.Plan(r).evaluate(f)
	switch {
	case err != nil:
		return "error", err
	case v.isNull():
		return "null", nil
	case language != Groovy && v.isJSNumber():
		v = doubleValue(v.toFloat())
	}
	s, _ := f.toString(&v) // some classes have no string
	return v.class.String() + " " + string(s), nil
}

// updateShape is the shape of an update of a table with the columns n, name and amount.
func updateShape() *Record {
	image := func(image shape.Image) *shape.Node {
		column := func(i int, kind event.Kind, reading shape.Reading, s *shape.Schema) *shape.Node {
			return &shape.Node{Schema: s, Source: &shape.Column{Image: image, Index: i, Accepts: shape.KindsOf(kind), Reading: reading}}
		}
		return (&shape.Schema{Kind: shape.Struct}).Struct([]string{"n", "name", "amount"}, []*shape.Node{
			column(0, event.Int, shape.IntegerReading{Kind: shape.Int32}, shape.Plain(shape.Int32)),
			column(1, event.String, shape.StoredReading{Kind: shape.String}, shape.Plain(shape.String)),
			column(2, event.Decimal, shape.DecimalReading{Precision: 10, Scale: 2},
				shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "2"})),
		})
	}
	return sampleChange("u", image(shape.Before), image(shape.After))
}

// updateRow is a row for updateShape in which the name changes from "old".
func updateRow(n uint64, name string) *shape.Row {
	r := &shape.Row{Room: new(shape.Arena)}
	for image, name := range map[shape.Image]string{shape.Before: "old", shape.After: name} {
		r.Images[image] = []event.Value{{Kind: event.Int, Num: n}, {Kind: event.String, Bytes: []byte(name)}, {Kind: event.Decimal, Num: 1250}}
	}
	return r
}

func planCondition(t testing.TB, source string, language Language) *Plan {
	t.Helper()
	e, err := Parse(source, language, shape.Boolean, new(java.PatternBudget))
	if err != nil {
		t.Fatalf("%.100s: %v", source, err)
	}
	return e.Plan(updateShape())
}

func TestParse_Errors(t *testing.T) {
	f := func(language Language, source, want string) {
		t.Helper()
		if _, err := Parse(source, language, shape.Boolean, new(java.PatternBudget)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", source, err, want)
		}
	}
	f(Groovy, "import x", `at character 1: unknown name or unsupported keyword`)
	f(Groovy, "value.op == 'c", `at character 13: unterminated string`)
	f(Groovy, "value.op = 'c'", `at character 10: unexpected or unsupported syntax`)
	f(Groovy, "value.after.name.reverse()", `at character 18: unsupported method`)
	f(Groovy, "(value.op == 'c'", `at character 17: expected )`)
	f(Groovy, "", `at character 1: expected a value`)
	f(Groovy, `value.op == 'c' ? "t_${topic}" : null`, `the result is a GString`)
	f(Groovy, `if (true) return topic =~ /a/`, `the result is a Matcher`)
	f(Groovy, `topic ==~ value.op`, `must be string literals`)
	f(Groovy, `value.after.class == 'a'`, `write get('class')`)
	f(Groovy, `topic.includes('a')`, `unsupported method`)
	f(Groovy, `topic in 'a'..'z'`, `cannot evaluate '…'..'…': cdcd does not support this operation for String and String`)
	f(GraalJS, "value.after.id in [1, 9]", "write [a, b].includes(x)")
	f(GraalJS, "value.get('op') == 'u'", "unsupported method in JavaScript")
	f(GraalJS, "topic ==~ 'a'", "unexpected or unsupported syntax")
	f(GraalJS, "value.op ?: 'a'", "unexpected or unsupported syntax")
}

func TestEvaluate_ErrorsContainNoValues(t *testing.T) {
	f := func(source, want string) {
		t.Helper()
		if _, err := planCondition(t, source, Groovy).Evaluate(updateRow(3, "secret")); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %s", source, err, want)
		}
	}
	f("value.after.name.toInteger() > 1", "cannot evaluate value.after.name.toInteger(): the string is not a valid number of the requested type")
	f("value.after[value.after.name] == 1", "cannot evaluate value.after[value.after.name]: the record has no such field")
	f("value.after.name\n  < 5", "cannot evaluate value.after.name < 5: the operation is not defined for String and Integer")
	f("value.after.get('name').replace('secret', \"x\").toInteger() > 1", "cannot evaluate value.after.get('name').replace('…', '…').toInteger(): the string is not a valid number of the requested type")
	f("header.none.value == 1", "cannot evaluate header.none.value: the receiver is null in a field access or method call; use ?. or test for null first")
	f("value.after.name", "the expression returned String instead of a Boolean")
}

func TestPlan_Constant(t *testing.T) {
	for source, want := range map[string]bool{
		"value.op == 'u'":                                        true,
		"value.op == 'c' && value.after.n > 1":                   true,
		"value.after != null && topic =~ /shop/":                 true,
		"def a = 1; if (value.op == 'u') a = 2; return a == 2":   true,
		"value.after.nothing == 1":                               true, // an error
		"value.op == 'u' && value.after.n > 1":                   false,
		"value.before != value.after":                            false,
		"def a = 1; if (value.after.n > 1) a = 2; return a == 2": false,
	} {
		if _, got, _ := planCondition(t, source, Groovy).Constant(); got != want {
			t.Errorf("%s: constant is %v", source, got)
		}
	}
}

const typicalCondition = "value.op == 'u' && value.after.n > 2 && (value.after.name in ['a', 'b'] || value.after.name.startsWith('x'))"

func TestEvaluate_DoesNotAllocate(t *testing.T) {
	row := updateRow(3, "xy")
	for source, language := range map[string]Language{
		typicalCondition:              Groovy,
		"value.before != value.after": Groovy,
		"value.after.n in [value.before.n, 1] && value.after.n in 1..5":                  Groovy,
		"def row = value.after ?: value.before; def n = row.n; return n % 2 == 1":        Groovy,
		"value.op === 'u' && value.after.n == 3 && ['xy'].includes(value.after?.name)":   GraalJS,
		"value.get('after').get('n') > 2 && value.getStruct('after').name.length === 2 ": JavaScript,
	} {
		plan := planCondition(t, source, language)
		if strings.Contains(source, "value.before != ") { // reading a DECIMAL is not the expression's cost
			row.Images[shape.Before][2], row.Images[shape.After][2] = event.Value{Kind: event.Null}, event.Value{Kind: event.Null}
		}
		// With the race detector, sync.Pool drops frames at random. Many runs keep that average below 1.
		if allocs := testing.AllocsPerRun(2000, func() {
			row.Room.Reset()
			if v, err := plan.Evaluate(row); err != nil || v.Num != 1 {
				t.Fatal(source, v, err)
			}
		}); allocs > 0 {
			t.Errorf("%s: %v allocations", source, allocs)
		}
	}
}

func TestEvaluate_ConcurrentRowsShareNoState(t *testing.T) {
	plan := planCondition(t, "def s = 'a' + topic; def n; if (value.after.n > 1) n = value.after.n; s += n; s.endsWith(value.after.name)", Groovy)
	var wg sync.WaitGroup
	for n, name := range []string{"null", "null", "2", "3"} {
		wg.Go(func() {
			row := updateRow(uint64(n), name)
			for range 1000 {
				if v, err := plan.Evaluate(row); err != nil || v.Num != 1 {
					t.Errorf("n=%d: %v, %v", n, v, err)
					return
				}
			}
		})
	}
	wg.Wait()
}

func BenchmarkEvaluate(b *testing.B) {
	plan, row := planCondition(b, typicalCondition, Groovy), updateRow(3, "xy")
	for b.Loop() {
		if _, err := plan.Evaluate(row); err != nil {
			b.Fatal(err)
		}
	}
}

// FuzzEvaluate checks that no source text panics, and that constant folding changes no result.
func FuzzEvaluate(f *testing.F) {
	for _, s := range []string{
		"value.s != 'r'", "value.i ? value.m / 3 : [1,2.5]", "!(value?.z in ['\\n'])", "value.schema().field('x')", `"${`,
		`def a = "$value.s${value.h}"; if (a =~ /\d/) { a += 1 } else return; a[0..<2].split('b')`, "`a${value.d}`.slice(-1) ?? 0x1",
		"(value.f as BigDecimal) % 7G /* c */ instanceof java.nio.ByteBuffer", "header.st.value == value",
	} {
		f.Add(s)
	}
	known, unknown := semanticsRecord(constantNode), semanticsRecord(computedNode)
	f.Fuzz(func(t *testing.T, source string) {
		for _, language := range []Language{Groovy, GraalJS, JavaScript} {
			_, _ = Parse(source, language, shape.String, new(java.PatternBudget))
			folded, _ := describe(source, language, known)
			if evaluated, _ := describe(source, language, unknown); folded != evaluated {
				t.Errorf("%q at planning time, %q with a row", folded, evaluated)
			}
		}
	})
}
