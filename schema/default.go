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
	if len(tokens) > 3 && tokens[0].is("{") && tokens[1].isAny("D", "T", "TS") && tokens[2].kind == tokenString && tokens[3].is("}") {
		d.Kind, d.Text, d.Quoted = DefaultLiteral, tokens[2].text, true // an ODBC literal
		return 4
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
	if len(tokens) == 0 || (!tokens[0].isAny("CURRENT_TIMESTAMP", "LOCALTIME", "LOCALTIMESTAMP") && !startsWith(tokens, "NOW", "(")) {
		return 0
	}
	return 1 + parenLen(tokens[1:])
}

// expressionLen returns the number of tokens in an expression that MariaDB accepts as a default
// without parentheses. Source: MariaDB sql/sql_yacc.yy, rule "column_default_non_parenthesized_expr".
func expressionLen(tokens []token) int {
	n := 0
	switch {
	case startsWith(tokens, "CASE"):
		return caseLen(tokens)
	case startsWith(tokens, "{"): // an ODBC escape, such as {fn abs(1)}
		return indexAny(tokens, "}") + 1
	case startsWith(tokens, "@", "@"):
		n = 2
	case startsWith(tokens, "@"):
		return variableLen(tokens)
	case startsWith(tokens, "NEXT", "VALUE", "FOR"), startsWith(tokens, "PREVIOUS", "VALUE", "FOR"):
		n = 3
	}
	n += columnLen(tokens[n:])
	return n + parenLen(tokens[n:])
}

// caseLen returns the number of tokens in a leading CASE ... END, or 0 if it does not end.
func caseLen(tokens []token) int {
	depth := 0
	for i := 0; i < len(tokens); i += max(parenLen(tokens[i:]), 1) {
		switch {
		case tokens[i].is("CASE"):
			depth++
		// A column may be named "end", but an operand does not follow another.
		case tokens[i].is("END") && !needsOperand(tokens[i-1]):
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}
	return 0
}

// needsOperand reports whether an expression cannot end with t.
func needsOperand(t token) bool {
	return (t.kind == tokenOp && !t.isAny(")", "}")) ||
		t.isAny("CASE", "WHEN", "THEN", "ELSE", "AND", "OR", "XOR", "NOT", "DIV", "MOD", "LIKE", "BETWEEN", "REGEXP", "RLIKE", "INTERVAL", "BINARY")
}

// variableLen returns the number of tokens in a leading user variable, whose name may contain dots.
func variableLen(tokens []token) int {
	n := min(2, len(tokens))
	for n < len(tokens) && !tokens[n].gap && tokens[1].kind != tokenString && (tokens[n].is(".") || tokens[n].kind != tokenOp) {
		n++
	}
	return n
}
