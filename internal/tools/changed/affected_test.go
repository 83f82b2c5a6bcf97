package main

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func mustRead(t *testing.T, root fs.FS) module {
	t.Helper()
	m, err := readModule(root)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestAffectedBy(t *testing.T) {
	root := fstest.MapFS{"docs/link": {Mode: fs.ModeSymlink, Data: []byte("../chart")}}
	for name, source := range map[string]string{
		"low/a.go":          "//go:embed all:static/*.css\nvar css string",
		"low/inner/a.go":    `const notOpened = "../../docs"`,
		"low/testdata/a.go": "invalid",
		"mid/a_windows.go":  `import "cdcd/low"`,
		"mid/a_test.go":     `import "cdcd/helper"`,
		"top/a.go":          `import ("cdcd/mid"; "cdcd/deleted")`,
		"helper/a.go":       "",
		"pages/a_test.go":   `const a, b = "../docs/guide.md", "../docs/link/values.yaml"`,
		"other/go.mod":      "",
		"other/a.go":        `import "cdcd/low"`,
	} {
		root[name] = &fstest.MapFile{Data: []byte("package p\n" + source)}
	}
	m := mustRead(t, root)
	for files, want := range map[string]string{
		"low/a.go":                  "low mid top",
		"low/deleted.go":            "low mid top",
		"low/sum_amd64.s":           "low mid top",
		"low/static/page.css":       "low mid top",
		"low/a_test.go":             "low",
		"low/testdata/x/a_test.go":  "low",
		"low/inner/a_test.go":       "low/inner",
		"helper/a.go":               "helper mid",
		"deleted/a.go":              "top",
		"docs/guide.md top/a.go":    "pages top",
		"chart/values.yaml":         "pages",
		"docs/unread.md other/a.go": "",
		"go.sum":                    "helper low low/inner mid pages top",
	} {
		if got := strings.Join(m.affectedBy(strings.Fields(files)), " "); got != want {
			t.Errorf("%s: got %q, want %q", files, got, want)
		}
	}
}

func TestParseInputs_OpenedFiles(t *testing.T) {
	for statement, want := range map[string][]string{
		`read("../../testdata/" + name)`:       {"testdata"},
		`glob("../c/*/x.json")`:                {"a/c"},
		`fmt.Sprintf("../v%d/x", 1)`:           {"a/v"},
		`run("--file=../c/x.yaml -v")`:         {"a/c/x.yaml"},
		`const root = "../.."`:                 {anyFile},
		`const root = ".."`:                    {anyFile},
		`root := ".."`:                         {anyFile},
		`read("../../../deeper/caller")`:       {anyFile},
		`filepath.Join("..", "c")`:             {anyFile},
		`os.Getwd()`:                           {anyFile},
		`doctest.Root(t)`:                      {anyFile},
		`exec.Command("go", "build")`:          {anyFile},
		`run([]string{"git", "grep"})`:         {anyFile},
		`checkName("..", "a/.../b", "golang")`: nil,
	} {
		in, err := parseInputs("a/b/x_test.go", []byte("package p; func f() {"+statement+"}"))
		if err != nil || !slices.Equal(in.prefixes, want) {
			t.Errorf("%s: got %q (%v), want %q", statement, in.prefixes, err, want)
		}
	}
}

func TestAffectedBy_Repository(t *testing.T) {
	root := os.DirFS("../../..")
	for name := range declaredInputs() {
		if _, err := fs.Stat(root, name); err != nil {
			t.Errorf("stale entry in declaredInputs: %v", err)
		}
	}
	m := mustRead(t, root)
	for _, c := range []struct{ file, affected, unaffected string }{
		{"cmd/cdcd/main.go", "internal/test/suite/e2e", "binlog"},
		{"digits/new_test.go", "internal/test/lint/layers", "internal/test/suite/e2e"},
		{"offsets/mutations_test.go", "internal/test/suite/clustertest", "internal/test/suite/e2e"},
		{"binlog/mutations_test.go", "internal/test/suite/chaos", "connector"},
		{"internal/prune/mutations_test.go", "internal/test/suite/simulation", "binlog"},
		{"docs/reference/properties.md", "connector/property", "retry"},
		{"testdata/golden/new/events.jsonl", "sink/format", "retry"},
		{"cluster/testdata/format2.tar.gz", "daemon", "sink/kafka"},
		{"clients/java/pom.xml", "internal/test/suite/clienttest", "cluster"},
		{"internal/health/runbook/messages.yaml", "internal/test/suite/clustertest", "digits"},
	} {
		if got := m.affectedBy([]string{c.file}); !slices.Contains(got, c.affected) || slices.Contains(got, c.unaffected) {
			t.Errorf("%s affects %q; want %s and not %s", c.file, got, c.affected, c.unaffected)
		}
	}
}

func TestChooseTargets(t *testing.T) {
	for file, want := range map[string]string{"sink/a.go": "lint-go", "README.md": "lint-go", "api/page.js": "lint", "clients/go/a.go": "lint"} {
		if got := chooseTargets([]string{file, "retry/a.go"}); !slices.Contains(got, want) {
			t.Errorf("%s: got %q, want %s", file, got, want)
		}
	}
}
