package expression

import (
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/internal/base/panics"
)

// parser builds the syntax tree. It attaches the Groovy or JavaScript implementation to each
// operation, so evaluation need not distinguish the languages.
type parser struct {
	lexer
	patterns *java.PatternBudget
	row      *RowScope // nil unless the source is a [Condition]

	depth, arithmeticOperators int

	scope     map[string]*variable // the visible variables
	declared  []string             // the names in scope, in declaration order
	variables int
}

func (e *Expression) parse(patterns *java.PatternBudget) (err error) {
	defer panics.RecoverAbort(&err)
	p := &parser{lexer: lexer{source: e.source, language: e.language}, patterns: patterns, scope: map[string]*variable{}}
	p.next()
	if p.kind == tokenEnd {
		p.fail("expected a value")
	}
	if e.language == Groovy {
		e.root = p.parseStatements()
	} else {
		e.root = p.parseExpression()
		p.accept(";")
	}
	if p.kind != tokenEnd {
		p.fail("unexpected or unsupported syntax")
	}
	p.checkResult(e.root)
	e.variables = p.variables
	return nil
}

// parseNested calls the parse function for a nested construct, and enforces the nesting limit.
func (p *parser) parseNested(parse func() node) node {
	p.checkLimit(p.depth, maxDepth, "levels of nesting")
	p.depth++
	n := parse()
	p.depth--
	return n
}

// newOperation returns an operation node whose source text runs from offset start to the end of
// the previous token.
func (p *parser) newOperation(start int, apply function, operands ...node) *operation {
	return &operation{apply: apply, operands: operands, start: start, end: p.previous}
}

func (n *operation) named(operator string) *operation {
	n.operator = operator
	return n
}

func (p *parser) parseExpression() node { return p.parseNested(p.parseConditional) }

func (p *parser) parseConditional() node {
	start := p.start
	n := p.parseBinary(precedenceOr)
	switch {
	case p.language == Groovy && p.accept("?:"):
		right := p.parseExpression()
		return p.applyWidening(start, &fallback{left: n, right: right, keepsLeft: groovyTruth}, n, right)
	case p.language != Groovy && p.is("??"):
		if left, ok := n.(*fallback); ok && !left.parenthesized {
			p.fail("use parentheses to combine ?? with && or ||")
		}
		for p.accept("??") {
			n = &fallback{left: n, right: p.parseBinary(precedenceAnd + 1), keepsLeft: func(v *value) bool { return !v.isNull() }}
		}
	}
	if !p.accept("?") {
		return n
	}
	then := p.parseExpression()
	p.expect(":")
	otherwise := p.parseExpression()
	return p.applyWidening(start, &conditional{condition: n, then: then, otherwise: otherwise}, then, otherwise)
}

// The precedence of binary operators, from the lowest to the highest.
const (
	precedenceOr = iota + 1
	precedenceAnd
	precedenceMatch
	precedenceEquality
	precedenceRelation
	precedenceType
	precedenceRange
	precedenceSum
	precedenceProduct
)

// precedence returns the precedence of the current token, or 0 if it is not a binary operator.
func (p *parser) precedence() int {
	switch {
	case p.is("||"):
		return precedenceOr
	case p.is("&&"):
		return precedenceAnd
	case p.is("==", "!=", "===", "!=="):
		return precedenceEquality
	case p.is("<", "<=", ">", ">="):
		return precedenceRelation
	case p.is("+", "-") && !p.startsLine:
		return precedenceSum
	case p.is("*", "/", "%"):
		return precedenceProduct
	case p.language != Groovy && p.is("in"):
		p.fail("JavaScript's in operator tests for a property; write [a, b].includes(x) to test for a value")
	case p.language != Groovy:
	case p.is("=~", "==~"):
		return precedenceMatch
	case p.is("in", "!in"):
		return precedenceRelation
	case p.is("as", "instanceof", "!instanceof"):
		return precedenceType
	case p.is("..", "..<"):
		return precedenceRange
	}
	return 0
}

// parseBinary reads operands that are joined by operators of at least the given precedence.
func (p *parser) parseBinary(lowest int) node {
	start := p.start
	n := p.parseUnary()
	for highest := precedenceProduct; ; {
		precedence := p.precedence()
		if precedence < lowest || precedence > highest {
			return n
		}
		operator := p.token
		n, highest = p.parseOperator(n, start, precedence), precedence
		if o, ok := n.(*operation); ok {
			o.operator = operator.text
			if len(o.operands) == 1 { // the right side is a type or a pattern
				o.operator += " " + strings.TrimSpace(p.source[operator.end:p.previous])
			}
		}
	}
}

// parseOperator reads a binary operator and its right operand.
func (p *parser) parseOperator(left node, start, precedence int) node {
	operator := p.text
	p.next()
	switch operator {
	case "||", "&&":
		truth, decisive := truthOf(p.language), operator == "||"
		return &fallback{
			left: left, right: p.parseBinary(precedence + 1), toBoolean: p.language == Groovy,
			keepsLeft: func(v *value) bool { return truth(v) == decisive },
		}
	case "as":
		target := staticTypeNamed(p.text)
		n := p.newOperation(start, p.parseConversion(), left)
		n.staticType = target
		return n
	case "instanceof", "!instanceof":
		return p.newOperation(start, p.parseInstanceOf(operator == "instanceof"), left)
	case "==~":
		return p.newOperation(start, matchOperator(p.parsePattern(precedence+1)), left)
	case "=~":
		n := p.newOperation(start, findOperator(p.parsePattern(precedence+1)), left)
		n.opaque = classMatcher
		return n
	}
	if precedence >= precedenceSum {
		p.arithmeticOperators++
		p.checkLimit(p.arithmeticOperators, maxArithmeticOperators, "arithmetic operators")
	}
	right := p.parseBinary(precedence + 1)
	switch {
	case p.language != Groovy:
		return p.newOperation(start, jsOperator(operator), left, right)
	case staticTypeOf(left).primitive && staticTypeOf(right).primitive:
		return p.newOperation(start, primitiveOperator(operator), left, right)
	}
	return p.newOperation(start, groovyOperator(operator), left, right)
}

// parsePattern reads and compiles the right operand of =~ or ==~.
func (p *parser) parsePattern(lowest int) *java.Regexp {
	start := p.start
	return p.compilePattern(p.parseBinary(lowest), start)
}

func (p *parser) compilePattern(n node, position int) *java.Regexp {
	re, err := p.patterns.CompileRegexp(p.literalString(n, position))
	if err != nil {
		p.failAt(position, "%v", err)
	}
	return re
}

// literalString returns the text of n, and fails unless n is a string literal. Regular
// expressions and their replacements must be literals, because they are compiled at parse time.
func (p *parser) literalString(n node, position int) string {
	l, ok := n.(*literal)
	if !ok || l.value.class != classString {
		p.failAt(position, "a regular expression and its replacement must be string literals without ${…}")
	}
	return string(l.value.bytes)
}

func (p *parser) parseConversion() function {
	convert := conversionTo(p.text)
	if convert == nil {
		p.fail(`unsupported type after the "as" operator; use a numeric type, String or Boolean`)
	}
	p.next()
	return convert
}

func (p *parser) parseInstanceOf(want bool) function {
	start, name := p.start, p.text
	for p.next(); p.accept("."); p.next() {
		name = name[:min(len(name), 100)] + "." + p.text
	}
	classes, ok := instancesOf[name]
	if !ok {
		p.failAt(start, "unsupported type after instanceof; see docs/reference/transforms.md#expressions")
	}
	return func(_ *frame, args []value) (value, error) {
		return booleanValue(slices.Contains(classes, args[0].class) == want), nil
	}
}

func (p *parser) parseUnary() node {
	start, groovy := p.start, p.language == Groovy
	switch {
	case p.accept("!"):
		truth := truthOf(p.language)
		not := func(_ *frame, args []value) (value, error) { return booleanValue(!truth(&args[0])), nil }
		return p.newOperation(start, not, p.parseNested(p.parseUnary)).named("!")
	case !p.accept("-"):
		return p.parsePostfix(p.parsePrimary(), start)
	case !groovy:
		return p.newOperation(start, jsNegate, p.parseNested(p.parseUnary))
	case p.kind == tokenNumber:
		before := p.lexer
		n := p.parseNumber("-")
		if !p.is(".", "?.", "[", "?[") {
			return &literal{n}
		}
		p.lexer = before // backtrack: -1.abs() means -(1.abs())
	}
	n := p.newOperation(start, groovyNegate, p.parseNested(p.parseUnary)).named("negate")
	n.staticType = staticTypeOf(n.operands[0])
	return n
}

func (p *parser) parsePrimary() node {
	start := p.start
	switch {
	case p.kind == tokenNumber:
		return &literal{p.parseNumber("")}
	case p.kind == tokenQuote:
		return p.parseString()
	case p.is("("):
		return p.parseParentheses()
	case p.is("["):
		items := p.parseList("[", "]")
		return p.newOperation(start, makeList, items...).named("list")
	case p.kind != tokenName:
		p.fail("expected a value")
	}
	var n node
	switch {
	case p.is("true", "false"):
		n = &literal{booleanValue(p.text == "true")}
	case p.is("null"):
		n = &literal{}
	case p.is("undefined") && p.language != Groovy:
		n = &literal{value{class: classUndefined}}
	case p.row != nil:
		return p.parseField()
	default:
		n = p.resolveName(p.text)
	}
	p.next()
	return n
}

func (p *parser) resolveName(name string) node {
	if p.row != nil {
		p.fail("$name is not supported in a condition; use single quotes for a literal $")
	}
	if v := p.scope[name]; v != nil {
		return v
	}
	if !slices.Contains(bindingNames, name) {
		p.fail("unknown name or unsupported keyword; the variables are value, key, topic, header, valueSchema and keySchema")
	}
	return &binding{name: name}
}

// typeName matches parentheses that Groovy can read as a cast.
var typeName = regexp.MustCompile(`^\(\s*([A-Za-z_$][\w$]*)(?:\s*\.\s*[A-Za-z_$][\w$]*)*\s*\)$`)

func (p *parser) parseParentheses() node {
	start := p.start
	p.openBracket("(")
	n := p.parseExpression()
	p.closeBracket(")")
	if inner, ok := n.(*fallback); ok {
		inner.parenthesized = true
	}
	if _, isLiteral := n.(*literal); p.language == Groovy && !isLiteral && !p.startsLine &&
		p.is("+", "-", "[", "in", "as") && typeName.MatchString(p.source[start:p.previous]) {
		p.failAt(start, "Groovy reads a name in parentheses as a cast here; remove the parentheses")
	}
	return n
}

// parseList reads expressions between brackets, separated by commas.
func (p *parser) parseList(opening, closing string) (items []node) {
	p.openBracket(opening)
	for !p.is(closing) {
		items = append(items, p.parseExpression())
		if !p.accept(",") {
			break
		}
	}
	p.closeBracket(closing)
	return items
}
