package stdout

import (
	"strings"
	"testing"

	"cdcd/sink/format"
)

func TestStdout_ControlCharacters(t *testing.T) {
	f := func(o Options, key, value, want string) {
		t.Helper()
		var out strings.Builder
		if err := New(&out, o).Append(t.Context(), batchOf(&format.Topic{Name: "t"}, key, value)); err != nil {
			t.Fatal(err)
		}
		if out.String() != want+"\n" {
			t.Errorf("printed %q, want %q", out.String(), want)
		}
	}
	f(Options{}, "{\"a\u202eb\":1}", "\"\u009b31m\x7f é\"", `{"topic":"t","key":{"a\u202eb":1},"value":"\u009b31m\u007f é"}`)
	f(Options{}, "a\u202e", "{\r\n\"a\":1}", `{"topic":"t","key":"a\u202e","value":{  "a":1}}`)
	f(Options{}, "-", "\"\x9b\"", `{"topic":"t","key":null,"value":"Ipsi"}`)
	f(Options{Pretty: true}, "{\"a\u202eb\":1}", "{\"after\":{\"v\":\"\u2066x\"},\"op\":\"c\"}", "INSERT t {\"a?b\":1}\n    v  \"?x\"")
}
