package impact

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func findInFiles(t *testing.T, glob, pattern string) (matches [][]string) {
	t.Helper()
	files, _ := filepath.Glob(glob)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		matches = append(matches, regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1)...)
	}
	if matches == nil {
		t.Fatalf("%s does not contain %s", glob, pattern)
	}
	return matches
}

func TestCodes_Documented(t *testing.T) {
	want, documented := map[string]Severity{}, map[string]Severity{}
	for code, defaults := range codes {
		want[code] = defaults.severity
	}
	for _, m := range findInFiles(t, "../../../docs/reference/contract-check.md", "(?m)^\\| `([a-z-]+)` \\| (error|warning|note) \\|") {
		documented[m[1]] = Severity(m[2])
	}
	if diff := cmp.Diff(want, documented); diff != "" {
		t.Errorf("contract-check.md (-code +documented):\n%s", diff)
	}
	for _, m := range findInFiles(t, "../../../sink/*/*.go", `Code\w+ += "(contract-[a-z-]+)"`) {
		if want[m[1]] != Error {
			t.Errorf("the violation %s is missing from codes", m[1])
		}
	}
}
