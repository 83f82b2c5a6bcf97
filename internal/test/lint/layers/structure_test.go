package layers

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// TestNoDirectoryCycles checks top-level directories. The compiler checks only packages.
func TestNoDirectoryCycles(t *testing.T) {
	if cycle := findCycle(readProductImports(t)); cycle != nil {
		t.Errorf("top-level directories import each other:\n%s", strings.Join(cycle, "\n"))
	}
}

func TestFindCycle(t *testing.T) {
	imports := map[string][]string{
		"a/a.go":          {"fmt", "cdcd/a/sub", "cdcd/b", "cdcd/internal/x"},
		"b/b.go":          {"cdcd/internal/x"},
		"internal/y/y.go": {"cdcd/a/sub"},
	}
	if cycle := findCycle(imports); cycle != nil {
		t.Errorf("unexpected cycle %q", cycle)
	}
	imports["b/sub/sub.go"] = []string{"cdcd/internal/y"}
	want := []string{"a/a.go imports b", "b/sub/sub.go imports internal/y", "internal/y/y.go imports a/sub"}
	if got := findCycle(imports); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// readProductImports is readImports without the packages that serve tests and tools.
func readProductImports(t *testing.T) map[string][]string {
	t.Helper()
	support := []string{"internal/test", "internal/tools"}
	imports := readImports(t)
	maps.DeleteFunc(imports, func(file string, _ []string) bool { return slices.Contains(support, topDirectory(file)) })
	return imports
}

// topDirectory returns the first element of a path, or the first two under internal.
func topDirectory(name string) string {
	for path.Dir(name) != "." && path.Dir(name) != "internal" {
		name = path.Dir(name)
	}
	return name
}

// findCycle returns the imports that form one cycle of top-level directories, or nil.
func findCycle(imports map[string][]string) []string {
	files, visited := slices.Sorted(maps.Keys(imports)), map[string]bool{}
	var visit func(dir string, parents, steps []string) []string
	visit = func(dir string, parents, steps []string) []string {
		if i := slices.Index(parents, dir); i >= 0 {
			return steps[i:]
		}
		if visited[dir] {
			return nil
		}
		visited[dir] = true
		for _, file := range files {
			for _, imp := range imports[file] {
				pkg, ours := strings.CutPrefix(imp, "cdcd/")
				if !ours || topDirectory(file) != dir || topDirectory(pkg) == dir {
					continue
				}
				if cycle := visit(topDirectory(pkg), append(parents, dir), append(steps, file+" imports "+pkg)); cycle != nil {
					return cycle
				}
			}
		}
		return nil
	}
	for _, file := range files {
		if cycle := visit(topDirectory(file), nil, nil); cycle != nil {
			return cycle
		}
	}
	return nil
}
