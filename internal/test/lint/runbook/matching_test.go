package runbook

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"testing"
)

// readsForeignText lists the files that may search a message, because it comes from a library or a server.
var readsForeignText = []string{
	"binlog/dump_error.go", "cluster/errors.go", "cluster/internal/wire/conn.go", "cluster/transport.go", "internal/base/message/json.go",
	"internal/cloud/awsauth/config.go", "internal/cloud/s3store/errors.go", "keystore/jks.go", "sink/internal/kerberos/account.go",
	"sink/internal/kerberos/request.go", "sink/kafka/client.go", "sink/pulsar/classify.go", "sink/pulsar/examine.go", "sink/pulsar/producer.go",
	"sink/pulsar/reader.go", "sink/pulsar/size.go", "sink/registry/avro.go", "source/errors.go", "source/server.go", "source/tls.go",
}

// arrangesText lists the files that search a message only for the message of its cause or for a secret, to lay it out or redact it.
var arrangesText = []string{"connector/rewind.go", "internal/cloud/awsauth/rds.go", "daemon/config_check.go", "internal/problem/report.go"}

const frozenSentences = "internal/problem/frozen/frozen.go"

var (
	searchCall = regexp.MustCompile(`^(strings\.(Contains|Has|Cut|Index|EqualFold)|\(\*strings\.Replacer\)\.|\(\*regexp\.Regexp\)\.(Match|Find))`)
	// fixedText excludes a comparison of two errors, which only detects a repetition.
	fixedText = regexp.MustCompile(`"[^"]+"|\b[eE]rr[A-Z]\w*\.Error\(\)`)
)

// Rewording a message must not change what cdcd does.
func TestMessages_AreNotSearched(t *testing.T) {
	allowed := slices.Concat(readsForeignText, arrangesText, []string{frozenSentences})
	unused := slices.Clone(allowed)
	for _, s := range readTypedSources(t) {
		for _, n := range s.findSearches() {
			unused = slices.DeleteFunc(unused, func(name string) bool { return name == s.name })
			if !slices.Contains(allowed, s.name) {
				t.Errorf("%s: use a code of package problem instead of the error's text", s.locate(n))
			}
		}
	}
	if len(unused) > 0 {
		t.Errorf("these files no longer search a message: %v", unused)
	}
}

// findSearches returns the searches and comparisons of an error's message, also through a local variable.
func (s typedSource) findSearches() (found []ast.Node) {
	texts := map[types.Object]bool{}
	isText := func(e ast.Expr) bool {
		for n := range ast.Preorder(e) {
			switch n := n.(type) {
			case *ast.Ident:
				if texts[s.info.Uses[n]] {
					return true
				}
			case *ast.CallExpr:
				if called(n) == "Error" && len(n.Args) == 0 {
					return true
				}
			}
		}
		return false
	}
	isString := func(e ast.Expr) bool { return s.info.TypeOf(e) == types.Typ[types.String] }
	for n := range ast.Preorder(s.syntax) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				if name, ok := n.Lhs[i].(*ast.Ident); ok && isString(value) && isText(value) {
					texts[s.info.ObjectOf(name)] = true
				}
			}
		case *ast.CallExpr:
			if searchCall.MatchString(s.callee(n)) && slices.ContainsFunc(n.Args, isText) {
				found = append(found, n)
			}
		case *ast.BinaryExpr:
			if (n.Op == token.EQL || n.Op == token.NEQ) && isString(n.X) && isText(n) && fixedText.MatchString(types.ExprString(n)) {
				found = append(found, n)
			}
		}
	}
	return found
}
