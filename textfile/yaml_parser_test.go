package textfile

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// numberedLines formats one line for each index.
func numberedLines(n int, format string) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format+"\n", i)
	}
	return b.String()
}

func indentedKeys(depth int) (text string) {
	for i := range depth {
		text += strings.Repeat(" ", i) + "k:\n"
	}
	return text
}

func TestYAMLParser_Limits(t *testing.T) {
	repeat := strings.Repeat
	for _, c := range []struct{ name, text, want string }{
		{"flow depth at the limit", repeat("[", 100) + repeat("]", 100), ""},
		{"block depth at the limit", indentedKeys(100), ""},
		{"siblings", numberedLines(300, "k%d:\n- &a a: [1, {b: 2}]\n  c:\n    - - d"), ""},
		{"brackets in strings", "a: '" + repeat("[", 200) + "'\nb: |\n  " + repeat("- ", 200), ""},
		{"flow depth", "a: 1\nb: " + repeat("[", 50_000), "line 2 exceeds the limit of 100 levels"},
		{"block depth", indentedKeys(101), "line 101 exceeds the limit of 100 levels"},
		{"sequence depth", repeat("- ", 101) + "a", "100 levels"},
		{"keys", numberedLines(10_001, "k%d: 1"), "10000 keys"},
		{"keys of two mappings", repeat("-\n"+numberedLines(7100, "  k%d: 1"), 2), "10000 keys"},
		{"empty values", repeat("-\n", 5002), "5000 empty values"},
		{"empty keys", numberedLines(5002, "k%d: # none"), "5000 empty values"},
		{"keys without colons", "{" + numberedLines(5002, "k%d,") + "}", "5000 empty values"},
		{"no empty values", repeat("- a:\n  - {b: 1, c: 2}\n", 5002), ""},
		{"paths", repeat("k", 100_000) + ": [" + repeat("1,", 1000) + "]", "32 MiB for the paths"},
		{"aliased strings", "a: &a " + repeat("x", 100_000) + "\nb: [" + repeat("*a, ", 200) + "]", "16 MiB that aliases"},
		{"punctuation", repeat("[", 250_001), "250000 line breaks and punctuation marks"},
		{"size", repeat("a", 4<<20+1), "4 MiB"},
	} {
		_, err := new(YAMLParser).Parse(c.text, 0)
		if (c.want == "" && err != nil) || (c.want != "" && (!errors.Is(err, ErrLimit) || !strings.Contains(err.Error(), c.want))) {
			t.Errorf("%s: error %.200v, want %q", c.name, err, c.want)
		}
	}
}

// FuzzYAMLParser checks that a short text without aliases is within all limits.
func FuzzYAMLParser(f *testing.F) {
	for _, seed := range []string{"a: &x [1, {b: c}]\nd: *x", "- - ? a\n    : b", "], }: - a", ": :", "&a", "a: !t\n  <<: *y"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := new(YAMLParser).Parse(text, 3); errors.Is(err, ErrLimit) && len(text) <= 100 && !strings.Contains(text, "*") {
			t.Error(err)
		}
	})
}
