package conditions

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	hiddenStatement    = "the condition does not test the result of the statement before it; put that on its own line"
	missingParentheses = "put parentheses around && inside ||"
)

func TestConditions(t *testing.T) {
	const root = "../../../.."
	files := 0
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != root && (entry.Name() == "node_modules" || strings.HasPrefix(entry.Name(), ".")):
			return filepath.SkipDir
		case filepath.Ext(path) == ".go":
			files++
			for _, finding := range check(t, path, nil) {
				t.Error(strings.TrimPrefix(finding, root+"/"))
			}
		}
		return nil
	})
	if err != nil || files == 0 {
		t.Fatalf("checked %d files: %v", files, err)
	}
}

func TestCheck_ReportsViolations(t *testing.T) {
	got := check(t, "p.go", `package p
func f() {
	if err := g(); err != nil {}
	if s.err = g(); s.err != nil {}
	if n[k]++; n[k] > 1 {}
	switch v := g(); { case v > 0: }
	_ = a || (b && c)
	if g(); ok {}
	if s.a = nil; s.b == nil {}
	if v := g(); s.v {}
	switch g(); { case ok: }
	_ = a || b && c
}`)
	want := []string{
		"p.go:8: " + hiddenStatement, "p.go:9: " + hiddenStatement, "p.go:10: " + hiddenStatement,
		"p.go:11: " + hiddenStatement, "p.go:12: " + missingParentheses,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// check returns the violations in a file. If source is nil, it reads the file.
func check(t *testing.T, path string, source any) (findings []string) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		report := func(text string) {
			findings = append(findings, fmt.Sprintf("%s:%d: %s", path, positions.Position(node.Pos()).Line, text))
		}
		if hidesStatement(node) {
			report(hiddenStatement)
		}
		if isOperation(node, token.LOR) {
			if or := node.(*ast.BinaryExpr); isOperation(or.X, token.LAND) || isOperation(or.Y, token.LAND) {
				report(missingParentheses)
			}
		}
	}
	return findings
}

func isOperation(node ast.Node, operator token.Token) bool {
	operation, ok := node.(*ast.BinaryExpr)
	return ok && operation.Op == operator
}

// hidesStatement reports whether node is an if or a switch that does not test the result of its
// initial statement.
func hidesStatement(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.IfStmt:
		return node.Init != nil && !testsResult(node.Init, node.Cond)
	case *ast.SwitchStmt:
		var tests []ast.Expr
		if node.Tag != nil {
			tests = append(tests, node.Tag)
		}
		for _, clause := range node.Body.List {
			tests = append(tests, clause.(*ast.CaseClause).List...)
		}
		return node.Init != nil && !testsResult(node.Init, tests...)
	}
	return false
}

// testsResult reports whether one of the tests contains something that the statement assigns to.
func testsResult(statement ast.Stmt, tests ...ast.Expr) bool {
	var results []ast.Expr
	switch statement := statement.(type) {
	case *ast.AssignStmt:
		results = statement.Lhs
	case *ast.IncDecStmt:
		results = []ast.Expr{statement.X}
	}
	return slices.ContainsFunc(results, func(result ast.Expr) bool {
		return slices.ContainsFunc(tests, func(test ast.Expr) bool { return contains(test, types.ExprString(result)) })
	})
}

// contains reports whether node has an operand with the given text. A field's name is no operand.
func contains(node ast.Node, text string) (found bool) {
	ast.Inspect(node, func(node ast.Node) bool {
		if operand, ok := node.(ast.Expr); ok && types.ExprString(operand) == text {
			found = true
		}
		if selector, ok := node.(*ast.SelectorExpr); ok {
			found = found || contains(selector.X, text)
			return false
		}
		return !found
	})
	return found
}
