package transform

import (
	stdjson "encoding/json"
	"errors"
	"strings"
	"testing"

	"cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
)

// computedRow returns a struct whose fields are known only with a row, like columns.
func computedRow() *shape.Node {
	decimal := shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "2"})
	defaulted := &shape.Schema{Kind: shape.String, Optional: true, Default: new(shape.Text("d"))}
	column := func(s *shape.Schema, v shape.Value) *shape.Node {
		return &shape.Node{Schema: s, Source: shape.Computed(func(*shape.Row) (shape.Value, error) { return v, nil })}
	}
	return (&shape.Schema{Kind: shape.Struct}).Struct([]string{"m", "n", "s", "sd"}, []*shape.Node{
		column(decimal, shape.Raw([]byte{0x04, 0xe2})), // 12.50
		column(shape.Plain(shape.Int32), shape.Integer(shape.Int32, 5)),
		column(shape.Plain(shape.String), shape.Text("TRUE ")),
		column(defaulted, shape.Value{}),
	})
}

// parseSteps builds a chain from lines of a class and its options, separated by "|".
func parseSteps(t *testing.T, lines ...string) (chain Chain) {
	t.Helper()
	for _, line := range lines {
		items, set := strings.Split(line, "|"), map[string]string{}
		for _, item := range items[1:] {
			name, value, _ := strings.Cut(item, "=")
			set[name] = value
		}
		o := NewOptions(set)
		transform, err := New(items[0], o)
		if err != nil || o.Errors() != nil {
			t.Fatal(line, err, o.Errors())
		}
		chain = append(chain, Step{Name: strings.ToLower(items[0][:1]), Transform: transform})
	}
	return chain
}

// printKey applies a chain, and returns the key as JSON or the error.
func printKey(chain Chain, r Record, schemas bool) string {
	if _, err := chain.Apply(new(Context), &r); err != nil {
		return err.Error()
	}
	if r.Key == nil {
		return "no key"
	}
	v, err := r.Key.Value(&shape.Row{Room: new(shape.Arena)})
	if err != nil {
		return err.Error()
	}
	write, _ := json.Converter{Schemas: schemas, KeepNulls: true, DecimalNumeric: true}.Writer("", r.Key.Schema)
	return string(write(nil, &v))
}

// TestKafkaTransforms_CurrentAndLegacyKeys has what Kafka Connect 4.3 writes, and what
// release 0.2 wrote.
func TestKafkaTransforms_CurrentAndLegacyKeys(t *testing.T) {
	row := computedRow()
	absent := (&shape.Schema{Kind: shape.Struct}).Struct([]string{"before"}, []*shape.Node{constantNode(row.Schema.Maybe(), shape.Value{})})
	keyed, keyless := Record{Key: row, Value: row}, Record{Value: absent}
	f := func(r Record, want, want02 string, lines ...string) {
		t.Helper()
		chain := parseSteps(t, lines...)
		schemas := strings.Contains(want, `"schema"`) || strings.Contains(want, `"version"`)
		if got := printKey(chain, r, schemas); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", lines, got, want)
		}
		chain.KeepLegacyKeys(func(string) bool { return true })
		if got := printKey(chain, r, schemas); !strings.Contains(got, want02) {
			t.Errorf("%q with legacy keys: got %s, want %s", lines, got, want02)
		}
	}
	const keepNulls = "|replace.null.with.default=false"
	f(keyed, `"m":true`, `"m":false`, "Cast$Key|spec=m:boolean")
	f(keyed, `"m":true`, `"m":false`, "Cast$Value|spec=m:boolean", "ValueToKey|fields=m")
	f(keyed, `"m":12,`, `"m":12,`, "Cast$Key|spec=m:int8")
	f(keyed, `"s":false`, `"s":true`, "Cast$Key|spec=s:boolean")
	f(keyed, `"m":9.90,"n":9,`, `"m":0.00`, "MaskField$Key|fields=m,n|replacement=9.9")
	f(keyed, `"r":"eu"`, `"r ":" eu"`, "InsertField$Key|static.field=r |static.value= eu")
	f(keyed, `"n":7,`, `"n":7,`, "MaskField$Key|fields=n|replacement=7 ")
	f(keyed, `{"m":12.50,"s":`, `{"s":`, "ReplaceField$Key|exclude=n|blacklist=m")
	f(keyed, `"sd":"d"`, `"sd":null`, "SetSchemaMetadata$Key|schema.name=a")
	f(keyed, `"version":0}`, `"optional":false},"payload"`, "SetSchemaMetadata$Key|schema.version=0"+keepNulls)
	f(keyed, `{"f":7}`, `{"f":"007"}`, "InsertHeader|header=h|value.literal=007", "HeaderToValue|headers=h|fields=f|operation=move", "ValueToKey|fields=f")
	f(keyless, `{"schema":null,"payload":{"b":{"a":null}}}`, "no key", "HoistField$Key|field=a", "HoistField$Key|field=b", "Flatten$Value")
	f(keyless, "no key", "no key", "HoistField$Key|field=a", "Flatten$Key")
	f(keyless, `{"before.sd":null}`, `{"before.sd":"d"}`, "Flatten$Value", "ValueToKey|fields=before.sd"+keepNulls)
}

func TestKeepLegacyKeys_OnlyStepsThatReachTheKey(t *testing.T) {
	var asked []string
	parseSteps(t, "Flatten$Value", "ValueToKey|fields=m", "MaskField$Value|fields=m|replacement=1", "ExtractField$Key|field=m", "Cast$Key|spec=boolean").
		KeepLegacyKeys(func(step string) bool { asked = append(asked, step); return false })
	if got := strings.Join(asked, ","); got != "c,f" {
		t.Errorf("asked about the steps %s, want c,f", got)
	}
}

func TestKeepLegacyKeys_BlanksAndOldListNames(t *testing.T) {
	for _, line := range []string{"RegexRouter|regex=a |replacement=b", "ReplaceField$Value|exclude=m|blacklist=s", "EventRouter|route.topic.replacement=a "} {
		asked := false
		parseSteps(t, line).KeepLegacyKeys(func(string) bool { asked = true; return true })
		if !asked {
			t.Errorf("%s has no legacy variant", line)
		}
	}
}

func TestRowError_NamesTransformAndField(t *testing.T) {
	f := func(want string, lines ...string) {
		t.Helper()
		if got := printKey(parseSteps(t, lines...), Record{Key: computedRow(), Value: computedRow()}, false); got != want {
			t.Errorf("%q: got %s, want %s", lines, got, want)
		}
	}
	f("transforms.c: key field s: the string is not an integer of 32 bits", "Cast$Key|spec=s:int32", "MaskField$Key|fields=s")
	f("transforms.c: field s: cannot parse the string as a float", "Cast$Value|spec=s:float32", "ReplaceField$Value|renames=s:x", "ValueToKey|fields=x")
	f("transforms.m: key field m: the replacement does not fit a DECIMAL of scale 2", "MaskField$Key|fields=m|replacement=0.001")
}

func TestChain_NullColumnIsTombstone(t *testing.T) {
	chain := parseSteps(t, "ExtractField$Value|field=sd|replace.null.with.default=false", "org.apache.kafka.connect.transforms.Filter")
	chain[1].Predicate = (*Record).IsTombstone
	asking := new(Context)
	if _, err := chain.Apply(asking, &Record{Value: computedRow()}); err != nil || asking.Asked == nil {
		t.Fatalf("the chain does not ask whether the value is null: %v", err)
	}
	answer, _ := asking.Asked(&shape.Row{Room: new(shape.Arena)})
	if keep, err := chain.Apply(&Context{Answers: []shape.Value{answer}}, &Record{Value: computedRow()}); keep || err != nil {
		t.Errorf("the null value is kept: %v", err)
	}
}

func TestChain_RoutedTombstoneHasItsOwnHeaders(t *testing.T) {
	for regex, shares := range map[string]bool{"a": false, "other": true} {
		r := Record{Topic: "a", Deleted: computedRow()}
		if _, err := parseSteps(t, "RegexRouter|replacement=b|regex="+regex).Apply(new(Context), &r); err != nil || shares != (r.Deleted != nil) {
			t.Errorf("regex %s: shares the headers of the delete: %t, %v", regex, !shares, err)
		}
	}
}

func TestParseLiteral(t *testing.T) {
	f := func(literal, want string) {
		t.Helper()
		got := "null"
		switch n, err := parseLiteral(literal); {
		case err != nil:
			got = "refused"
		case n != nil:
			v, _ := n.Known()
			write, _ := plain.Simple{}.Writer("", n.Schema)
			got = n.Schema.String() + " " + string(write(nil, &v))
		}
		if got != want {
			t.Errorf("%.40s: got %s, want %s", literal, got, want)
		}
	}
	f("007", "INT8 7")
	f("1.50", "FLOAT32 1.5")
	f("1e3", "INT16 1000")
	f("12:30", "INT8 12")
	f(`"q"`, `STRING "q"`)
	f("10.0.0.1", "STRING 10.0.0.1")
	f("null", "null")
	f("", "STRING ")
	f("[1, 2.5]", "ARRAY [1.0,2.5]")
	f("[1, null]", "STRING [1, null]")
	f(`{"a": 1, "a": 300}`, `MAP {"a":300}`)
	f(`{"a": 1, "b": "x"}`, `STRING {"a":1,"b":"x"}`)
	f("2024-03-10", "INT32 "+shape.DateName+" 2024-03-10")
	f("2024-13-45", "refused")
	f("1e999999", "refused")
	f(strings.Repeat("[", maxLiteralDepth+2), "refused")
}

// FuzzParseLiteral checks that a literal has a value that a header can hold, or a known error.
func FuzzParseLiteral(f *testing.F) {
	for _, seed := range []string{`{"a":[1,2.5e3],"b":null}`, `["10:11:12.000Z",10\:11\:12.000Z]`, `["a`, `{1:2 3:4}`, `-`, `[" "`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, literal string) {
		n, err := parseLiteral(literal)
		if errors.Is(err, errNotTyped) {
			t.Errorf("%q: %v", literal, err)
		}
		if n == nil {
			return
		}
		v, _ := n.Known()
		write, _ := json.Converter{Schemas: true}.Writer("", n.Schema)
		if out := write(nil, &v); !stdjson.Valid(out) {
			t.Errorf("%q: invalid JSON %s", literal, out)
		}
	})
}
