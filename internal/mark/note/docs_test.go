package note_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"

	"cdcd/internal/mark/note"
	"cdcd/internal/test/env/doctest"
)

// readDescriptions returns the comments of the kinds in kinds.go, by prefix.
func readDescriptions(t *testing.T) map[string]string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "kinds.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	descriptions := map[string]string{}
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || !spec.Names[0].IsExported() {
			continue
		}
		text := strings.Join(strings.Fields(spec.Doc.Text())[1:], " ") // omits the variable's name
		for part := range ast.Preorder(spec) {
			if literal, ok := part.(*ast.BasicLit); ok { // the first one is the prefix
				descriptions[strings.Trim(literal.Value, `"`)] = strings.ToUpper(text[:1]) + text[1:]
				break
			}
		}
	}
	return descriptions
}

func TestDocs(t *testing.T) {
	descriptions := readDescriptions(t)
	var table strings.Builder
	table.WriteString("| note | role | ends | mark if lost | description |\n|---|---|---|---|---|\n")
	for _, r := range note.Rules() {
		name, loss := strings.TrimSuffix(r.Prefix+"/"+r.Subject(), "/"), ""
		if r.IfLost != note.Harmless {
			loss = "`" + string(r.IfLost) + "`"
		}
		if descriptions[r.Prefix] == "" {
			t.Errorf("%s is listed twice, or has no comment", name)
		}
		fmt.Fprintf(&table, "| `%s` | %s | %s | %s | %s |\n", name, r.Role, r.Ends, loss, descriptions[r.Prefix])
		delete(descriptions, r.Prefix)
	}
	for prefix := range descriptions {
		t.Errorf("the list of rules lacks %s", prefix)
	}
	doctest.CheckTable(t, "internals/marks.md", table.String())
}
