// Package doctest keeps the generated pages under docs/ current. Each generator is a test named
// TestDocs that calls [Check] or [CheckTable], and "make docs" runs those tests with -rewrite.
package doctest

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"cdcd/internal/health/manual"
)

var rewrite = flag.Bool("rewrite", false, "write the generated pages under docs/")

// Check fails the test unless page, a path relative to docs/, consists of the "Generated" line
// followed by text. With -rewrite, it writes the page instead.
func Check(t testing.TB, page, text string) {
	t.Helper()
	compare(t, page, manual.GeneratedHeader+"\n"+text)
}

// CheckTable is like Check for one table of a handwritten page. The table's first line identifies it.
func CheckTable(t testing.TB, page, table string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(Root(t), "docs", page))
	if err != nil {
		t.Fatal(err)
	}
	header, _, _ := strings.Cut(table, "\n")
	old := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(header) + `\n(\|.*\n)*`)
	if !old.Match(text) {
		t.Fatalf("docs/%s has no table that starts with %s", page, header)
	}
	compare(t, page, old.ReplaceAllLiteralString(string(text), table))
}

func compare(t testing.TB, page, want string) {
	t.Helper()
	path := filepath.Join(Root(t), "docs", page)
	if *rewrite {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	got, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf(`%v; run "make docs"`, err)
	}
	if string(got) != want {
		t.Errorf(`docs/%s is out of date; run "make docs"`, page)
	}
}

// Root returns the directory of the module that contains the working directory.
func Root(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatal("the working directory is outside the module")
	return ""
}
