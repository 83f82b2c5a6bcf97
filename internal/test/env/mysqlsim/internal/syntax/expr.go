package syntax

import (
	"errors"
	"strconv"
	"strings"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
)

// NewCall returns a call of a function or operator.
func NewCall(name string, args ...*Expr) *Expr { return &Expr{Kind: Call, Name: name, Args: args} }

func (p *parser) expr() *Expr { return p.leftAssociative(p.conjunction, "OR") }

func (p *parser) conjunction() *Expr { return p.leftAssociative(p.predicate, "AND") }

func (p *parser) sum() *Expr { return p.leftAssociative(p.product, "+", "-") }

func (p *parser) product() *Expr { return p.leftAssociative(p.operand, "*", "%", "DIV", "MOD") }

func (p *parser) leftAssociative(operand func() *Expr, operators ...string) *Expr {
	e := operand()
	for {
		operator := p.acceptAny(operators...)
		if operator == "" {
			return e
		}
		e = NewCall(operator, e, operand())
	}
}

func (p *parser) predicate() *Expr {
	if p.accept("NOT") {
		return NewCall("NOT", p.predicate())
	}
	e := p.leftAssociative(p.sum, "=", "<", ">", "<=", ">=", "<>", "!=", "<=>")
	operator := p.acceptAny("IS NULL", "IS NOT NULL", "IN", "NOT IN", "LIKE", "NOT LIKE", "BETWEEN", "NOT BETWEEN")
	positive := strings.Replace(operator, "NOT ", "", 1)
	switch positive {
	case "IS NULL":
		e = NewCall("<=>", e, &Expr{})
	case "IN":
		e = NewCall("IN", append([]*Expr{e}, parenthesized(p, p.expr)...)...)
	case "LIKE":
		e = NewCall("LIKE", e, p.sum())
	case "BETWEEN":
		low := p.sum()
		p.expect("AND")
		e = NewCall("AND", NewCall(">=", e, low), NewCall("<=", e, p.sum()))
	}
	if positive != operator {
		return NewCall("NOT", e)
	}
	return e
}

func (p *parser) operand() *Expr {
	if v, ok := p.literal(); ok {
		return &Expr{Value: v}
	}
	switch {
	case p.accept("-"):
		return NewCall("-", &Expr{Value: catalog.Int(0)}, p.operand())
	case p.accept("*"):
		return &Expr{Kind: Star}
	case p.accept("@"):
		return p.variable()
	case p.peek("( SELECT"):
		return &Expr{Kind: Subquery, Query: p.queryTerm()}
	case p.accept("("):
		e := p.expr()
		p.expect(")")
		return e
	}
	name := p.identifier()
	if p.accept("(") {
		return p.call(strings.ToUpper(name))
	}
	e := &Expr{Kind: Column, Name: name}
	for p.accept(".") {
		e.Qualifier, e.Name = e.Name, p.identifier()
	}
	for ahead := *p; ahead.accept("+") && ahead.next() == "0e0"; { // a FLOAT is returned exactly anyway
		*p = ahead
	}
	return e
}

func (p *parser) literal() (catalog.Value, bool) {
	switch {
	case p.kind == stringToken, p.accept("_utf8mb4"):
		return catalog.Text(p.expectKind(stringToken)), true
	case p.accept("NULL"):
		return catalog.Value{}, true
	case p.peek("TRUE", "FALSE"):
		return catalog.Bool(strings.EqualFold(p.next(), "TRUE")), true
	}
	saved := *p
	sign := p.acceptAny("-")
	if p.kind != numberToken {
		*p = saved
		return catalog.Value{}, false
	}
	n, err := strconv.ParseInt(sign+p.next(), 10, 64) // saturates, which suffices for limits
	if errors.Is(err, strconv.ErrSyntax) {
		panic(saved.unexpected())
	}
	return catalog.Int(n), true
}

// variable parses a variable after its first @.
func (p *parser) variable() *Expr {
	if !p.accept("@") {
		return &Expr{Kind: Variable, Name: "@" + strings.ToLower(p.identifier())}
	}
	global := p.acceptAny("GLOBAL .", "SESSION .") == "GLOBAL ."
	return &Expr{Kind: Variable, Global: global, Name: strings.ToLower(p.identifier())}
}

func (p *parser) call(name string) *Expr {
	e := NewCall(name)
	if name == "TIMESTAMPDIFF" {
		p.expect("MICROSECOND ,")
	}
	if !p.peek(")") {
		e.Args = commaList(p, p.expr)
	}
	if name == "CAST" {
		p.expect("AS UNSIGNED")
	}
	if name == "CONVERT" {
		p.expect("USING utf8mb4", "USING utf8mb3")
	}
	p.expect(")")
	return e
}
