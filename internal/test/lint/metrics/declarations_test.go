package metrics

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cdcd/internal/test/env/doctest"
)

type metric struct {
	name, kind, help string
	labels           []string
}

var (
	constructor = regexp.MustCompile(`prometheus\.New(Desc|Counter|Gauge|Histogram|Summary|Untyped)`)
	identifier  = regexp.MustCompile(`^\w+$`)
)

// readMetrics returns the product's metrics by source file.
func readMetrics(t *testing.T) map[string][]metric {
	t.Helper()
	root := doctest.Root(t)
	files, err := exec.Command("git", "-C", root, "grep", "--untracked", "-lE", constructor.String(), "--", "*.go", ":!*_test.go", ":!internal/test").Output()
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]metric{}
	for name := range strings.FieldsSeq(string(files)) {
		source, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			if !constructor.Match(source[d.Pos()-file.FileStart : d.End()-file.FileStart]) {
				continue
			}
			r := reader{source: string(source), values: map[string]ast.Expr{}}
			ast.Inspect(d, r.visit)
			if len(r.metrics) == 0 {
				t.Errorf("%s: cannot read a metric; write its name and help as adjacent string literals", name)
			}
			all[name] = append(all[name], r.metrics...)
		}
	}
	return all
}

// reader collects the metrics that one function declares.
type reader struct {
	source  string              // the whole file
	prefix  string              // what the function's helpers prepend to a name
	values  map[string]ast.Expr // the last value assigned to each variable or field
	metrics []metric
}

func (r *reader) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.AssignStmt:
		r.values[types.ExprString(n.Lhs[0])] = n.Rhs[0]
	case *ast.CompositeLit:
		if prefix, name, _ := readOptions(n); prefix != "" && name == "" {
			r.prefix = prefix
		}
	case *ast.CallExpr:
		r.readCall(n)
	}
	return true
}

func (r *reader) readCall(call *ast.CallExpr) {
	for i, arg := range call.Args {
		if sum, ok := arg.(*ast.BinaryExpr); ok && i == 0 && types.ExprString(call.Fun) == "prometheus.NewDesc" {
			r.prefix = literal(sum.X)
		}
		if prefix, name, help := readOptions(arg); name != "" {
			r.add(call, prefix+name, help, call.Args[i+1:])
		}
		if help := literal(arg); i > 0 && strings.Contains(help, " ") && identifier.MatchString(literal(call.Args[i-1])) {
			r.add(call, r.prefix+literal(call.Args[i-1]), help, slices.Concat(call.Args[:i-1], call.Args[i+1:]))
		}
	}
}

// add records a metric. The strings in the call's other arguments are its labels.
func (r *reader) add(call *ast.CallExpr, name, help string, others []ast.Expr) {
	m := metric{name: name, kind: "gauge", help: help, labels: r.readLabels(others...)}
	if strings.HasSuffix(name, "_total") {
		m.kind = "counter"
	} else if r.isHistogram(call) {
		m.kind = "histogram"
	}
	r.metrics = append(r.metrics, m)
}

func (r *reader) isHistogram(call *ast.CallExpr) bool {
	for variable, value := range r.values {
		if value == call && strings.Contains(r.source, "ConstHistogram("+variable+",") {
			return true
		}
	}
	return strings.Contains(types.ExprString(call.Fun), "Histogram")
}

func (r *reader) readLabels(args ...ast.Expr) (labels []string) {
	for _, arg := range args {
		switch arg := arg.(type) {
		case *ast.Ident:
			labels = append(labels, r.readLabels(r.values[arg.Name])...)
		case *ast.CompositeLit:
			labels = append(labels, r.readLabels(arg.Elts...)...)
		case *ast.KeyValueExpr:
			labels = append(labels, literal(arg.Key))
		case *ast.BasicLit:
			if arg.Kind == token.STRING {
				labels = append(labels, literal(arg))
			}
		}
	}
	return labels
}

// readOptions reads a literal such as prometheus.CounterOpts{…}.
func readOptions(e ast.Expr) (prefix, name, help string) {
	options, ok := e.(*ast.CompositeLit)
	if !ok {
		return "", "", ""
	}
	fields := map[string]string{}
	for _, element := range options.Elts {
		if field, ok := element.(*ast.KeyValueExpr); ok {
			fields[types.ExprString(field.Key)] = literal(field.Value)
		}
	}
	for _, part := range []string{"Namespace", "Subsystem"} {
		if fields[part] != "" {
			prefix += fields[part] + "_"
		}
	}
	return prefix, fields["Name"], fields["Help"]
}

// literal returns the value of a string literal, or "" for any other expression.
func literal(e ast.Expr) string {
	text, _ := strconv.Unquote(types.ExprString(e))
	return text
}
