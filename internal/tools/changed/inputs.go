package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"slices"
	"strconv"
	"strings"
)

// inputs holds the dependencies of some Go files. Paths are relative to the repository's root.
type inputs struct {
	packages []string // directories of the imported or built packages
	prefixes []string // prefixes of the embedded or opened files
	mutants  bool     // the files build a mutant, which compiles the mutations of other packages
}

// anyFile is the prefix of every file.
const anyFile = ""

func (in inputs) plus(other inputs) inputs {
	return inputs{slices.Concat(in.packages, other.packages), slices.Concat(in.prefixes, other.prefixes), in.mutants || other.mutants}
}

// declaredInputs returns the actual inputs of some files that seem to depend on [anyFile]. A
// missing entry only makes more tests run.
func declaredInputs() map[string]inputs {
	return map[string]inputs{
		"internal/test/env/daemontest/build.go":          {packages: []string{"cmd/cdcd"}},
		"internal/test/env/doctest/doctest.go":           {prefixes: []string{"docs/"}},
		"internal/test/env/fetch/gomodule.go":            {}, // builds other modules
		"internal/test/oracle/golden/golden.go":          {prefixes: []string{"testdata/"}},
		"internal/test/suite/released/released.go":       {}, // builds earlier commits
		"internal/test/suite/released/kept_test.go":      {prefixes: []string{"testdata/released/"}},
		"internal/test/suite/simulation/mutants_test.go": {}, // builds its own package
	}
}

// parseInputs returns the inputs of one Go file.
func parseInputs(name string, source []byte) (inputs, error) {
	file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return inputs{}, err
	}
	in, declared := declaredInputs()[name]
	for _, spec := range file.Imports {
		if dir, ok := strings.CutPrefix(stringValue(spec.Path), "cdcd/"); ok {
			in.packages = append(in.packages, dir)
		}
	}
	in.mutants = strings.HasPrefix(name, "internal/test/suite/") && slices.Contains(in.packages, "internal/test/oracle/mutant")
	patterns := findEmbedPatterns(file)
	if isTestFile(name) || hasAnyPrefix(name, "internal/test/", "internal/tools/") { // the product opens no file of the repository
		patterns = append(patterns, findOutsidePaths(file)...)
	}
	for _, pattern := range patterns {
		if prefix := resolvePrefix(path.Dir(name), pattern); prefix != anyFile || !declared {
			in.prefixes = append(in.prefixes, prefix)
		}
	}
	return in, nil
}

func findEmbedPatterns(file *ast.File) (patterns []string) {
	for _, group := range file.Comments {
		for _, comment := range group.List {
			if list, ok := strings.CutPrefix(comment.Text, "//go:embed "); ok {
				patterns = append(patterns, strings.Fields(strings.NewReplacer(`"`, "", "`", "", "all:", "").Replace(list))...)
			}
		}
	}
	return patterns
}

// unknownPath stands for a path that only running the code would reveal.
const unknownPath = "/"

// findOutsidePaths returns the paths outside its directory that a file may open.
func findOutsidePaths(file *ast.File) (paths []string) {
	for node := range ast.Preorder(file) {
		text := stringValue(node)
		if start := strings.Index(text, "../"); start == 0 || (start > 0 && text[start-1] != '.') {
			paths = append(paths, text[start:])
		}
		if opensUnknownPaths(node) {
			paths = append(paths, unknownPath)
		}
	}
	return paths
}

// opensUnknownPaths reports whether a node searches for the repository's root, assembles a path
// from "..", or names a program that reads the repository.
func opensUnknownPaths(node ast.Node) bool {
	isProgram := func(e ast.Expr) bool { return slices.Contains([]string{"go", "git", "make"}, stringValue(e)) }
	isParent := func(e ast.Expr) bool { return stringValue(e) == ".." }
	switch node := node.(type) {
	case *ast.SelectorExpr:
		return slices.Contains([]string{"os.Getwd", "runtime.Caller", "doctest.Root"}, qualifiedName(node))
	case *ast.CallExpr:
		takesPath := hasAnyPrefix(qualifiedName(node.Fun), "os.", "path.", "filepath.", "t.Chdir")
		return slices.ContainsFunc(node.Args, isProgram) || (takesPath && slices.ContainsFunc(node.Args, isParent))
	case *ast.CompositeLit:
		return len(node.Elts) > 0 && isProgram(node.Elts[0])
	case *ast.ValueSpec:
		return slices.ContainsFunc(node.Values, isParent)
	case *ast.AssignStmt:
		return slices.ContainsFunc(node.Rhs, isParent)
	}
	return false
}

// resolvePrefix returns a prefix of all files that a path, glob or format string in dir can name.
func resolvePrefix(dir, pattern string) string {
	if end := strings.IndexAny(pattern, "*?[%$\"' \n"); end >= 0 {
		pattern = pattern[:end]
	}
	prefix := path.Join(dir, pattern)
	if pattern == unknownPath || prefix == "." || strings.HasPrefix(prefix, "..") {
		return anyFile
	}
	return prefix
}

// stringValue returns the value of a string literal, or "" for any other node.
func stringValue(node ast.Node) (value string) {
	if literal, ok := node.(*ast.BasicLit); ok {
		value, _ = strconv.Unquote(literal.Value)
	}
	return value
}

// qualifiedName returns the text of an expression such as os.Open, or "" for any other form.
func qualifiedName(e ast.Expr) string {
	if selector, ok := e.(*ast.SelectorExpr); ok {
		if x, ok := selector.X.(*ast.Ident); ok {
			return x.Name + "." + selector.Sel.Name
		}
	}
	return ""
}
