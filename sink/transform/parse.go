package transform

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// Limits of an expression. docs/limits.md lists them.
const (
	maxExpressionDepth = 1000
	// maxExpressionTokens also bounds the depth of evaluation: a || b || c nests to the left.
	maxExpressionTokens = 200_000
	// Each arithmetic operator can lengthen its result, so their cost is quadratic.
	maxArithmeticOperators = 1000
	maxNumberLength        = 100
)

// parser reads an expression. Errors have the place in the text.
type parser struct {
	text string
	at   int // of the token
	token

	depth, tokenCount, operatorCount int
	patterns                         *java.PatternBudget
}

// token is a name, a number, a text, a sign, or nothing at the end.
type token struct {
	kind tokenKind
	word string // of a text: without its quotes; of a number: without its type
	of   string // the type of a number: l, d, f or nothing
	end  int
}

type tokenKind uint8

const (
	endOfText tokenKind = iota
	aName
	aNumber
	aText
	aSign
)

var tokens = regexp.MustCompile(`^(?:([A-Za-z_$][\w$]*)|(\d+(?:\.\d+)?)([LlDdFf]?)|(===|!==|==~|=~|==|!=|<=|>=|&&|\|\||\?\.|\?:|!in\b|[-+*%<>!?:.,;()\[\]]))`)

// parseExpression parses the whole text.
func parseExpression(text string, patterns *java.PatternBudget) (e expression, err error) {
	p := &parser{text: text, patterns: patterns}
	defer func() {
		if r := recover(); r != nil {
			wrong, ok := r.(parseError)
			if !ok {
				panic(r)
			}
			e, err = nil, wrong
		}
	}()
	p.next()
	if p.word == "return" && p.kind == aName {
		p.next()
	}
	e = p.choice()
	p.accept(";")
	if p.kind != endOfText {
		p.fail("this is not understood here")
	}
	return e, nil
}

// parseError says where an expression ends to be one.
type parseError struct {
	text string
	at   int
	why  string
	// limit reports that the expression exceeds a limit. Its syntax may be valid.
	limit bool
}

func (e parseError) Error() string {
	if e.limit {
		return fmt.Sprintf("at character %d: the expression exceeds the limit of %s", e.at+1, e.why)
	}
	return fmt.Sprintf("at character %d, %q: %s. Comparisons of value, value.op, value.after.<column>, value.source.<field>, key, topic and header.<name>.value are understood, with &&, ||, !, in, ?: and +",
		e.at+1, e.text[e.at:min(len(e.text), e.at+20)], e.why)
}

func (p *parser) fail(why string) { panic(parseError{text: p.text, at: p.at, why: why}) }

// checkLimit ends parsing if count exceeds limit.
func (p *parser) checkLimit(count, limit int, unit string) {
	if count > limit {
		panic(parseError{at: p.at, why: fmt.Sprintf("%d %s", limit, unit), limit: true})
	}
}

// nested calls parse one level of nesting deeper.
func (p *parser) nested(parse func() expression) expression {
	p.checkLimit(p.depth, maxExpressionDepth, "levels of nesting")
	p.depth++
	e := parse()
	p.depth--
	return e
}

// acceptArithmetic is accept for arithmetic operators, which it counts.
func (p *parser) acceptArithmetic(signs ...string) bool {
	if !p.accept(signs...) {
		return false
	}
	p.operatorCount++
	p.checkLimit(p.operatorCount, maxArithmeticOperators, "arithmetic operators")
	return true
}

func (p *parser) next() {
	p.at = p.end
	for p.at < len(p.text) && strings.ContainsRune(" \t\r\n", rune(p.text[p.at])) {
		p.at++
	}
	rest := p.text[p.at:]
	if rest == "" {
		p.token = token{end: p.at}
		return
	}
	p.tokenCount++
	p.checkLimit(p.tokenCount, maxExpressionTokens, "tokens")
	if rest[0] == '\'' || rest[0] == '"' {
		p.quoted(rest)
		return
	}
	m := tokens.FindStringSubmatch(rest)
	if m == nil {
		p.fail("this is no part of an expression")
	}
	p.token = token{word: m[0], end: p.at + len(m[0]), kind: aSign}
	switch {
	case m[1] != "":
		p.kind = aName
	case m[2] != "":
		p.checkLimit(len(m[2]), maxNumberLength, "characters in a number")
		p.kind, p.word, p.of = aNumber, m[2], strings.ToLower(m[3])
	}
}

func (p *parser) quoted(rest string) {
	var b strings.Builder
	for i := 1; i < len(rest); i++ {
		switch c := rest[i]; {
		case c == rest[0]:
			p.token = token{kind: aText, word: b.String(), end: p.at + i + 1}
			return
		case c == '\\' && i+1 < len(rest):
			i++
			letter, length := escaped(rest[i:])
			if length == 0 {
				p.at += i - 1
				p.fail("this is no letter of a text")
			}
			b.WriteString(letter)
			i += length - 1
		case c == '$' && rest[0] == '"' && i+1 < len(rest) && rest[i+1] == '{':
			p.fail("a text with ${…} is not understood: put it together with +")
		default:
			b.WriteByte(c)
		}
	}
	p.fail("the text is not closed")
}

// escaped reads what follows a backslash; its length is 0 where that is not known.
func escaped(rest string) (letter string, length int) {
	const known, meant = "ntrbf'\"\\$", "\n\t\r\b\f'\"\\$"
	if i := strings.IndexByte(known, rest[0]); i >= 0 {
		return meant[i : i+1], 1
	}
	if rest[0] != 'u' || len(rest) < 5 {
		return "", 0
	}
	code, err := strconv.ParseUint(rest[1:5], 16, 16)
	if err != nil || utf16.IsSurrogate(rune(code)) {
		return "", 0
	}
	return string(rune(code)), 5
}

// accept goes on after one of the signs.
func (p *parser) accept(signs ...string) bool {
	if p.kind != aSign && p.word != "in" || p.kind == aText || !slices.Contains(signs, p.word) {
		return false
	}
	p.next()
	return true
}

func (p *parser) expect(sign string) {
	if !p.accept(sign) {
		p.fail("want " + sign)
	}
}

func (p *parser) choice() expression { return p.nested(p.conditional) }

func (p *parser) conditional() expression {
	condition := p.or()
	switch {
	case p.accept("?:"):
		return choice{condition: condition, no: p.choice()}
	case p.accept("?"):
		yes := p.choice()
		p.expect(":")
		return choice{condition: condition, yes: yes, no: p.choice()}
	}
	return condition
}

func (p *parser) or() expression {
	e := p.and()
	for p.accept("||") {
		e = logic{left: e, right: p.and()}
	}
	return e
}

func (p *parser) and() expression {
	e := p.equality()
	for p.accept("&&") {
		e = logic{and: true, left: e, right: p.equality()}
	}
	return e
}

func (p *parser) equality() expression {
	e := p.relation()
	for {
		operator := map[string]string{"==": "==", "===": "==", "!=": "!=", "!==": "!="}[p.word]
		switch {
		case p.accept("==", "!=", "===", "!=="):
			e = infix{operator: operator, left: e, right: p.relation()}
		case p.kind == aSign && p.word == "==~":
			p.slashes()
			e = call{what: e, method: "==~", match: p.pattern()}
		default:
			return e
		}
	}
}

func (p *parser) relation() expression {
	e := p.sum()
	for {
		operator := p.word
		switch {
		case p.accept("<", "<=", ">", ">="):
			e = infix{operator: operator, left: e, right: p.sum()}
		case p.accept("in"):
			e = member{what: e, list: p.list()}
		case p.accept("!in"):
			e = member{what: e, list: p.list(), negated: true}
		default:
			return e
		}
	}
}

// slashes goes on to a regular expression, which Groovy may have between slashes.
func (p *parser) slashes() {
	start := p.end + len(p.text[p.end:]) - len(strings.TrimLeft(p.text[p.end:], " "))
	if !strings.HasPrefix(p.text[start:], "/") {
		p.next()
		return
	}
	p.at = start
	length := strings.IndexByte(p.text[start+1:], '/')
	if length < 0 {
		p.fail("the regular expression is not closed")
	}
	p.token = token{kind: aText, word: p.text[start+1 : start+1+length], end: start + length + 2}
}

// pattern reads a regular expression in quotes.
func (p *parser) pattern() *java.Rewrite {
	if p.kind != aText {
		p.fail("want a regular expression in quotes")
	}
	r, err := p.patterns.ParseRewrite(p.word, "")
	if err != nil {
		p.fail(err.Error())
	}
	p.next()
	return r
}

func (p *parser) list() (items []expression) {
	p.expect("[")
	for !p.accept("]") {
		if len(items) > 0 {
			p.expect(",")
		}
		items = append(items, p.choice())
	}
	return items
}

func (p *parser) sum() expression {
	e := p.product()
	for {
		operator := p.word
		if !p.acceptArithmetic("+", "-") {
			return e
		}
		e = infix{operator: operator, left: e, right: p.product()}
	}
}

func (p *parser) product() expression {
	e := p.unary()
	for {
		operator := p.word
		if !p.acceptArithmetic("*", "%") {
			return e
		}
		e = infix{operator: operator, left: e, right: p.unary()}
	}
}

func (p *parser) unary() expression {
	switch {
	case p.accept("!"):
		return not{what: p.nested(p.unary)}
	case p.accept("-"):
		return minus{what: p.nested(p.unary)}
	}
	return p.methods(p.primary())
}

func (p *parser) primary() expression {
	word, kind := p.word, p.kind
	switch {
	case p.accept("("):
		e := p.choice()
		p.expect(")")
		return e
	case kind == aText:
		p.next()
		return literal{shape.Text(word)}
	case kind == aNumber:
		of := p.of
		p.next()
		return literal{p.number(word, of)}
	case kind != aName:
		p.fail("a value is missing")
	}
	switch word {
	case "true", "false":
		p.next()
		return literal{shape.Flag(word == "true")}
	case "null":
		p.next()
		return literal{}
	case "value", "key", "topic", "header", "headers":
		return p.path()
	case "valueSchema", "keySchema":
		p.next()
		return p.schema(path{text: word, root: strings.TrimSuffix(word, "Schema")})
	}
	p.fail("this name is not known")
	return nil
}

// number reads a literal: an INT where it fits, a decimal with a point, or the type that
// it names.
func (p *parser) number(text, of string) shape.Value {
	whole, err := strconv.ParseInt(text, 10, 64)
	switch {
	case of == "d" || of == "f":
		f, _ := strconv.ParseFloat(text, 64)
		return shape.Real(map[string]shape.Kind{"d": shape.Float64, "f": shape.Float32}[of], f)
	case err != nil && of == "l":
		p.fail("this number has no type")
	case err != nil:
		return parseDecimal(text)
	case of == "" && whole <= math.MaxInt32:
		return shape.Integer(shape.Int32, whole)
	}
	return shape.Integer(shape.Int64, whole)
}

// path reads the fields after a part of the record.
func (p *parser) path() expression {
	start := p.at
	e := path{root: p.word}
	for p.next(); ; {
		e.text = strings.TrimSpace(p.text[start:p.at])
		switch {
		case p.kind == aSign && p.word == "[":
			p.next()
			if p.kind != aText {
				p.fail("want the name of a field in quotes")
			}
			e.steps = append(e.steps, pathStep{name: p.word})
			p.next()
			p.expect("]")
		case p.kind == aSign && (p.word == "." || p.word == "?."):
			before := *p
			safe := p.word == "?."
			p.next()
			name := p.word
			if p.kind != aName && p.kind != aText {
				p.fail("want the name of a field")
			}
			p.next()
			if p.kind != aSign || p.word != "(" {
				e.steps = append(e.steps, pathStep{name: name, safe: safe})
				continue
			}
			switch name {
			case "get", "getString", "getStruct", "getInt8", "getInt16", "getInt32", "getInt64", "getFloat32", "getFloat64", "getBoolean":
				e.steps = append(e.steps, pathStep{name: p.argument(), safe: safe})
			case "schema":
				p.expect("(")
				p.expect(")")
				return p.schema(e)
			default:
				*p = before
				return e
			}
		default:
			return e
		}
	}
}

// argument reads a name in parentheses and quotes.
func (p *parser) argument() string {
	p.expect("(")
	if p.kind != aText {
		p.fail("want the name of a field in quotes")
	}
	name := p.word
	p.next()
	p.expect(")")
	return name
}

// schema reads what is asked of a schema: field('name') or name().
func (p *parser) schema(of path) expression {
	p.expect(".")
	switch word := p.word; word {
	case "field":
		p.next()
		return schemaOf{path: of, field: p.argument()}
	case "name":
		p.next()
		p.expect("(")
		p.expect(")")
		return schemaOf{path: of}
	}
	p.fail("of a schema .field('name') and .name() are understood")
	return nil
}

// methods of texts, by how many arguments they take.
var methods = map[string]int{
	"startsWith": 1, "endsWith": 1, "contains": 1, "includes": 1, "equals": 1, "equalsIgnoreCase": 1, "matches": 1,
	"toLowerCase": 0, "toUpperCase": 0, "trim": 0, "isEmpty": 0, "size": 0, "length": 0,
}

func (p *parser) methods(e expression) expression {
	for {
		safe := p.word == "?."
		if !p.accept(".", "?.") {
			return e
		}
		name := p.word
		count, ok := methods[name]
		if !ok {
			p.fail("this method is not known")
		}
		p.next()
		if name == "length" && (p.kind != aSign || p.word != "(") { // JavaScript's
			e = call{what: e, method: name, safe: safe}
			continue
		}
		p.expect("(")
		c := call{what: e, method: name, safe: safe}
		switch {
		case name == "matches":
			c.match = p.pattern()
		case count == 1:
			c.arg = p.choice()
		}
		p.expect(")")
		e = c
	}
}
