package bundle

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// mainPackage is the import path of the generated package that has all tests.
const mainPackage = "cdcd/internal/test/bundled"

// mainSource is the start of that package. Its arguments are the imports, the entries of the map,
// and [packageEnv].
const mainSource = `package bundled

import (
	"os"
	"testing"
%s)

var tests = map[string][]map[string]any{
%s}[os.Getenv(%q)]

func forward[T any](name string, arg T) (found bool) {
	for _, functions := range tests {
		if f, ok := functions[name]; ok {
			f.(func(T))(arg)
			return true
		}
	}
	return false
}

func mustForward[T testing.TB](t T) {
	if !forward(t.Name(), t) {
		t.Fatal("the selected package has no such test")
	}
}

func TestMain(m *testing.M) {
	if !forward("TestMain", m) {
		m.Run()
	}
}
`

// overlay holds the files that exist only for the go command. A key is an import path followed by a
// file name.
type overlay struct {
	generated map[string]string // the source text
	linked    map[string]string // the path of a real file
}

func newOverlay(members []member) overlay {
	o := overlay{generated: map[string]string{}, linked: map[string]string{}}
	var imports, entries, source strings.Builder
	var names []string
	for i, m := range members {
		fmt.Fprintf(&entries, "%q: {", m.ImportPath)
		for j, importPath := range o.addMember(m) {
			fmt.Fprintf(&imports, "p%d_%d %q\n", i, j, o.addBridges(importPath))
			fmt.Fprintf(&entries, "p%d_%d.BundledTests,", i, j)
		}
		entries.WriteString("},\n")
		names = append(names, m.testNames()...)
	}
	fmt.Fprintf(&source, mainSource, &imports, &entries, packageEnv)
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if name != "TestMain" { // a Test takes a testing.T, and a Fuzz a testing.F
			fmt.Fprintf(&source, "func %s(t *testing.%c) { mustForward(t) }\n", name, name[0])
		}
	}
	o.generated[mainPackage+"/main_test.go"] = source.String()
	return o
}

// addMember adds the packages with the member's tests, and returns their import paths. They are
// below the member, so that they may import its internal packages.
func (o overlay) addMember(m member) (importPaths []string) {
	tested := m.ImportPath // by the external tests
	if len(m.TestGoFiles) > 0 {
		copied := m.ImportPath + "/bundled"
		for _, name := range m.GoFiles {
			o.linked[path.Join(copied, name)] = filepath.Join(m.Dir, name)
		}
		o.addTests(copied, m.Name, m.internal, strings.Clone)
		importPaths = append(importPaths, copied)
		if m.internal.shared {
			tested = copied
		}
	}
	if len(m.XTestGoFiles) > 0 {
		external := m.ImportPath + "/bundled_test"
		o.addTests(external, m.Name+"_test", m.external, func(source string) string {
			return strings.Replace(source, strconv.Quote(m.ImportPath), strconv.Quote(tested), 1)
		})
		importPaths = append(importPaths, external)
	}
	return importPaths
}

// addTests adds test files as ordinary files, and exports their functions in a map.
func (o overlay) addTests(importPath, packageName string, files testFiles, edit func(source string) string) {
	for name, source := range files.sources {
		o.generated[path.Join(importPath, name+".go")] = fmt.Sprintf("//line /%s/%s:1:1\n%s", path.Dir(importPath), name, edit(source))
	}
	var entries strings.Builder
	for _, name := range files.functions {
		fmt.Fprintf(&entries, "%q: %s,\n", name, name)
	}
	o.generated[importPath+"/bundled_tests.go"] = fmt.Sprintf("package %s\nvar BundledTests = map[string]any{\n%s}\n", packageName, &entries)
}

// addBridges exports the tests of a package from each internal directory that hides it from
// [mainPackage], and returns the path to import.
func (o overlay) addBridges(importPath string) string {
	i := strings.LastIndex(importPath, "/internal/")
	if i < 0 || importPath[:i] == "cdcd" {
		return importPath
	}
	bridge := importPath[:i] + "/bundled_" + importPath[i+1:]
	o.generated[bridge+"/bridge.go"] = fmt.Sprintf("package bridge\nimport p %q\nvar BundledTests = p.BundledTests\n", importPath)
	return o.addBridges(bridge)
}

// write saves the overlay for the module at root in dir, and returns the file for the -overlay flag.
func (o overlay) write(root, dir string) (string, error) {
	replace := map[string]string{}
	add := func(name, file string) { replace[filepath.Join(root, strings.TrimPrefix(name, "cdcd/"))] = file }
	for name, file := range o.linked {
		add(name, file)
	}
	for name, source := range o.generated {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return "", err
		}
		if err := os.WriteFile(file, []byte(source), 0o644); err != nil {
			return "", err
		}
		add(name, file)
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, text, 0o644)
}
