package signalcheck

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"cdcd/schema"
)

var (
	errFunction = errors.New("calls a function")
	errSubquery = errors.New("contains a subquery")
	errDepth    = errors.New("is nested too deeply")
	errSelect   = errors.New("does not have the form SELECT * FROM database.table WHERE condition")
)

// maxDepth limits the nesting of parentheses.
const maxDepth = 100

// bareFunction matches the functions that need no parentheses. The server calls one even if a
// column has its name.
var bareFunction = regexp.MustCompile(`^(?i:current_(date|time|timestamp|user|role|path)|localtime(stamp)?|utc_(date|time|timestamp)|sysdate|rownum)$`)

// reference is a name that a filter uses. The qualifiers are optional.
type reference struct {
	database, table, column string
	mayBeString             bool // the name is in double quotes
}

// filter holds the names that a parsed filter refers to.
type filter struct {
	from       schema.ID // the table of a SELECT
	references []reference
}

// parseFilter parses the filter of an incremental snapshot, which is an expression, or that of a
// blocking snapshot, which is a select. Precedence is ignored, because it changes no reference.
// Errors do not quote the text, which may contain row values.
//
//	select     = SELECT * FROM name.name [WHERE expression] [ORDER BY order {, order}] [LIMIT literal] [;]
//	order      = column [ASC | DESC]
//	expression = operand {operator operand | IS [NOT] constant | [NOT] IN list}
//	operand    = {prefix} (literal | constant | column | list)
//	column     = [[name.]name.]name
//	list       = ( expression {, expression} )
func parseFilter(sql string, blocking bool) (filter, error) {
	p := &parser{lexer: lexer{rest: sql}, seen: map[reference]bool{}}
	p.advance()
	if blocking {
		p.parseSelect()
	} else {
		p.parseExpression()
	}
	if p.token.kind != end {
		p.fail(errSyntax)
	}
	return p.filter, p.err
}

// parser is a recursive descent parser. After an error it sees only the end of the input.
type parser struct {
	filter

	lexer lexer
	token token
	err   error
	depth int
	seen  map[reference]bool
}

func (p *parser) fail(err error) { p.err, p.token = cmp.Or(p.err, err), token{} }

func (p *parser) advance() {
	var err error
	if p.token, err = p.lexer.next(); err != nil || p.err != nil {
		p.fail(err)
	}
}

// at reports whether the current token is one of the keywords or symbols.
func (p *parser) at(texts ...string) bool {
	// Equal lengths exclude the non-ASCII letters that fold to ASCII ones.
	return (p.token.kind == word || p.token.kind == symbol) && slices.ContainsFunc(texts, func(text string) bool {
		return len(text) == len(p.token.text) && strings.EqualFold(text, p.token.text)
	})
}

// accept consumes the current token if it is one of the keywords or symbols.
func (p *parser) accept(texts ...string) bool {
	found := p.at(texts...)
	if found {
		p.advance()
	}
	return found
}

func (p *parser) expect(texts ...string) {
	if !p.accept(texts...) {
		p.fail(errSyntax)
	}
}

func (p *parser) parseSelect() {
	var table []string
	if p.accept("SELECT") && p.accept("*") && p.accept("FROM") {
		table = p.parseQualifiedName()
	}
	if len(table) != 2 {
		p.fail(errSelect)
		return
	}
	p.from = schema.ID{Database: table[0], Name: table[1]}
	if p.accept("WHERE") {
		p.parseExpression()
	}
	if p.accept("ORDER") {
		p.expect("BY")
		for more := true; more; more = p.accept(",") {
			p.parseColumn() // a number would select any column
			p.accept("ASC", "DESC")
		}
	}
	if p.accept("LIMIT") && !p.acceptLiteral() {
		p.fail(errSyntax)
	}
	p.accept(";")
	if p.token.kind != end {
		p.fail(errSelect)
	}
}

func (p *parser) parseExpression() {
	p.parseOperand()
	for {
		negated := p.accept("NOT")
		switch {
		case p.accept("IN"):
			p.expect("(")
			p.parseList()
		case p.accept("LIKE", "REGEXP", "RLIKE", "BETWEEN"):
			p.parseOperand()
		case negated:
			p.fail(errSyntax)
		case p.accept("IS"):
			p.accept("NOT")
			p.expect("NULL", "TRUE", "FALSE", "UNKNOWN")
		case p.accept("AND", "OR", "XOR", "&&", "||", "=", "<=>", "<>", "!=", "<", "<=", ">", ">=", "ESCAPE",
			"+", "-", "*", "/", "%", "DIV", "MOD", "&", "|", "^", "<<", ">>", "->", "->>"):
			p.parseOperand()
		default:
			return
		}
	}
}

func (p *parser) parseOperand() {
	for more := true; more; {
		more = p.accept("NOT", "BINARY", "!", "-", "+", "~")
	}
	switch t := p.token; {
	case p.acceptLiteral(), p.accept("NULL", "TRUE", "FALSE"):
	case p.accept("("):
		p.parseList()
	case p.at("SELECT", "TABLE", "VALUES", "WITH", "EXISTS"):
		p.fail(errSubquery)
	case t.kind == doubleQuoted:
		p.addReference(reference{column: t.text, mayBeString: true})
		p.advance()
	default:
		p.parseColumn()
	}
}

// parseColumn parses a column, or a typed literal such as DATE '2026-01-01'.
func (p *parser) parseColumn() {
	if p.token.kind == word && bareFunction.MatchString(p.token.text) {
		p.fail(errFunction)
	}
	typed := p.at("DATE", "TIME", "TIMESTAMP")
	parts := p.parseQualifiedName()
	switch {
	case len(parts) == 0, len(parts) > 3:
		p.fail(errSyntax)
	case p.at("("):
		p.fail(errFunction)
	case typed && len(parts) == 1 && p.acceptLiteral():
	default:
		parts = append(make([]string, 3-len(parts), 3), parts...)
		p.addReference(reference{database: parts[0], table: parts[1], column: parts[2]})
	}
}

// parseList parses a list after its opening parenthesis.
func (p *parser) parseList() {
	if p.depth++; p.depth > maxDepth {
		p.fail(errDepth)
	}
	for more := true; more; more = p.accept(",") {
		p.parseExpression()
	}
	p.expect(")")
	p.depth--
}

// parseQualifiedName returns the parts of a name, or nil if there is none.
func (p *parser) parseQualifiedName() (parts []string) {
	for more := true; more; more = p.accept(".") {
		if (p.token.kind != word && p.token.kind != quotedName) || p.token.text == "" {
			return nil
		}
		parts = append(parts, p.token.text)
		p.advance()
	}
	return parts
}

func (p *parser) acceptLiteral() bool {
	found := p.token.kind == literal
	if found {
		p.advance()
	}
	return found
}

func (p *parser) addReference(r reference) {
	if !p.seen[r] {
		p.seen[r], p.references = true, append(p.references, r)
	}
}
