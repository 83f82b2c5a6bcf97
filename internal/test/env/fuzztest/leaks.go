package fuzztest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Marker stands for a secret in the samples of [CheckLeaks].
const Marker = "Zq7Xk9"

// CheckLeaks damages a sample in many ways around each [Marker], and fails if an error of read
// contains a part of the marker. read should join its warnings to its error.
func CheckLeaks(t *testing.T, sample string, read func(text string) error) {
	t.Helper()
	const maxReports = 8
	distinct, reports := map[string]bool{}, 0
	for _, text := range damageMarkers(sample) {
		message := ""
		if err := read(text); err != nil {
			message = err.Error()
		}
		if lower := strings.ToLower(message); !distinct[message] && (strings.Contains(lower, "zq7") || strings.Contains(lower, "xk9") || strings.Contains(message, "'Z'")) {
			if reports++; reports <= maxReports {
				t.Errorf("the error quotes a value: %s\ninput: %q", message, text)
			}
		}
		distinct[message] = true
	}
	if len(distinct) < 2 {
		t.Errorf("no damage changes the result for %q: %v", sample, distinct)
	}
}

// CheckFileLeaks is like [CheckLeaks] for a reader that needs a file with the given name.
func CheckFileLeaks(t *testing.T, name, sample string, read func(path string) error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	CheckLeaks(t, sample, func(text string) error {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		defer os.Remove(path) //nolint:errcheck // creating a file is faster than truncating it
		return read(path)
	})
}

func damageMarkers(sample string) []string {
	all := []string{sample}
	for at := range len(sample) {
		if after, found := strings.CutPrefix(sample[at:], Marker); found {
			for _, value := range listAwkwardValues() {
				all = append(all, sample[:at]+value+after)
			}
			all = slices.Concat(all, damageSyntax(sample[:at], after), damageLine(sample[:at], after))
		}
	}
	return all
}

// listAwkwardValues returns secrets that contain the syntax of some file format.
func listAwkwardValues() (values []string) {
	symbols := strings.Split("!\"#$%&'()*,-/:;<=>?@[\\]`{|} \t\n\x00\u00a0“", "")
	for _, s := range append(symbols, "\xff", ": ", "- ", "? ", " #", "!!", "!!bool ", "!!int ", "!!binary ", "!!map ", "!!seq ", "|-", `"\`, `\u`, "${", "/*", "';", "\n    ") {
		values = append(values, s+Marker, "a"+s+Marker, s+Marker+s, "a"+s+Marker+s+Marker)
	}
	for _, form := range []string{"{M}", "[M]", "{M, M}", "{M: a, M: b}", "{<<: *M}", "[*M]", "${M}", "${M:M}", "&M *M"} {
		values = append(values, strings.ReplaceAll(form, "M", Marker))
	}
	return values
}

// damageSyntax removes or replaces the quotes and separators around a marker.
func damageSyntax(before, after string) []string {
	all := []string{before + Marker, before + Marker + after[min(1, len(after)):]}
	for n := len(strings.TrimRight(before, `"':= `)); n < len(before); n++ {
		for _, s := range []string{"", " ", "=", ":"} {
			all = append(all, before[:n]+s+Marker+after, before[:n]+s+before[n+1:]+Marker+after)
		}
	}
	return all
}

// damageLine indents or repeats a marker's line, or joins it to the previous one.
func damageLine(before, after string) (all []string) {
	end := strings.LastIndexByte(before, '\n')
	previous, rest := before[:max(end, 0)], before[end+1:]+Marker+after
	line, _, _ := strings.Cut(rest, "\n")
	for _, s := range []string{"", " ", "\\\n", "\n  ", "\n\t", "\n" + line + "\n"} {
		all = append(all, previous+s+rest, previous+s+strings.Replace(rest, ": ", ":", 1), previous+s+strings.Replace(rest, ": ", "=", 1))
	}
	return all
}
