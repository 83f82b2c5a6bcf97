package runbook

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// message is a string in the source code, with … for each variable part.
type message struct {
	text  string
	where string
	kind  kind
}

// kind is the origin of a message.
type kind int

const (
	other  kind = iota // any other string, including unnamed errors
	detail             // an unexported error of a decoding package
	named              // a named error
	logged
	found // a finding of the startup checks or the periodic check
)

// needsEntry reports whether the message must be in the runbook.
func (m message) needsEntry() bool { return m.kind >= named }

// decoding lists the packages whose errors describe invalid data or settings. The caller
// adds the position or the setting's name.
var decoding = []string{
	"binlog", "schema", "event", "snapshot", "offsets", "sink/format", "connector/property", "connector/signal",
	"binlog/internal/column", "binlog/internal/fields", "internal/base/decimal", "internal/base/mysqlpacket", "internal/signalcheck",
}

// readMessages returns the messages of the product.
func readMessages(t *testing.T) (all []message) {
	t.Helper()
	for _, s := range readSources(t) {
		r := reader{files: s.files, decodes: slices.Contains(decoding, path.Dir(s.name)), internal: strings.Contains(s.name, "internal/")}
		for _, d := range s.syntax.Decls {
			r.declaration(d)
		}
		all = append(all, r.all...)
	}
	return all
}

// source is a file of the product.
type source struct {
	name   string // from the root of the module
	files  *token.FileSet
	syntax *ast.File
}

// readSources returns the files of the daemon, without tests, client libraries and the packages
// that only quote messages.
func readSources(t *testing.T) (all []source) {
	t.Helper()
	root := os.DirFS("../../../..")
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case slices.Contains([]string{"internal/test", "internal/tools", "internal/health/runbook", "internal/health/humanize"}, name):
			return fs.SkipDir
		case d.IsDir() && (slices.Contains([]string{"testdata", "bin", "clients"}, name) || (name != "." && strings.HasPrefix(d.Name(), "."))):
			return fs.SkipDir
		case d.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		src, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		files := token.NewFileSet()
		f, err := parser.ParseFile(files, name, src, parser.SkipObjectResolution)
		all = append(all, source{name, files, f})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// reader collects the messages of a file.
type reader struct {
	files    *token.FileSet
	decodes  bool
	internal bool // exported names are not part of the API
	checks   bool // the current method checks the server
	all      []message
}

func (r *reader) add(k kind, e ast.Expr) {
	if text, ok := textOf(e); ok {
		r.all = append(r.all, message{text, r.files.Position(e.Pos()).String(), k})
	}
}

// declaration reads error variables, the messages of error types, and all other strings.
func (r *reader) declaration(d ast.Decl) {
	switch d := d.(type) {
	case *ast.GenDecl:
		for _, s := range d.Specs {
			if v, ok := s.(*ast.ValueSpec); ok {
				r.values(v)
			}
		}
	case *ast.FuncDecl:
		receiver := receiverOf(d)
		if d.Name.Name == "Error" && receiver != "" {
			r.errorType(d, ast.IsExported(receiver))
			return
		}
		r.checks = receiver == "checker"
		ast.Inspect(d, r.visit)
	}
}

// receiverOf is the name of a method's type, "" for a function.
func receiverOf(d *ast.FuncDecl) string {
	if d.Recv == nil {
		return ""
	}
	return strings.TrimPrefix(types.ExprString(d.Recv.List[0].Type), "*")
}

// values reads package-level variables.
func (r *reader) values(v *ast.ValueSpec) {
	for i, e := range v.Values {
		call, ok := e.(*ast.CallExpr)
		if !ok || findFormat(call) == nil || i >= len(v.Names) {
			ast.Inspect(e, r.visit)
			continue
		}
		k := named
		if r.decodes && (r.internal || !v.Names[i].IsExported()) {
			k = detail
		}
		r.add(k, findFormat(call))
	}
}

// errorType reads the texts in the Error method of a type.
func (r *reader) errorType(d *ast.FuncDecl, exported bool) {
	k := named
	if r.decodes && !exported {
		k = detail
	}
	ast.Inspect(d.Body, func(n ast.Node) bool {
		if e, ok := n.(ast.Expr); ok {
			if text, ok := textOf(e); ok {
				if words(text) < 4 { // only a prefix for a wrapped error
					r.add(other, e)
				} else {
					r.add(k, e)
				}
				return false
			}
		}
		return true
	})
}

// words counts the constant words of a message.
func words(text string) (n int) {
	for w := range strings.FieldsSeq(text) {
		if !strings.Contains(w, "…") {
			n++
		}
	}
	return n
}

// visit reads a function's log messages, findings and other strings.
func (r *reader) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		name := called(n)
		switch {
		case name == "Warn" && len(n.Args) > 2 && isLogger(n.Args[0]): // mark.Recorder.Warn
			r.add(logged, n.Args[2])
		case (name == "Warn" || name == "Error") && len(n.Args) > 0:
			r.add(logged, n.Args[0])
		case name == "Log" && len(n.Args) > 1:
			r.add(logged, n.Args[1])
		case r.checks && name == "warn":
			r.add(found, n.Args[1])
		case r.checks && (name == "fatal" || name == "addProblem"):
			r.add(found, n.Args[2])
		}
	case *ast.CompositeLit:
		if t, ok := n.Type.(*ast.Ident); ok && t.Name == "Finding" {
			r.finding(n)
		}
	case ast.Expr:
		r.add(other, n)
	}
	return true
}

func (r *reader) finding(n *ast.CompositeLit) {
	for _, e := range n.Elts {
		field, ok := e.(*ast.KeyValueExpr)
		if !ok {
			continue
		}
		if key, ok := field.Key.(*ast.Ident); ok && key.Name == "Text" {
			r.add(found, field.Value)
		}
	}
}

// called is the name of the method or function that is called.
func called(c *ast.CallExpr) string {
	if s, ok := c.Fun.(*ast.SelectorExpr); ok {
		return s.Sel.Name
	}
	return ""
}

// findFormat returns the message of a call that makes an error, or nil.
func findFormat(c *ast.CallExpr) ast.Expr {
	if name := called(c); len(c.Args) == 0 || (name != "New" && name != "Errorf") {
		return nil
	}
	switch receiver := types.ExprString(c.Fun.(*ast.SelectorExpr).X); {
	case receiver == "problem":
		return c.Args[1]
	case receiver == "errors", receiver == "fmt", strings.HasPrefix(receiver, "problem.Kind"), receiver == "failure()":
		return c.Args[0]
	}
	return nil
}

var verbs = regexp.MustCompile(`%[-+#0-9.\[\]]*[a-zA-Z]`)

// textOf returns an expression's string value, with … for its non-literal parts.
func textOf(e ast.Expr) (text string, ok bool) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(e.Value)
		return verbs.ReplaceAllString(text, "…"), err == nil && e.Kind == token.STRING
	case *ast.BinaryExpr:
		x, known := textOf(e.X)
		y, also := textOf(e.Y)
		return x + y, known || also
	case *ast.CallExpr:
		if called(e) == "Sprintf" {
			return textOf(e.Args[0])
		}
	}
	return "…", false
}

func isLogger(e ast.Expr) bool {
	name := strings.ToLower(types.ExprString(e))
	return strings.HasSuffix(name, "log") || strings.HasSuffix(name, "logger")
}
