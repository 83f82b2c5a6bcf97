package runbook

import (
	"go/ast"
	"go/types"
	"regexp"
	"strings"
	"testing"
)

const connectorCommand = `cdcd (verify|status|snapshot|dead-letters|migrate|(connectors|offsets|schema|marks|archive|store|cluster) [a-z]+) `

var (
	concatenatedCommand = regexp.MustCompile(connectorCommand + `"$`)
	formattedCommand    = regexp.MustCompile(connectorCommand + `%[sqv]`)
)

// A connector's name may contain spaces and shell syntax.
func TestCommands_QuoteNames(t *testing.T) {
	checked := 0
	for _, s := range readSources(t) {
		for _, declaration := range s.syntax.Decls {
			variables := map[string]string{}
			for n := range ast.Preorder(declaration) {
				if a, ok := n.(*ast.AssignStmt); ok {
					variables[types.ExprString(a.Lhs[0])] = types.ExprString(a.Rhs[0])
				}
				if call, ok := n.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "message.Command" {
					checked++
				}
				for _, name := range findCommandArguments(n) {
					checked++
					if text := types.ExprString(name); !strings.Contains(text+variables[text], ".Shell") {
						t.Errorf("%s: pass %s to message.Command", s.files.Position(name.Pos()), text)
					}
				}
			}
		}
	}
	if checked < 20 {
		t.Errorf("found only %d commands", checked)
	}
}

// findCommandArguments returns the expressions that n inserts directly after a command.
func findCommandArguments(n ast.Node) (found []ast.Expr) {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if _, constant := n.Y.(*ast.BasicLit); !constant && concatenatedCommand.MatchString(types.ExprString(n.X)) {
			return []ast.Expr{n.Y}
		}
	case *ast.CallExpr:
		for i, argument := range n.Args {
			if format := types.ExprString(argument); strings.HasPrefix(format, `"`) {
				for _, m := range formattedCommand.FindAllStringIndex(format, -1) {
					found = append(found, n.Args[min(i+strings.Count(format[:m[1]], "%"), len(n.Args)-1)])
				}
			}
		}
	}
	return found
}
