package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// combinationPackage is the only suite that also runs with the race detector.
const combinationPackage = "cdcd/internal/test/suite/combination"

// testPackage is a package that has tests.
type testPackage struct {
	ImportPath, Dir                    string
	GoFiles, TestGoFiles, XTestGoFiles []string

	// concurrent is true if the package or its tests start goroutines, and it is not a suite.
	concurrent bool
}

// listPackages returns the packages with tests that match the patterns, in the same order.
func listPackages(ctx context.Context, patterns []string) ([]testPackage, error) {
	args := []string{"list", "-find", "-json=ImportPath,Dir,GoFiles,TestGoFiles,XTestGoFiles"}
	cmd := exec.CommandContext(ctx, "go", append(args, patterns...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var packages []testPackage
	for list := json.NewDecoder(bytes.NewReader(out)); list.More(); {
		var p testPackage
		if err := list.Decode(&p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		tests := slices.Concat(p.TestGoFiles, p.XTestGoFiles)
		if len(tests) == 0 {
			continue
		}
		p.concurrent = !p.isSuite() && slices.ContainsFunc(slices.Concat(p.GoFiles, tests), func(name string) bool {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			return err != nil || startsGoroutines(file) // go test reports a syntax error
		})
		packages = append(packages, p)
	}
	return packages, nil
}

// isSuite reports whether the package tests cdcd as a separate process, which the race detector
// cannot see.
func (p testPackage) isSuite() bool {
	return (strings.HasPrefix(p.ImportPath, "cdcd/internal/test/suite/") && p.ImportPath != combinationPackage) ||
		slices.Contains([]string{"cdcd/internal/tools/example", "cdcd/internal/tools/tutorial", "cdcd/internal/test/lint/docs"}, p.ImportPath)
}

// isSupplementary reports whether make test runs the package only if PKGS selects it. Such a
// package has no unit tests of the product.
func (p testPackage) isSupplementary() bool {
	if p.ImportPath == "cdcd/internal/test/lint/layers" || mainJob()[p.ImportPath] != nil {
		return false
	}
	return strings.HasPrefix(p.ImportPath, "cdcd/internal/test/") || strings.HasPrefix(p.ImportPath, "cdcd/internal/tools/")
}

// startsGoroutines reports whether a file has a go statement or calls a function that is known to
// start a goroutine, such as WaitGroup.Go. The use of a test server counts too, because its clients
// start goroutines.
func startsGoroutines(file *ast.File) bool {
	functions, servers := []string{"Go", "TryGo", "AfterFunc"}, []string{"httptest", "kafkatest", "mysqltest"}
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.GoStmt:
			return true
		case *ast.SelectorExpr:
			pkg, _ := node.X.(*ast.Ident)
			if slices.Contains(functions, node.Sel.Name) || (pkg != nil && slices.Contains(servers, pkg.Name)) {
				return true
			}
		}
	}
	return false
}
