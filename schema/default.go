package schema

import "strings"

// read parses the value after DEFAULT and returns the number of tokens consumed.
func (d *Default) read(tokens []token) int {
	*d = Default{Kind: DefaultExpression}
	switch {
	case len(tokens) == 0:
		return 0
	case tokens[0].is("("):
		return parenLen(tokens)
	case startsWith(tokens, "NULL"):
		d.Kind = DefaultNull
		return 1
	case nowLen(tokens) > 0:
		d.Kind = DefaultNow
		return nowLen(tokens)
	}
	if n := d.readLiteral(tokens); n > 0 {
		d.Kind = DefaultLiteral
		return n
	}
	return expressionLen(tokens)
}

// readLiteral parses a literal with an optional character set introducer, sign or type prefix.
// It returns the number of tokens consumed, or 0 if there is no literal.
func (d *Default) readLiteral(tokens []token) int {
	n, sign := 0, ""
	switch {
	case tokens[0].isAny("DATE", "TIME", "TIMESTAMP"), tokens[0].kind == tokenWord && strings.HasPrefix(tokens[0].text, "_"):
		n = 1
	case tokens[0].isAny("-", "+"):
		n, sign = 1, strings.TrimPrefix(tokens[0].text, "+")
	case tokens[0].isAny("TRUE", "FALSE"):
		d.Text = tokens[0].text
		return 1
	}
	if n >= len(tokens) {
		return 0
	}
	if tokens[n].kind == tokenNumber {
		d.Text = sign + tokens[n].text
		return n + 1
	}
	start := n
	for ; n < len(tokens) && tokens[n].kind == tokenString; n++ {
		d.Text += tokens[n].text
	}
	if d.Quoted = n > start; !d.Quoted {
		return 0
	}
	return n
}

// nowLen returns the number of tokens in a leading CURRENT_TIMESTAMP or a synonym, or 0 if
// there is none.
func nowLen(tokens []token) int {
	if len(tokens) == 0 || !tokens[0].isAny("CURRENT_TIMESTAMP", "NOW", "LOCALTIME", "LOCALTIMESTAMP") {
		return 0
	}
	return 1 + parenLen(tokens[1:])
}

// expressionLen returns the number of tokens in a function call or NEXT VALUE FOR, which
// MariaDB accepts as a default without parentheses.
func expressionLen(tokens []token) int {
	n := 0
	if startsWith(tokens, "NEXT", "VALUE", "FOR") {
		n = 3
	}
	n += nameLen(tokens[n:])
	return n + parenLen(tokens[n:])
}
