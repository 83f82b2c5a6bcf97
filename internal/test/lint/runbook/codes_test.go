package runbook

import (
	"go/ast"
	"go/constant"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/health/runbook"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
)

const problemPackage = "cdcd/internal/problem."

func TestCodes_AgreeWithCatalogue(t *testing.T) {
	form, used := regexp.MustCompile(`^[a-z-]+\.[a-z-]+$`), map[problem.Code]bool{}
	for _, row := range runbook.Load().Rows() {
		if _, repeated := used[row.Code]; row.Code != "" && (repeated || !form.MatchString(string(row.Code))) {
			t.Errorf("the code %s is repeated, or does not have the form area.name", row.Code)
		}
		used[row.Code] = row.Code == ""
	}
	for _, s := range readTypedSources(t) {
		for n := range ast.Preorder(s.syntax) {
			literal, ok := n.(*ast.BasicLit)
			if typed := s.info.Types[literal]; ok && typed.Type != nil && typed.Type.String() == problemPackage+"Code" {
				code := problem.Code(constant.StringVal(typed.Value))
				if _, listed := used[code]; !listed {
					t.Errorf("%s: the code %s is not in internal/health/runbook/messages.yaml", s.locate(n), code)
				}
				used[code] = true
			}
		}
	}
	for code, isUsed := range used {
		if !isUsed {
			t.Errorf("no error has the code %s of internal/health/runbook/messages.yaml", code)
		}
	}
}

// commandsOnly matches the files whose errors are printed without a remedy.
var commandsOnly = regexp.MustCompile(`^(cmd|internal/(migrate|setup|large/storegc))/`)

// An error without a code would lose its remedy if it were reworded.
func TestCodes_SelectEveryRemedy(t *testing.T) {
	book, checked := runbook.Load(), 0
	for _, s := range readTypedSources(t) {
		for n := range ast.Preorder(s.syntax) {
			call, ok := n.(*ast.CallExpr)
			if !ok || !slices.Contains([]string{"errors.New", "fmt.Errorf"}, s.callee(call)) || commandsOnly.MatchString(s.name) {
				continue
			}
			checked++
			text, _ := textOf(call.Args[0])
			if remedy, found := book.Find("", text); found && !isUnseen(message{text: text}) {
				t.Errorf("%s: use package problem to declare the code of the remedy %.50q", s.locate(n), remedy.Text)
			}
		}
	}
	if checked < 1000 {
		t.Errorf("found only %d errors", checked)
	}
}

// Without a mark, the topics would appear to be clean until an operator follows the advice.
func TestAdvice_RepairHasMark(t *testing.T) {
	checked := 0
	for _, s := range readTypedSources(t) {
		ast.PreorderStack(s.syntax, nil, func(n ast.Node, parents []ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			if format := findFormat(call); format != nil && !commandsOnly.MatchString(s.name) {
				if text, _ := textOf(format); untypedCommand.MatchString(text) {
					t.Errorf("%s: move the command to problem.Advise", s.locate(n))
				}
			}
			if i := slices.IndexFunc(call.Args, s.isCallOf("Repair")); i >= 0 {
				checked++
				if !slices.ContainsFunc(call.Args[:i], s.isCallOf("ResetOffsets", "ResetToPosition", "SetSchema")) && !s.declaresMark(parents) {
					t.Errorf("%s: the advice to repair needs a Loss that sets a mark, or a preceding command that does", s.locate(n))
				}
			}
			return true
		})
	}
	if checked < 10 {
		t.Errorf("found only %d repairs", checked)
	}
}

var untypedCommand = regexp.MustCompile(`cdcd verify [^;]*--repair|cdcd [a-z ]+ NAME`)

func (s typedSource) isCallOf(names ...string) func(ast.Expr) bool {
	return func(e ast.Expr) bool {
		call, ok := e.(*ast.CallExpr)
		return ok && slices.Contains(names, strings.TrimPrefix(s.callee(call), problemPackage))
	}
}

// declaresMark reports whether the nodes end in a field of a problem.Kind whose Loss sets a mark.
func (s typedSource) declaresMark(parents []ast.Node) bool {
	kind, ok := parents[len(parents)-2].(*ast.CompositeLit)
	return ok && slices.ContainsFunc(kind.Elts, func(e ast.Expr) bool {
		typed := s.info.Types[e.(*ast.KeyValueExpr).Value]
		if typed.Value == nil || typed.Type.String() != problemPackage+"Loss" {
			return false
		}
		value, _ := constant.Uint64Val(typed.Value)
		return loss.MarkOf(problem.Loss(value)) != ""
	})
}
