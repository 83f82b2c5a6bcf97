package layers

import (
	_ "embed"
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

//go:embed layers.txt
var rulesFile string

func TestImports(t *testing.T) {
	for _, violation := range parseRules(t, rulesFile).check(readImports(t)) {
		t.Errorf("%s; see layers.txt", violation)
	}
}

func TestRules_ReportViolations(t *testing.T) {
	got := parseRules(t, rulesFile).check(map[string][]string{
		"cluster":     {"fmt", "retry", "connector"},
		"connector":   {"github.com/hashicorp/raft"},
		"sink/format": {"sink/shape"},
		"sink/shape":  {"sink/target"},
		"unlisted":    nil,

		"internal/test/suite/audit/oracle": {"fmt", "internal/test/env/sqlgen"},
		"internal/test/env/sqlgen":         {"schema"},
	})
	want := []string{
		"cluster (layer cluster) imports connector (layer connector)",
		"connector imports github.com/hashicorp/raft, which is reserved for [cluster/...]",
		"internal/test/suite/audit/oracle must be independent of schema",
		"sink/format depends on sink/target",
		"unlisted is in no layer",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// rules holds the lines "KIND SUBJECT: VALUES" by kind and subject.
type rules map[string]map[string][]string

func parseRules(t *testing.T, text string) rules {
	t.Helper()
	r := rules{"layer": {}, "above": {}, "allow": {}, "only": {}, "never": {}, "independent": {}}
	for line := range strings.Lines(strings.ReplaceAll(text, "\n\t", " ")) {
		f := strings.Fields(line)
		if len(f) == 0 || f[0] == "#" {
			continue
		}
		if len(f) < 3 || r[f[0]] == nil || !strings.HasSuffix(f[1], ":") {
			t.Fatalf("invalid rule %q", line)
		}
		r[f[0]][strings.TrimSuffix(f[1], ":")] = f[2:]
	}
	return r
}

// check returns the violations in the imports of each package.
func (r rules) check(imports map[string][]string) (violations []string) {
	report := func(format string, args ...any) { violations = append(violations, fmt.Sprintf(format, args...)) }
	for pkg, direct := range imports {
		layer := r.layerOf(pkg)
		if layer == "" {
			report("%s is in no layer", pkg)
		}
		visible := reachable(r["above"], layer)
		for _, imp := range direct {
			if l := r.layerOf(imp); l != "" && !slices.Contains(visible, l) && !matches(imp, r["allow"][pkg]...) {
				report("%s (layer %s) imports %s (layer %s)", pkg, layer, imp, l)
			}
			for reserved, owners := range r["only"] {
				if layer != "test" && matches(imp, reserved) && !matches(pkg, owners...) {
					report("%s imports %s, which is reserved for %v", pkg, imp, owners)
				}
			}
		}
		for _, dependency := range reachable(imports, pkg) {
			for subject, forbidden := range r["never"] {
				if matches(pkg, subject) && matches(dependency, forbidden...) {
					report("%s depends on %s", pkg, dependency)
				}
			}
			for subject, layers := range r["independent"] {
				if matches(pkg, subject) && !slices.Contains(append([]string{""}, layers...), r.layerOf(dependency)) {
					report("%s must be independent of %s", pkg, dependency)
				}
			}
		}
	}
	slices.Sort(violations)
	return slices.Compact(violations)
}

// layerOf returns the layer with the longest pattern that matches pkg, or "".
func (r rules) layerOf(pkg string) (layer string) {
	longest := 0
	for name, patterns := range r["layer"] {
		for _, pattern := range patterns {
			if n := len(strings.TrimSuffix(pattern, "/...")); n > longest && matches(pkg, pattern) {
				layer, longest = name, n
			}
		}
	}
	return layer
}

func matches(pkg string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		root, recursive := strings.CutSuffix(pattern, "/...")
		return pkg == root || (recursive && strings.HasPrefix(pkg, root+"/"))
	})
}

// reachable returns start and every node that the edges lead to from it.
func reachable(edges map[string][]string, start string) []string {
	nodes := []string{start}
	for i := 0; i < len(nodes); i++ {
		for _, next := range edges[nodes[i]] {
			if !slices.Contains(nodes, next) {
				nodes = append(nodes, next)
			}
		}
	}
	return nodes
}

// readImports returns the imports of each package, regardless of build tags and without test
// files. The paths of the module are relative to its root.
func readImports(t *testing.T) map[string][]string {
	t.Helper()
	root := os.DirFS("../../../..")
	imports := map[string][]string{}
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "testdata" || (name != "." && strings.HasPrefix(d.Name(), "."))):
			return fs.SkipDir
		case d.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		src, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, src, parser.ImportsOnly)
		if err != nil {
			return err
		}
		pkg := path.Dir(name)
		imports[pkg] = slices.Grow(imports[pkg], len(f.Imports))
		for _, s := range f.Imports {
			imp, err := strconv.Unquote(s.Path.Value)
			if err != nil {
				return err
			}
			imports[pkg] = append(imports[pkg], strings.TrimPrefix(imp, "cdcd/"))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return imports
}
