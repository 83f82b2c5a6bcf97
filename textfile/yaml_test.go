package textfile_test

import (
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"cdcd/textfile"
)

// TestPlainYAML: an error names the line, and shows nothing of it.
func TestPlainYAML(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		var v any
		err := textfile.PlainYAML([]byte(text), yaml.Unmarshal([]byte(text), &v))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	f("a: s3cret\nb: c: d\n", "[2:")
	f("a: 's3cret'\n  b: c\n", "line 2 is invalid YAML: check its indentation")
	f("a: b\nc: 's3cret' == d\n", "line 2 is invalid YAML")
	f("a:\n\tb: s3cret\n", "line 2 is indented with a tab")
	f("a:\n\u00a0 b: c: s3cret\n", "line 2 has a non-breaking space")
	f("```yaml\na: s3cret\n```\n", "line 1 is a Markdown code fence")
	if err := textfile.PlainYAML(nil, nil); err != nil {
		t.Error(err)
	}
}
