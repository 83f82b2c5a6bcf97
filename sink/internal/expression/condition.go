package expression

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/internal/base/panics"
	"cdcd/sink/shape"
)

// RowScope describes the names that a [Condition] may use.
type RowScope struct {
	Schema *shape.Schema // a struct of scalar fields
	// Images lists the rows that qualify a field: "before", "after" or both. If it is empty,
	// fields have no qualifier and are read from the after row.
	Images []string
}

// Condition is a Groovy expression over the fields of a contract. Their types are known, so it is
// type-checked when it is parsed. It is immutable.
type Condition struct {
	expression Expression
	fields     map[string]bool
	canonical  string
}

// ParseCondition parses a condition. If that fails, it also returns the byte offset of the error.
func ParseCondition(source string, scope RowScope, patterns *java.PatternBudget) (c *Condition, offset int, err error) {
	p := &parser{lexer: lexer{source: source, language: Groovy, brackets: 1}, patterns: patterns, row: &scope}
	c, err = p.parseCondition()
	if syntax, ok := errors.AsType[*syntaxError](err); ok {
		return nil, syntax.offset, errors.New(syntax.reason)
	}
	return c, 0, err
}

func (p *parser) parseCondition() (_ *Condition, err error) {
	defer panics.RecoverAbort(&err)
	p.next()
	root := p.parseExpression()
	if p.kind != tokenEnd {
		p.fail("unexpected or unsupported syntax; write one expression, and combine tests with && or ||")
	}
	c := &Condition{expression: Expression{source: p.source, language: Groovy, result: shape.Boolean}, fields: map[string]bool{}}
	checker := typeChecker{parser: p, frame: newFrame(&c.expression), fields: c.fields}
	if t := checker.check(root, 0); t.name != typeBoolean && t.name != typeUnknown {
		p.failAt(0, "the result has the type %s, not boolean; add a comparison", t.name)
	}
	var canonical strings.Builder
	writeCanonical(&canonical, root)
	c.canonical = canonical.String()
	// "root || false" converts a null to false.
	c.expression.root = &fallback{left: root, right: &literal{}, keepsLeft: groovyTruth, toBoolean: true}
	return c, nil
}

// parseField reads a field name and its qualifier.
func (p *parser) parseField() node {
	b := &binding{}
	if images := p.row.Images; len(images) > 0 {
		p.checkQualifier()
		if p.is("before") {
			b.image = shape.Before
		}
		p.next()
		if (!p.accept(".") && !p.accept("?.")) || p.kind != tokenName {
			p.fail("expected a field; write %s.FIELD", images[0])
		}
	}
	b.name, b.field = p.text, fieldIndex(p.row.Schema, []byte(p.text))
	if b.field < 0 {
		p.failUnknownField()
	}
	p.kind = tokenNumber // a slash after the field is a division, even if its name is a keyword
	p.next()
	return b
}

func (p *parser) checkQualifier() {
	switch images := p.row.Images; {
	case p.is(images...):
	case p.is("before", "after"):
		p.fail("this event has no %s row; use %s", p.text, images[0])
	default:
		p.fail("unknown name; write %s.FIELD for a field, and quote a string", strings.Join(images, ".FIELD or "))
	}
}

func (p *parser) failUnknownField() {
	fields := p.row.Schema.Fields
	if i := slices.IndexFunc(fields, func(f shape.Field) bool { return strings.EqualFold(f.Name, p.text) }); i >= 0 {
		p.fail("unknown field %s; did you mean %s?", p.text, fields[i].Name)
	}
	if p.is("before", "after", "value") && strings.HasPrefix(p.source[p.end:], ".") {
		p.fail("remove the prefix %q; this condition refers to fields by name only", p.text+".")
	}
	p.fail("unknown field; quote a string, or add a field with hidden: true to read a column without publishing it")
}

var sqlToken = regexp.MustCompile(`^(?:\w+|[=<>&|]+)`)

// SQLHint returns the Groovy form of the SQL syntax at an error's offset, or "" if there is none.
func SQLHint(source string, offset int) string {
	if strings.HasPrefix(source[max(offset-1, 0):], "<>") {
		return "write != instead of <>"
	}
	word := sqlToken.FindString(source[offset:])
	groovy := map[string]string{
		"=": "==", "<=>": "==", "and": "&&", "&": "&&", "or": "||", "|": "||", "not": "! or !in", "is": "== null or != null",
		"like": ".startsWith('a'), .contains('a') or ==~ /a.*/", "between": ">= and <=", "in": "in ['a', 'b']",
		"null": "null", "true": "true", "false": "false",
	}[strings.ToLower(word)]
	switch {
	case strings.HasPrefix(source[offset:], ","):
		return "write a list as ['a', 'b']"
	case groovy == "" || groovy == word:
		return ""
	}
	return fmt.Sprintf("write %s instead of %s", groovy, word)
}

// Reads reports whether the condition names the field.
func (c *Condition) Reads(field string) bool { return c.fields[field] }

// Equal reports whether two conditions differ at most in spaces, comments, quotes and parentheses.
func (c *Condition) Equal(other *Condition) bool { return c.canonical == other.canonical }

// Plan compiles the condition for two struct nodes with the schema of its [RowScope]. A row that
// is not in the scope may be nil.
func (c *Condition) Plan(before, after *shape.Node) *Plan {
	p := newPlanner(&c.expression, nil)
	p.rows[shape.Before], p.rows[shape.After] = before, after
	return p.compile()
}

func writeCanonical(w *strings.Builder, nodes ...node) {
	for _, n := range nodes {
		switch n := n.(type) {
		case *literal:
			fmt.Fprintf(w, "(%v %t %d %d %q %v", n.value.class, n.value.flag, n.value.num, n.value.scale, n.value.bytes, n.value.ref)
		case *binding:
			fmt.Fprintf(w, "(%d.%s", n.image, n.name)
		case *operation:
			fmt.Fprintf(w, "(%q", n.operator)
			writeCanonical(w, n.operands...)
		case *fallback:
			fmt.Fprint(w, "(", n.toBoolean, n.truthBeforeRight())
			writeCanonical(w, n.left, n.right)
		case *conditional:
			w.WriteString("(?")
			writeCanonical(w, n.condition, n.then, n.otherwise)
		case *variable, *assignment, *block, *returnStatement: // a condition has no statements
		}
		w.WriteByte(')')
	}
}
