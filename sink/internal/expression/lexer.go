package expression

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
)

// Limits of the source text. docs/reference/limits.md lists the main ones.
const (
	maxDepth = 1000
	// maxTokens limits the length of an expression. It thereby also limits the recursion depth
	// of evaluation, because a chain such as a || b || c nests one level per operator.
	maxTokens              = 200_000
	maxArithmeticOperators = 1000
	maxNumberLength        = 100
)

type tokenKind uint8

const (
	tokenEnd tokenKind = iota
	tokenName
	tokenNumber
	tokenQuote // the opening delimiter of a string; the parser reads the rest
	tokenSymbol
)

type token struct {
	kind       tokenKind
	text       string
	start, end int
	// startsLine is set if a line break that can end a statement precedes the token.
	startsLine bool
}

// tokenPattern has one capture group for each tokenKind. It also matches unsupported operators.
// Otherwise <<, for example, would be read as two < tokens.
var tokenPattern = regexp.MustCompile(`^(?:([A-Za-z_$][\w$]*)` +
	`|(0[xXbB]\w*|(?:\d[\d_]*(?:\.\d[\d_]*)?|\.\d[\d_]*)(?:[eE][-+]?\d+)?\w*)` +
	"|(['\"`])" +
	`|(===|!==|==~|=~|<=>|<\.\.<?|\.\.<?|[-+*/%=!<>?]=|&&|\|\||\?\?\.?|\?[.:\[]|!in\b|!instanceof\b|\+\+|--|\*[*.]|<<|>>|->|[-+*/%<>!?:.,;=(){}\[\]]))`)

// keywords are Groovy's reserved words, other than the literals.
var keywords = strings.Fields(`abstract as assert boolean break byte case catch char class const continue def
	default do double else enum extends final finally float for goto if implements import in instanceof int
	interface long native new package private protected public return short static
	strictfp super switch synchronized this threadsafe throw throws trait transient try var void volatile while yield`)

// lexer splits the source into tokens. It reports an error by a panic with a *syntaxError.
type lexer struct {
	source   string
	language Language
	token        // the current token
	previous int // end offset of the previous token
	brackets int // number of open ( and [; line breaks inside them are ignored
	tokens   int
}

// syntaxError reports source text that is invalid, unsupported or beyond a limit.
type syntaxError struct {
	message string
	reason  string // message without the position
	offset  int
}

func (e *syntaxError) Error() string { return e.message }

func (*syntaxError) Problem() problem.Kind {
	return problem.Kind{Code: "config.expression"}
}

func (l *lexer) failAt(position int, format string, args ...any) {
	reason := fmt.Sprintf(format, args...)
	panics.Abort(&syntaxError{fmt.Sprintf("cannot parse the expression at character %d: %s", position+1, reason), reason, position})
}

func (l *lexer) fail(format string, args ...any) { l.failAt(l.start, format, args...) }

func (l *lexer) checkLimit(count, limit int, unit string) {
	if count > limit {
		reason := fmt.Sprintf("the expression exceeds the limit of %d %s", limit, unit)
		panics.Abort(&syntaxError{fmt.Sprintf("at character %d: %s", l.start+1, reason), reason, l.start})
	}
}

func (l *lexer) countToken() {
	l.tokens++
	l.checkLimit(l.tokens, maxTokens, "tokens")
}

// next advances to the next token.
func (l *lexer) next() {
	afterOperand := l.endsOperand()
	l.previous = l.end
	start, lineBreak := l.skipSpace(l.end)
	l.token = token{start: start, end: start, startsLine: lineBreak && l.brackets == 0 && l.language == Groovy}
	if start == len(l.source) {
		return
	}
	l.countToken()
	if l.source[start] == '/' && !afterOperand {
		l.kind, l.text, l.end = tokenQuote, "/", start+1
		return
	}
	groups := tokenPattern.FindStringSubmatch(l.source[start:])
	if groups == nil {
		l.fail("unsupported character")
	}
	l.kind, l.text = tokenKind(1+slices.Index(groups[1:], groups[0])), groups[0]
	if l.language != Groovy && l.text == "?[" {
		l.text = "?"
	}
	l.end = start + len(l.text)
}

// endsOperand reports whether a slash after the current token is a division.
func (l *lexer) endsOperand() bool {
	if l.kind == tokenName {
		return l.language != Groovy || !slices.Contains(keywords, l.text)
	}
	return l.kind == tokenNumber || l.kind == tokenQuote || l.is(")", "]", "}")
}

// skipSpace skips white space and comments.
func (l *lexer) skipSpace(at int) (end int, lineBreak bool) {
	for at < len(l.source) {
		switch rest := l.source[at:]; {
		case rest[0] == '\n' || rest[0] == '\r':
			at, lineBreak = at+1, true
		case rest[0] == ' ' || rest[0] == '\t':
			at++
		case strings.HasPrefix(rest, "//"):
			length := strings.IndexAny(rest, "\r\n\u2028\u2029")
			if length < 0 {
				length = len(rest)
			}
			at += length
		case strings.HasPrefix(rest, "/*"):
			comment, after, closed := strings.Cut(rest[2:], "*/")
			if !closed {
				l.failAt(at, "unterminated comment")
			}
			// Do not set lineBreak for line breaks inside the comment. In Groovy, code directly
			// after the closing */ continues the statement.
			at += len(comment) + len("/**/")
			if after = strings.TrimLeft(after, " \t"); strings.HasPrefix(after, "/*") && strings.ContainsAny(comment, "\r\n") {
				l.failAt(at, "a comment directly after a multi-line comment is not supported; start the second comment on a new line")
			}
		default:
			return at, lineBreak
		}
	}
	return at, lineBreak
}

// is reports whether the current token is one of the given symbols or words.
func (l *lexer) is(texts ...string) bool {
	return (l.kind == tokenSymbol || l.kind == tokenName) && slices.Contains(texts, l.text)
}

// accept skips the current token if it is the given symbol or word.
func (l *lexer) accept(text string) bool {
	if !l.is(text) {
		return false
	}
	l.next()
	return true
}

func (l *lexer) expect(text string) {
	if !l.accept(text) {
		l.fail("expected %s", text)
	}
}

// openBracket skips an opening parenthesis or bracket.
func (l *lexer) openBracket(text string) {
	l.brackets++
	l.expect(text)
}

// closeBracket skips a closing parenthesis or bracket.
func (l *lexer) closeBracket(text string) {
	l.brackets--
	l.expect(text)
}
