package runbook

import (
	"go/ast"
	"go/types"
	"regexp"
	"strings"
	"testing"
)

// The limits apply to each string in the source code, without the errors that it wraps.
const (
	maxWords   = 40 // the two commands of a recovery take 12
	maxClauses = 3  // separated by periods or semicolons
)

var (
	reportingCall  = regexp.MustCompile(`^(New|Errorf?|Locatef|Advise|Warn|withFix|(fail|fatal|warn|refuse|reject)(f|At)?|add(Error|Fatal|Problem|Warning))$`)
	reportingField = regexp.MustCompile(`^(?i:text|message|fix)$`)
	clauseEnd      = regexp.MustCompile(`; |[^.]\. [A-Z]`)
)

// TestMessageLength keeps errors, warnings and findings short. Causes and rare cases belong in
// the catalogue's remedy.
func TestMessageLength(t *testing.T) {
	texts := readReportedTexts(t)
	for _, m := range readMessages(t) {
		if m.kind != other {
			texts[m.where] = m.text
		}
	}
	for where, text := range texts {
		if n := words(text); n > maxWords {
			t.Errorf("%s: got %d words, want at most %d: %q", where, n, maxWords, text)
		}
		if len(clauseEnd.Split(text, -1)) > maxClauses || strings.Count(text, "; ") > 1 {
			t.Errorf("%s: too many clauses; state only what failed and the next step: %q", where, text)
		}
	}
}

// readReportedTexts returns the texts of unnamed errors, findings and fixes, by source position.
func readReportedTexts(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for _, s := range readSources(t) {
		for n := range ast.Preorder(s.syntax) {
			for _, e := range reportedOperands(n) {
				if text, ok := textOf(e); ok {
					texts[s.files.Position(e.Pos()).String()] = text
				}
			}
		}
	}
	return texts
}

// reportedOperands returns the operands of n that may be the text of a message.
func reportedOperands(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.CallExpr:
		if reportingCall.MatchString(called(n)) {
			return n.Args
		}
	case *ast.KeyValueExpr:
		if reportingField.MatchString(types.ExprString(n.Key)) {
			return []ast.Expr{n.Value}
		}
	}
	return nil
}
