package mutant

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// keepsWords matches the files that are not the daemon's, and the sentences that must never change.
	keepsWords = regexp.MustCompile(`_test\.go$|^(examples|internal/(test|tools|unlinked|problem/frozen))/`)
	// makesError matches the functions whose constant arguments are messages.
	makesError = regexp.MustCompile(`^(errors\.New|fmt\.Errorf|(problem|problem\.Kind\{.*\}|failure\(\)|k)\.(New|Errorf|Locatef)|\w+\.(fail|failf|fatal|addError|addProblem))$`)
	codeForm   = regexp.MustCompile(`^"[a-z-]+\.[a-z-]+"$`)
	wordOrVerb = regexp.MustCompile(`%[-+#0-9.\[\]*]*[a-zA-Z%]| *[\pL']+`)
)

// reword applies [Reworded] to one file.
func (o *overlay) reword(root, path string) error {
	name, err := filepath.Rel(root, path)
	if err != nil || filepath.Ext(path) != ".go" || keepsWords.MatchString(filepath.ToSlash(name)) {
		return err
	}
	file, err := parser.ParseFile(o.fset, path, nil, parser.SkipObjectResolution|parser.ParseComments)
	if err != nil {
		return err
	}
	for n := range ast.Preorder(file) {
		var messages []*ast.BasicLit
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Name.Name == "Error" && n.Recv != nil {
				messages = listSentences(n.Body)
			}
		case *ast.CallExpr:
			if makesError.MatchString(types.ExprString(n.Fun)) {
				for _, argument := range n.Args {
					messages = append(messages, listSentences(argument)...)
				}
			}
		}
		for i, message := range messages {
			var code string
			if i == 0 {
				code = findCode(n)
			}
			message.Value = replaceWords(message.Value, code)
			o.changed[path] = file
		}
	}
	if !slices.Contains(o.applied, Reworded) {
		o.applied = append(o.applied, Reworded)
	}
	return nil
}

// listSentences returns the strings with a space below n. Others are codes, keys or names.
func listSentences(n ast.Node) (found []*ast.BasicLit) {
	for n := range ast.Preorder(n) {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING && strings.Contains(literal.Value, " ") {
			found = append(found, literal)
		}
	}
	return found
}

// findCode returns the first code below n, or "".
func findCode(n ast.Node) string {
	for n := range ast.Preorder(n) {
		if literal, ok := n.(*ast.BasicLit); ok && codeForm.MatchString(literal.Value) {
			return strings.Trim(literal.Value, `"`)
		}
	}
	return ""
}

// replaceWords returns a code, followed by the verbs and the punctuation of a quoted format.
func replaceWords(quoted, code string) string {
	text, _ := strconv.Unquote(quoted) // the parser has accepted it
	return strconv.Quote(code + wordOrVerb.ReplaceAllStringFunc(text, func(part string) string {
		if part[0] == '%' {
			return part
		}
		return ""
	}))
}
