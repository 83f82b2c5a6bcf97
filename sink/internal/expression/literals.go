package expression

import (
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"cdcd/internal/base/java"
)

var (
	integerLiteral = regexp.MustCompile(`^(0[xX][[:xdigit:]](?:_*[[:xdigit:]])*|0[bB][01](?:_*[01])*|0(?:_*[0-7])*|[1-9](?:_*\d)*)([iIlLgG]?)$`)
	decimalLiteral = regexp.MustCompile(`^((?:0|[1-9](?:_*\d)*)?(?:\.\d(?:_*\d)*)?(?:[eE][-+]?\d+)?)([fFdDgG]?)$`)
	// interpolatedName matches the name after the dollar sign in "$name".
	interpolatedName = regexp.MustCompile(`^[A-Za-z_]\w*`)
)

// parseNumber reads a number literal. A minus sign is part of the literal, because it affects
// the Java type: -2147483648 is an Integer, but 2147483648 is a Long.
func (p *parser) parseNumber(sign string) value {
	p.checkLimit(len(p.text), maxNumberLength, "characters in a number")
	var v value
	var suffix string
	if m := integerLiteral.FindStringSubmatch(p.text); m != nil {
		n, _ := new(big.Int).SetString(sign+strings.ReplaceAll(m[1], "_", ""), 0)
		v, suffix = p.integerOf(n, strings.ToLower(m[2])), m[2]
	} else if m := decimalLiteral.FindStringSubmatch(p.text); m != nil {
		v, suffix = p.fractionOf(sign+strings.ReplaceAll(m[1], "_", ""), strings.ToLower(m[2])), m[2]
	} else {
		p.fail("invalid number literal")
	}
	if p.language != Groovy {
		if suffix != "" || strings.Contains(p.text, "_") {
			p.fail("invalid number literal: type suffixes and underscores are supported only in Groovy")
		}
		v = doubleValue(v.toFloat())
	}
	p.next()
	return v
}

func (p *parser) integerOf(n *big.Int, suffix string) value {
	fitsInteger := n.IsInt64() && n.Int64() >= math.MinInt32 && n.Int64() <= math.MaxInt32
	switch {
	case fitsInteger && (suffix == "" || suffix == "i"):
		return integralValue(classInteger, n.Int64())
	case n.IsInt64() && (suffix == "" || suffix == "l"):
		return integralValue(classLong, n.Int64())
	case suffix != "" && suffix != "g":
		p.fail("the number is out of range")
	}
	return bigNumber(classBigInteger, n, 0)
}

func (p *parser) fractionOf(text, suffix string) value {
	if suffix == "d" || suffix == "f" {
		c, bits := classDouble, 64
		if suffix == "f" {
			c, bits = classFloat, 32
		}
		x, err := strconv.ParseFloat(text, bits)
		if err != nil {
			p.fail("the number is out of range")
		}
		return floatingValue(c, x)
	}
	v, err := parseDecimal(text)
	if err != nil {
		p.fail("the number is out of range")
	}
	return v
}

// parseString reads a string literal. The current token must be its opening delimiter.
func (p *parser) parseString() node {
	start, quote := p.start, p.text[0]
	interpolates := p.checkQuote(quote)
	var text []byte
	var parts []node
	at := p.end
	for ; at >= len(p.source) || p.source[at] != quote; at++ {
		if at >= len(p.source) || p.source[at] == '\n' || p.source[at] == '\r' {
			p.failAt(start, "unterminated string")
		}
		switch c := p.source[at]; {
		case c == '\\' && quote == '/':
			text, at = p.appendSlashyEscape(text, at)
		case c == '\\':
			text, at = p.appendEscape(text, at)
		case c == '$' && interpolates && p.startsInterpolation(at, quote):
			parts = append(parts, &literal{stringValue(text)}, p.parseInterpolation(at))
			text, at = nil, p.end-1
		default:
			text = append(text, c)
		}
	}
	p.token = token{kind: tokenQuote, start: start, end: at + 1}
	p.next()
	last := stringValue(text)
	if parts == nil {
		last.flag = true // marks the string as interned, as Java literals are
		return &literal{last}
	}
	if p.language != Groovy {
		return p.newOperation(start, jsTemplate, append(parts, &literal{last})...)
	}
	template := p.newOperation(start, interpolate, append(parts, &literal{last})...)
	template.opaque = classGString
	return template
}

// checkQuote fails on a string delimiter that is not supported in the language: a backtick in
// Groovy, or a slash in JavaScript. It reports whether the string can contain ${…}
// expressions.
func (p *parser) checkQuote(quote byte) (interpolates bool) {
	switch {
	case p.language == Groovy && quote == '`':
		p.fail("unsupported character")
	case p.language == Groovy:
		return quote != '\''
	case quote == '/':
		p.fail("regular expressions are supported only in Groovy")
	}
	return quote == '`'
}

// appendEscape decodes the escape sequence at a backslash, and returns the position of its last byte.
func (p *parser) appendEscape(text []byte, at int) ([]byte, int) {
	const letters, meanings = "ntrbf'\"\\$", "\n\t\r\b\f'\"\\$"
	rest := p.source[at+1:]
	if i := strings.Index(letters, rest[:min(1, len(rest))]); i >= 0 && rest != "" {
		return append(text, meanings[i]), at + 1
	}
	if len(rest) >= len("u0000") && rest[0] == 'u' {
		// Reject \u005C, because Groovy would treat the resulting backslash as the start of
		// another escape.
		if unit, err := strconv.ParseUint(rest[1:5], 16, 16); err == nil && unit != '\\' {
			return appendString(text, java.AppendChar(nil, uint16(unit))), at + 5
		}
	}
	p.failAt(at, "unsupported escape sequence")
	return nil, 0
}

// appendSlashyEscape is like appendEscape, but for Groovy's /…/ strings, in which only \/ and
// \u are escape sequences.
func (p *parser) appendSlashyEscape(text []byte, at int) ([]byte, int) {
	switch rest := p.source[at+1:]; {
	case strings.HasPrefix(rest, "/"):
		return append(text, '/'), at + 1
	case strings.HasPrefix(rest, "u"):
		return p.appendEscape(text, at)
	case strings.HasPrefix(rest, `\`) && !strings.HasPrefix(rest, `\/`):
		return append(text, `\\`...), at + 1
	}
	return append(text, '\\'), at
}

// startsInterpolation reports whether the dollar sign at p.source[at] starts an interpolated
// expression.
func (p *parser) startsInterpolation(at int, quote byte) bool {
	rest := p.source[at+1:]
	switch {
	case strings.HasPrefix(rest, "{"):
		return true
	case p.language != Groovy:
		return false
	case interpolatedName.MatchString(rest):
		return true
	case quote == '"' || (rest != "" && rest[0] >= 0x80):
		p.failAt(at, `expected a name or { after $; write \$ for a dollar sign`)
	}
	return false
}

// parseInterpolation reads ${expression} or $name.property. It leaves p.end at the end of it.
func (p *parser) parseInterpolation(at int) node {
	if p.source[at+1] == '{' {
		outer := p.brackets
		p.brackets = 0
		p.token = token{kind: tokenSymbol, text: "{", start: at + 1, end: at + 2}
		p.next()
		n := p.parseExpression()
		if !p.is("}") {
			p.fail("expected }")
		}
		p.brackets = outer
		return n
	}
	name := interpolatedName.FindString(p.source[at+1:])
	p.start, p.end = at, at+1+len(name)
	p.countToken()
	n := p.resolveName(name)
	for strings.HasPrefix(p.source[p.end:], ".") {
		if name = interpolatedName.FindString(p.source[p.end+1:]); name == "" {
			break
		}
		p.countToken()
		p.end += 1 + len(name)
		p.previous = p.end
		p.checkProperty(n, name, at)
		n = p.newOperation(at, groovyProperty, n, &literal{stringValue([]byte(name))})
	}
	if rest := strings.TrimPrefix(p.source[p.end:], "."); rest != "" && rest[0] >= 0x80 {
		p.failAt(at, "$name is ambiguous here; write ${…} before a character that is not ASCII") // the character could be part of the name
	}
	return n
}
