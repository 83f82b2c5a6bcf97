package syntax

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

type tokenKind int

const (
	endToken tokenKind = iota
	wordToken
	symbolToken
	quotedToken // a backquoted identifier
	stringToken
	numberToken
)

// parser reads one token ahead. Copying it saves its position.
type parser struct {
	dialect    catalog.Dialect
	input      string
	kind       tokenKind
	token      string
	start, end int  // the token's offsets
	executable bool // inside an executable comment
}

func (p *parser) unexpected() error {
	return sqlerr.Unsupported("syntax near %.40q", p.input[p.start:])
}

// next consumes the current token and returns its text.
func (p *parser) next() string {
	previous := p.token
	p.skipSpace()
	p.start = p.end
	switch rest := p.input[p.end:]; {
	case rest == "":
		p.kind, p.token = endToken, ""
	case rest[0] == '`':
		p.kind, p.token = quotedToken, p.scanQuoted()
	case rest[0] == '\'' || rest[0] == '"':
		p.kind, p.token = stringToken, p.scanQuoted()
	case strings.HasPrefix(rest, "x'") || strings.HasPrefix(rest, "X'"):
		p.end++
		decoded, err := hex.DecodeString(p.scanQuoted())
		if err != nil {
			panic(p.unexpected())
		}
		p.kind, p.token = stringToken, string(decoded)
	case isDigit(rest[0]):
		p.kind, p.token = numberToken, p.scanWhile(isWordByte)
	case isWordByte(rest[0]):
		p.kind, p.token = wordToken, p.scanWhile(isWordByte)
	case isComparisonByte(rest[0]):
		p.kind, p.token = symbolToken, p.scanWhile(isComparisonByte)
	default:
		p.kind, p.token = symbolToken, rest[:1]
		p.end++
	}
	return previous
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isComparisonByte(c byte) bool { return c == '<' || c == '=' || c == '>' || c == '!' }

func isWordByte(c byte) bool {
	return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || isDigit(c) || c == '_' || c == '$' || c >= utf8.RuneSelf
}

func (p *parser) scanWhile(match func(byte) bool) string {
	start := p.end
	for p.end < len(p.input) && match(p.input[p.end]) {
		p.end++
	}
	return p.input[start:p.end]
}

func (p *parser) scanQuoted() string {
	quote := p.input[p.end]
	text := make([]byte, 0, 64)
	for p.end++; p.end < len(p.input); p.end++ {
		c, more := p.input[p.end], p.end+1 < len(p.input)
		switch {
		case c == quote:
			if p.end++; !more || p.input[p.end] != quote {
				return string(text)
			}
		case c == '\\' && quote != '`' && more:
			p.end++
			c = p.input[p.end]
			if i := strings.IndexByte("0bnrtZ", c); i >= 0 {
				c = "\x00\b\n\r\t\x1a"[i]
			} else if c == '%' || c == '_' {
				text = append(text, '\\')
			}
		}
		text = append(text, c)
	}
	panic(p.unexpected())
}

func (p *parser) skipSpace() {
	for p.end < len(p.input) {
		switch rest := p.input[p.end:]; {
		case rest[0] <= ' ':
			p.end++
		case rest[0] == '#' || strings.HasPrefix(rest, "-- "):
			p.scanWhile(func(c byte) bool { return c != '\n' })
		case p.executable && strings.HasPrefix(rest, "*/"):
			p.end, p.executable = p.end+2, false
		case strings.HasPrefix(rest, "/*"):
			p.enterComment(rest)
		default:
			return
		}
	}
}

// enterComment skips a comment, or only its prefix if the server executes it.
func (p *parser) enterComment(rest string) {
	forMariaDB := p.dialect.MariaDB && strings.HasPrefix(rest, "/*M!")
	if forMariaDB || strings.HasPrefix(rest, "/*!") {
		p.end += strings.IndexByte(rest, '!') + 1
		version, _ := strconv.Atoi(p.scanWhile(isDigit))
		ignored := p.dialect.MariaDB && !forMariaDB && 50700 <= version && version <= 99999
		if p.executable = version <= p.dialect.VersionNumber() && !ignored; p.executable {
			return
		}
	}
	length := strings.Index(p.input[p.end:], "*/")
	if length < 0 {
		panic(p.unexpected())
	}
	p.end += length + 2
}

// accept consumes a phrase of keywords and symbols, separated by spaces, if all of it follows.
func (p *parser) accept(phrase string) bool {
	n := len(p.token)
	if (p.kind != wordToken && p.kind != symbolToken) || n > len(phrase) || (n < len(phrase) && phrase[n] != ' ') || !strings.EqualFold(p.token, phrase[:n]) {
		return false
	}
	saved := *p
	p.next()
	if n == len(phrase) || p.accept(phrase[n+1:]) {
		return true
	}
	*p = saved
	return false
}

// acceptAny consumes and returns the first phrase that follows, or returns "".
func (p *parser) acceptAny(phrases ...string) string {
	for _, phrase := range phrases {
		if p.accept(phrase) {
			return phrase
		}
	}
	return ""
}

func (p *parser) expect(phrases ...string) string {
	phrase := p.acceptAny(phrases...)
	if phrase == "" {
		panic(p.unexpected())
	}
	return phrase
}

func (p *parser) peek(phrases ...string) bool {
	ahead := *p
	return ahead.acceptAny(phrases...) != ""
}

func (p *parser) expectKind(kinds ...tokenKind) string {
	if !slices.Contains(kinds, p.kind) {
		panic(p.unexpected())
	}
	return p.next()
}

func (p *parser) identifier() string { return p.expectKind(wordToken, quotedToken) }

func (p *parser) integer() int { return int(catalog.Text(p.expectKind(numberToken)).Int()) }

func (p *parser) tableName() catalog.Name {
	name := p.identifier()
	if p.accept(".") {
		return catalog.Name{Database: name, Table: p.identifier()}
	}
	return catalog.Name{Table: name}
}

func commaList[T any](p *parser, item func() T) (items []T) {
	for more := true; more; more = p.accept(",") {
		items = append(items, item())
	}
	return items
}

func parenthesized[T any](p *parser, item func() T) []T {
	p.expect("(")
	items := commaList(p, item)
	p.expect(")")
	return items
}
