package expression

import "slices"

// parsePostfix reads the property accesses, subscripts and method calls that follow an operand.
func (p *parser) parsePostfix(n node, start int) node {
	for behindSafe := false; ; {
		safe := p.is("?.", "?[")
		var link *operation
		switch {
		case p.is(".", "?."):
			p.next()
			link = p.parseMember(n, start)
		case p.is("[", "?[") && !p.startsLine:
			link = p.parseSubscript(n, start)
		default:
			return n
		}
		switch {
		case p.language != Groovy:
			link.safe, link.shortCircuits = safe, behindSafe
		// In Groovy, null?.f(x).g() skips only f. It still evaluates x and calls g.
		case safe:
			link.apply, link.operator = keepingNull(link.apply), "?"+link.operator
		}
		n, behindSafe = link, behindSafe || safe
	}
}

func (p *parser) parseSubscript(receiver node, start int) *operation {
	position := p.start
	p.openBracket(p.text)
	index := p.parseExpression()
	p.closeBracket("]")
	if p.language != Groovy {
		return p.newOperation(start, jsProperty, receiver, index)
	}
	if name, ok := index.(*literal); ok {
		p.checkProperty(receiver, string(name.value.bytes), position)
	}
	return p.newOperation(start, groovySubscript, receiver, index).named("[]")
}

// parseMember reads the property or the method call after a dot.
func (p *parser) parseMember(receiver node, start int) *operation {
	position, name := p.start, p.text
	switch {
	case p.kind == tokenName:
		p.next()
	case p.kind == tokenQuote && p.language == Groovy && name != "/":
		quoted, ok := p.parseString().(*literal)
		if !ok {
			p.failAt(position, "a field name after a dot cannot contain ${…}; write get(…) for a computed field name")
		}
		name = string(quoted.value.bytes)
	default:
		p.fail("expected the name of a field or method")
	}
	switch {
	case p.is("(") && !p.startsLine:
		operands := append([]node{receiver}, p.parseList("(", ")")...)
		return p.newOperation(start, p.resolveMethod(name, operands, position), operands...).named("." + name + "()")
	case p.language != Groovy:
		return p.newOperation(start, jsProperty, receiver, &literal{stringValue([]byte(name))})
	}
	p.checkProperty(receiver, name, position)
	return p.newOperation(start, groovyProperty, receiver, &literal{stringValue([]byte(name))}).named(".")
}

// checkProperty rejects a name that Groovy resolves by reflection instead of as a field.
func (p *parser) checkProperty(receiver node, name string, position int) {
	if b, ok := receiver.(*binding); ok && b.name == "header" {
		return
	}
	if slices.Contains(reflectedProperties, name) {
		p.failAt(position, "Groovy reads this name as a property of the Java object; write get('%s') for the field", name)
	}
}

// resolveMethod returns the function of a method. operands[0] is the receiver.
func (p *parser) resolveMethod(name string, operands []node, position int) function {
	arguments := len(operands) - 1
	if p.language == Groovy {
		if apply := p.resolveRegexpMethod(name, operands, position); apply != nil {
			return apply
		}
	}
	for _, m := range methods {
		if m.name != name || m.languages&p.language == 0 {
			continue
		}
		if arguments < m.minArguments || arguments > m.maxArguments {
			p.failAt(position, "unsupported number of arguments for %s", name)
		}
		return m.call
	}
	if p.language == Groovy {
		p.failAt(position, "unsupported method; see docs/reference/transforms.md#expressions")
	}
	p.failAt(position, "unsupported method in JavaScript; see docs/reference/transforms.md#expressions")
	return nil
}

// resolveRegexpMethod returns the implementation of a method that uses a regular expression,
// such as matches or split, and compiles its pattern. It returns nil for other methods.
func (p *parser) resolveRegexpMethod(name string, operands []node, position int) function {
	switch arguments := len(operands) - 1; {
	case name == "matches" && arguments == 1:
		return matchesMethod(p.compilePattern(operands[1], position))
	case name == "split" && (arguments == 1 || arguments == 2):
		return splitMethod(p.compilePattern(operands[1], position))
	case (name == "replaceAll" || name == "replaceFirst") && arguments == 2:
		pattern, replacement := p.literalString(operands[1], position), p.literalString(operands[2], position)
		rewrite, err := p.patterns.ParseRewrite(pattern, replacement)
		if err != nil {
			p.failAt(position, "%v", err)
		}
		return replaceMethod(rewrite, pattern, replacement, name == "replaceAll")
	case name == "find" && arguments == 0:
		// In Groovy, each find() on a stored Matcher continues after the previous match. This
		// package keeps no such state, so it allows find() only directly on the result of =~.
		if receiver, ok := operands[0].(*operation); !ok || receiver.opaque != classMatcher {
			p.failAt(position, "find() is supported only as (a =~ b).find()")
		}
		return func(_ *frame, args []value) (value, error) { return booleanValue(args[0].flag), nil }
	}
	return nil
}
