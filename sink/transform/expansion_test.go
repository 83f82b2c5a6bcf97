package transform

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// expandPayload returns the value that EventRouter makes of a payload, and the limit that it
// warns about.
func expandPayload(t testing.TB, payload string) (s *shape.Schema, v shape.Value, limit string) {
	t.Helper()
	core, logs := observer.New(zap.WarnLevel)
	e, column := &expansion{adjustNames: "none"}, stringNode(payload)
	c := &Context{log: zap.New(core)}
	_, _ = e.expandColumn(c, "payload", column) // it asks for the schema
	answer, err := c.Asked(new(shape.Row))
	if err != nil {
		t.Fatal(err)
	}
	c.Answers = []shape.Value{answer}
	node, err := e.expandColumn(c, "payload", column)
	if err != nil {
		t.Fatal(err)
	}
	if v, err = node.Value(&shape.Row{Room: new(shape.Arena)}); err != nil {
		t.Fatal(err)
	}
	for _, entry := range logs.All() {
		limit += fmt.Sprint(entry.ContextMap()["limit"])
	}
	return node.Schema, v, limit
}

func printJSON(t testing.TB, s *shape.Schema, v shape.Value) string {
	t.Helper()
	write, err := json.Converter{}.Writer("t", s)
	if err != nil {
		t.Fatal(err)
	}
	return string(write(nil, &v))
}

func allocatedBytes(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// numbered joins n items with commas. The format gets the index.
func numbered(n int, format string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(items, ",")
}

func nestedObjects(depth int, key string) string {
	return strings.Repeat(`{"`+key+`":`, depth) + "1" + strings.Repeat("}", depth)
}

func TestExpansion_BeyondLimitStaysString(t *testing.T) {
	long := strings.Repeat("k", 1000)
	for _, c := range []struct{ name, payload, limit string }{
		{"deep objects", nestedObjects(1001, "a"), "1,000 levels"},
		{"unclosed arrays", strings.Repeat("[", 3_000_000), "1,000 levels"},
		{"different objects", `{"l":[` + numbered(1100, `{"k%d":1}`) + `]}`, "1,048,576 values"},
		{"numbers", `{"l":[` + strings.Repeat("1,", 1<<20) + `1]}`, "1,048,576 values"},
		{"keys", "{" + numbered(100_001, `"k%d":1`) + "}", "100,000 fields"},
		{"keys of two objects", `{"a":{` + numbered(50_000, `"k%d":1`) + `},"b":{` + numbered(50_000, `"k%d":1`) + "}}", "100,000 fields"},
		{"long paths", nestedObjects(200, long), "16 MiB"},
		{"long repeated names", "[" + numbered(200, `{"`+long+`%d":1}`) + "]", "16 MiB"},
	} {
		t.Run(c.name, func(t *testing.T) {
			allocated := allocatedBytes(func() {
				s, v, limit := expandPayload(t, c.payload)
				if s.Kind != shape.String || string(v.Bytes) != c.payload || !strings.HasPrefix(limit, c.limit) {
					t.Errorf("type %v, warning about %q; want the string and a warning about %q", s, limit, c.limit)
				}
			})
			if allocated > 128<<20 {
				t.Errorf("allocated %d MiB", allocated>>20)
			}
		})
	}
}

func TestExpansion_BelowLimitsIsLinear(t *testing.T) {
	for _, c := range []struct {
		name, payload string
		mebibytes     uint64
	}{
		{"deep objects", nestedObjects(1000, "a"), 8},
		{"keys", "{" + numbered(50_000, `"k%d":1`) + "}", 64},
		{"numbers", `{"l":[` + strings.Repeat("1,", 100_000) + `1]}`, 24},
	} {
		t.Run(c.name, func(t *testing.T) {
			var s *shape.Schema
			var v shape.Value
			var limit string
			allocated := allocatedBytes(func() { s, v, limit = expandPayload(t, c.payload) })
			if printJSON(t, s, v) != c.payload || limit != "" {
				t.Errorf("the record differs from the payload; warning about %q", limit)
			}
			if allocated > c.mebibytes<<20 {
				t.Errorf("allocated %d MiB, want at most %d", allocated>>20, c.mebibytes)
			}
		})
	}
}

var expandedPayloads = map[string]string{
	`{ "a" : [ 1 , 2 ] , "b" : true } trailing`: `{"a":[1,2],"b":true}`,
	`{"a":1,"a":2,"n":null,"e":[]}`:             `{"a":2}`,
	`[{"a":1},{"b":"x"}]`:                       `[{"a":1,"b":null},{"a":null,"b":"x"}]`,
	`{"\u0061":"\"]}\\","f":1.5e0}`:             `{"a":"\"]}\\","f":1.5}`,
	"{\"a\":\"\xff\"}":                          "{\"a\":\"\ufffd\"}",
	`[1,"a"]`:                                   `"[1,\"a\"]"`,
	`[1,]`:                                      `"[1,]"`,
	`[1}`:                                       `"[1}"`,
	`["a`:                                       `"[\"a"`,
	`{"n":null,"a":[1,"x"],"n":1,"a":2}`:        `{"n":1,"a":2}`,
	`{"a":"\ud83d\ude00\ud83d\n"}`:              `{"a":"\uD83D\uDE00\uD83D\n"}`,
	`{"a":[[1],[],[null]]}`:                     `{"a":[[1],[],[null]]}`,
	`{"a":[{"b":1},null,{"b":2}]}`:              `{"a":[{"b":1},null,{"b":2}]}`,
	`[{"a":{"x":1}},{"a":{"y":2}}]`:             `[{"a":{"x":1,"y":null}},{"a":{"x":null,"y":2}}]`,
	` [1]`:                                      `" [1]"`,
}

func TestExpansion_Syntax(t *testing.T) {
	for payload, want := range expandedPayloads {
		s, v, limit := expandPayload(t, payload)
		if got := printJSON(t, s, v); got != want || limit != "" {
			t.Errorf("%s: got %s and a warning about %q, want %s", payload, got, limit, want)
		}
	}
}

func TestExpansion_MisfitStaysString(t *testing.T) {
	for _, payload := range []string{
		`{"a":[{"b":1},{"b":2.5}]}`, `{"a":[{"b":2.5},{"b":1}]}`, `{"a":[{"b":"x"},{"b":1}]}`, `{"a":[{"b":[1]},{"b":[1.5]}]}`,
		`{"a":[{"b":1},{"b":5000000000}]}`, `{"a":[{"b":"a"},{"b":{"x":1}}]}`, `{"a":[{"b":{"x":1}},{"b":[1]}]}`,
		`{"a":[{"b":[]},{"b":1}]}`, `{"a":[{"b":1},null,{"c":1}]}`, `{"a":12345678901234567890}`, `{"":1}`, `{"a":[null]}`,
		`{"a":0.` + strings.Repeat("1", 1001) + `}`, `{"` + strings.Repeat("k", 50_001) + `":1}`,
	} {
		if s, v, _ := expandPayload(t, payload); s.Kind != shape.String || string(v.Bytes) != payload {
			t.Errorf("%.40s: got %s, want the string", payload, printJSON(t, s, v))
		}
	}
}

func TestExpansion_ItemsAreOptionalUnlessMerged(t *testing.T) {
	for payload, want := range map[string]bool{
		`{"a":[{"q":1}]}`: true, `{"a":[{"q":1},{"q":2}]}`: true, `{"a":[{"q":1},{"q":2,"r":null}]}`: true,
		`{"a":[{"q":1},{"r":2}]}`: false, `{"a":[{"q":1,"r":1},{"r":1,"q":1}]}`: false,
	} {
		if s, _, _ := expandPayload(t, payload); s.Field("a").Items.Optional != want {
			t.Errorf("%s: optional is %t, want %t", payload, !want, want)
		}
	}
}

// FuzzExpansion checks that a payload is either expanded or unchanged.
func FuzzExpansion(f *testing.F) {
	for payload := range expandedPayloads {
		f.Add(payload)
	}
	f.Add(`[{"a":[1]},{"a":{"b":2}},{` + numbered(20, `"k%d":{}`) + `}]`)
	f.Fuzz(func(t *testing.T, payload string) {
		s, v, _ := expandPayload(t, payload)
		if !fitsSchema(&v, s) || (s.Kind == shape.String && string(v.Bytes) != payload) {
			t.Errorf("a value of kind %d under schema %v", v.Kind, s)
		}
	})
}

func fitsSchema(v *shape.Value, s *shape.Schema) bool {
	if v.Kind != s.Kind {
		return v.Null() && s.Optional
	}
	for i := range v.Items {
		if !fitsSchema(&v.Items[i], memberSchema(s, i)) {
			return false
		}
	}
	return true
}
