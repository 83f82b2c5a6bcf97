package runbook

import (
	"go/ast"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestMetrics: docs/reference/metrics.md has a row for each metric of cdcd's own, and for no other.
func TestMetrics(t *testing.T) {
	var made []string
	for _, s := range readSources(t) {
		for _, d := range s.syntax.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			r := metricReader{}
			ast.Inspect(f, r.visit)
			names := r.names()
			if r.makes && len(names) == 0 {
				t.Errorf("%s: %s makes metrics whose names this test does not find: write name and help as two texts, side by side", s.name, f.Name)
			}
			if r.makes {
				made = append(made, names...)
			}
		}
	}
	rows := documentedMetrics(t)
	for _, name := range made {
		if !slices.Contains(rows, name) {
			t.Errorf("%s has no row in docs/reference/metrics.md", name)
		}
	}
	for _, name := range rows {
		if !slices.Contains(made, name) {
			t.Errorf("docs/reference/metrics.md has %s, which cdcd does not have", name)
		}
	}
}

var metricRow = regexp.MustCompile("(?m)^\\| `((?:cdcd|debezium)_\\w+)")

func documentedMetrics(t *testing.T) (names []string) {
	t.Helper()
	text, err := os.ReadFile("../../../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range metricRow.FindAllStringSubmatch(string(text), -1) {
		names = append(names, m[1])
	}
	return names
}

// metricReader collects the metrics that a function makes.
type metricReader struct {
	makes  bool     // the function creates a Prometheus value
	prefix string   // prefix of the names passed to a helper
	short  []string // these names
	whole  []string // names of metrics that are described by a literal of their own
}

func (r *metricReader) names() []string {
	names := slices.Clone(r.whole)
	for _, s := range r.short {
		names = append(names, r.prefix+s)
	}
	return names
}

var metricMakers = regexp.MustCompile(`^New(Desc|Counter|Gauge|Histogram|Summary|Untyped)`)

func (r *metricReader) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		if s, ok := n.Fun.(*ast.SelectorExpr); ok && isPrometheus(s) && metricMakers.MatchString(s.Sel.Name) {
			r.makes = true
		}
		if s := called(n); s == "NewDesc" {
			if sum, ok := n.Args[0].(*ast.BinaryExpr); ok {
				r.prefix, _ = textOf(sum.X)
			}
		}
		r.pair(n.Args)
	case *ast.CompositeLit:
		if s, ok := n.Type.(*ast.SelectorExpr); ok && isPrometheus(s) && strings.HasSuffix(s.Sel.Name, "Opts") {
			r.options(n)
		}
	}
	return true
}

func isPrometheus(s *ast.SelectorExpr) bool {
	pkg, ok := s.X.(*ast.Ident)
	return ok && pkg.Name == "prometheus"
}

var metricName = regexp.MustCompile(`^\w+$`)

// pair finds a metric name followed by its help text.
func (r *metricReader) pair(args []ast.Expr) {
	for i := 1; i < len(args); i++ {
		name, _ := textOf(args[i-1])
		help, _ := textOf(args[i])
		if metricName.MatchString(name) && strings.Contains(help, " ") && strings.HasSuffix(help, ".") {
			r.short = append(r.short, name)
		}
	}
}

// options reads a literal that describes a metric, or all of those that a helper makes.
func (r *metricReader) options(n *ast.CompositeLit) {
	parts := map[string]string{}
	for _, e := range n.Elts {
		if field, ok := e.(*ast.KeyValueExpr); ok {
			if key, ok := field.Key.(*ast.Ident); ok {
				parts[key.Name], _ = textOf(field.Value)
			}
		}
	}
	prefix := ""
	for _, part := range []string{"Namespace", "Subsystem"} {
		if parts[part] != "" {
			prefix += parts[part] + "_"
		}
	}
	if name := parts["Name"]; metricName.MatchString(name) {
		r.whole = append(r.whole, prefix+name)
	} else {
		r.prefix = prefix
	}
}
