package bundle

import (
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// listing is the output of go list for one package.
type listing struct {
	ImportPath, Name, Dir string
	Module                struct{ Dir string }

	GoFiles, TestGoFiles, XTestGoFiles, CgoFiles, SFiles []string
	EmbedPatterns, TestEmbedPatterns, XTestEmbedPatterns []string
	Deps, TestImports, XTestImports                      []string
}

// member is a package in a bundle.
type member struct {
	listing
	internal, external testFiles // of package p and of package p_test
}

// testFiles holds the test files of one package clause.
type testFiles struct {
	sources   map[string]string // by file name
	functions []string          // those that go test or the runtime calls
	shared    bool              // the external tests need these files, because of a TestMain or an exported name
}

// loadMembers returns those of the packages that can share a binary.
func loadMembers(ctx context.Context, dir string, importPaths []string) (members []member, err error) {
	const fields = "ImportPath,Name,Dir,Module,GoFiles,TestGoFiles,XTestGoFiles,CgoFiles,SFiles," +
		"EmbedPatterns,TestEmbedPatterns,XTestEmbedPatterns,Deps,TestImports,XTestImports"
	out, err := runGo(ctx, dir, append([]string{"list", "-json=" + fields, "cdcd/..."}, importPaths...)...)
	if err != nil {
		return nil, err
	}
	all := map[string]listing{}
	for list := json.NewDecoder(strings.NewReader(out)); list.More(); {
		var l listing
		if err := list.Decode(&l); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		all[l.ImportPath] = l
	}
	for _, importPath := range importPaths {
		m := member{listing: all[importPath]}
		if m.internal, err = readTestFiles(m.Dir, m.TestGoFiles); err != nil {
			return nil, err
		}
		if m.external, err = readTestFiles(m.Dir, m.XTestGoFiles); err != nil {
			return nil, err
		}
		m.internal.shared = m.internal.shared || (len(m.TestGoFiles) > 0 && slices.Contains(m.external.functions, "TestMain"))
		if m.canShareBinary(all) {
			members = append(members, m)
		}
	}
	return members, nil
}

// calledFunction matches the names of the functions that run without a call in the source.
var calledFunction = regexp.MustCompile(`^(Test|Fuzz|Example)(\P{Ll}|$)|^init$`)

func readTestFiles(dir string, names []string) (testFiles, error) {
	files := testFiles{sources: map[string]string{}}
	for _, name := range names {
		path := filepath.Join(dir, name)
		source, err := os.ReadFile(path)
		if err != nil {
			return files, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
		if err != nil {
			return files, err
		}
		files.sources[name] = string(source)
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && f.Recv == nil && calledFunction.MatchString(f.Name.Name) {
				files.functions = append(files.functions, f.Name.Name)
			}
			files.shared = files.shared || isShared(decl)
		}
	}
	return files, nil
}

// isShared reports whether a declaration in a package's own tests can affect its external tests.
func isShared(decl ast.Decl) bool {
	f, ok := decl.(*ast.FuncDecl)
	switch {
	case !ok:
		return ast.FilterDecl(decl, ast.IsExported)
	case f.Recv != nil: // the receiver may be a type of the package
		return f.Name.IsExported()
	}
	isTest := calledFunction.MatchString(f.Name.Name) || strings.HasPrefix(f.Name.Name, "Benchmark")
	return f.Name.Name == "TestMain" || (f.Name.IsExported() && !isTest)
}

// testNames returns the sorted names of the member's test functions.
func (m member) testNames() []string {
	return slices.Sorted(slices.Values(slices.Concat(m.internal.functions, m.external.functions)))
}

// canShareBinary reports whether the tests behave the same in a bundle as with go test.
func (m member) canShareBinary(all map[string]listing) bool {
	names := m.testNames()
	importsMember := func(importPath string) bool { return slices.Contains(all[importPath].Deps, m.ImportPath) }
	switch {
	case m.Name == "main", len(slices.Concat(m.CgoFiles, m.SFiles, m.EmbedPatterns, m.TestEmbedPatterns, m.XTestEmbedPatterns)) > 0:
		return false // a copy of the Go files could not be imported
	case m.internal.shared && slices.ContainsFunc(m.XTestImports, importsMember):
		return false // the tests would mix the copy with the original
	case slices.Contains(names, "init"), slices.Contains(slices.Concat(m.TestImports, m.XTestImports), "flag"):
		return false // the initialization would affect other members
	case slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "Example") }):
		return false // the expected output is a comment
	}
	return len(slices.Compact(names)) == len(names) // tests are forwarded by name
}
