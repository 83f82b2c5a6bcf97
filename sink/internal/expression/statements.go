package expression

import "slices"

// parseStatements reads Groovy statements up to a closing brace or the end of the source.
func (p *parser) parseStatements() node {
	defer p.leaveScope(len(p.declared))
	var statements []node
	for {
		for p.is(";") {
			p.next()
		}
		if p.kind == tokenEnd || p.is("}") {
			return &block{statements}
		}
		separated := p.startsLine || (p.previous > 0 && p.source[p.previous-1] == ';')
		if len(statements) > 0 && !separated {
			p.fail("unexpected or unsupported syntax")
		}
		statements = append(statements, p.parseStatement())
	}
}

// leaveScope removes the variables of a block that has ended. count is the number of variables
// that were in scope before the block.
func (p *parser) leaveScope(count int) {
	for _, name := range p.declared[count:] {
		delete(p.scope, name)
	}
	p.declared = p.declared[:count]
}

func (p *parser) parseStatement() node {
	switch {
	case p.accept("if"):
		return p.parseIf()
	case p.accept("return"):
		if p.endsStatement() {
			return &returnStatement{&literal{}}
		}
		result := p.parseExpression()
		p.checkResult(result)
		return &returnStatement{result}
	case p.is("def", "var", "final") || (p.kind == tokenName && declarationOf(p.text) != nil):
		return p.parseDeclaration()
	}
	start := p.start
	n := p.parseExpression()
	target, ok := n.(*variable)
	if !ok || !p.is("=", "+=") {
		return n
	}
	if target.final {
		p.fail("cannot assign to a final variable")
	}
	target.reassigned = true
	if p.accept("=") {
		return p.assign(target, start, p.parseExpression())
	}
	p.next()
	return p.assign(target, start, p.newOperation(start, groovyOperator("+"), target, p.parseExpression()))
}

func (p *parser) endsStatement() bool { return p.kind == tokenEnd || p.startsLine || p.is(";", "}") }

func (p *parser) parseIf() node {
	p.openBracket("(")
	n := &conditional{condition: p.parseExpression(), otherwise: &literal{}}
	p.closeBracket(")")
	n.then = p.parseNested(p.parseBranch)
	before := p.lexer
	p.accept(";")
	if !p.accept("else") {
		p.lexer = before
		return n
	}
	n.otherwise = p.parseNested(p.parseBranch)
	return n
}

func (p *parser) parseBranch() node {
	if p.accept("{") {
		n := p.parseStatements()
		p.expect("}")
		return n
	}
	defer p.leaveScope(len(p.declared))
	return p.parseStatement()
}

func (p *parser) parseDeclaration() node {
	start := p.start
	v := &variable{slot: p.variables, final: p.accept("final")}
	p.variables++
	if v.declaredAs = declarationOf(p.text); v.declaredAs != nil || p.is("def", "var") {
		v.staticType = staticTypeNamed(p.text)
		p.next()
	}
	name := p.text
	switch {
	case p.kind != tokenName || p.startsLine || slices.Contains(keywords, name) || p.is("true", "false", "null"):
		p.fail("expected the name of a variable")
	case name[0] != '_' && name[0] < 'a':
		p.fail("the name of a variable must start with a lower-case letter")
	case p.scope[name] != nil:
		p.fail("the variable is already declared")
	}
	p.next()
	var initial node = &literal{}
	if v.declaredAs != nil || v.final || p.is("=") {
		p.expect("=")
		initial = p.parseExpression()
	}
	p.scope[name], p.declared = v, append(p.declared, name)
	return p.assign(v, start, initial)
}

func (p *parser) assign(target *variable, start int, n node) node {
	if target.declaredAs != nil {
		n = p.newOperation(start, target.declaredAs, n)
	}
	return &assignment{target: target, value: n}
}

// checkResult rejects an expression that can evaluate to a Groovy GString or Matcher. Both look
// like valid results, but Debezium fails on them.
func (p *parser) checkResult(n node) {
	switch n := n.(type) {
	case *operation:
		if n.opaque == classGString {
			p.failAt(n.start, `the result is a GString, which Debezium rejects; write "…".toString()`)
		}
		if n.opaque == classMatcher {
			p.failAt(n.start, "the result is a Matcher, which Debezium rejects; write (a =~ b).find()")
		}
	case *conditional:
		p.checkResult(n.then)
		p.checkResult(n.otherwise)
	case *fallback:
		if !n.toBoolean {
			p.checkResult(n.right)
		}
	case *block:
		if len(n.statements) > 0 {
			p.checkResult(n.statements[len(n.statements)-1])
		}
	case *literal, *binding, *variable, *assignment, *returnStatement:
	}
}
