package bundle

import (
	"bytes"
	"encoding/json"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// summarize runs a command, and returns the tests' messages and outcomes and the exit status.
func summarize(t *testing.T, cmd *exec.Cmd) (lines []string) {
	t.Helper()
	out, _ := cmd.Output()
	for events := json.NewDecoder(bytes.NewReader(out)); events.More(); {
		var e struct{ Action, Package, Test, Output string }
		if err := events.Decode(&e); err != nil {
			t.Fatal(err)
		}
		if e.Action != "output" || strings.Contains(e.Output, ".go:") {
			lines = append(lines, strings.Join([]string{e.Action, e.Package, e.Test, e.Output}, " "))
		}
	}
	slices.Sort(lines)
	return append(lines, cmd.ProcessState.String())
}

func TestCommand_SameResultsAsGoTest(t *testing.T) {
	const testdata = "cdcd/internal/test/runtests/bundle/testdata/"
	packages := []string{testdata + "internal/mixed", testdata + "failing"}
	b, err := Build(t.Context(), t.TempDir(), packages)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range packages {
		want := summarize(t, exec.Command("go", "test", "-json", "-vet=off", "-count=1", p))
		if diff := cmp.Diff(want, summarize(t, b.Command(t.Context(), p, os.Environ(), nil))); diff != "" {
			t.Errorf("%s: -go test +bundle:\n%s", p, diff)
		}
	}
}

func TestCanShareBinary(t *testing.T) {
	all := map[string]listing{"helper": {Deps: []string{"p"}}}
	for name, c := range map[string]struct {
		edit func(*member)
		want bool
	}{
		"plain":                 {func(*member) {}, true},
		"command":               {func(m *member) { m.Name = "main" }, false},
		"embedded file":         {func(m *member) { m.EmbedPatterns = []string{"a"} }, false},
		"flag":                  {func(m *member) { m.TestImports = []string{"flag"} }, false},
		"init":                  {func(m *member) { m.external.functions = []string{"init"} }, false},
		"example":               {func(m *member) { m.external.functions = []string{"ExampleA"} }, false},
		"duplicate name":        {func(m *member) { m.external.functions = []string{"TestA"} }, false},
		"helper":                {func(m *member) { m.XTestImports, m.internal.shared = []string{"helper"}, true }, false},
		"helper without a copy": {func(m *member) { m.XTestImports = []string{"helper"} }, true},
	} {
		m := member{listing: listing{ImportPath: "p", TestGoFiles: []string{"a_test.go"}}, internal: testFiles{functions: []string{"TestA"}}}
		c.edit(&m)
		if got := m.canShareBinary(all); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestIsShared(t *testing.T) {
	for source, want := range map[string]bool{
		"func TestA()": false, "func BenchmarkA()": false, "func helper()": false, "type a struct{ b int }": false, `import "fmt"`: false,
		"func TestMain()": true, "func Helper()": true, "func (T) Helper()": true, "var a, B = 1, 2": true, "type A = a": true,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p;"+source, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := isShared(file.Decls[0]); got != want {
			t.Errorf("%s: got %v, want %v", source, got, want)
		}
	}
}
