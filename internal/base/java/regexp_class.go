package java

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"

	"cdcd/internal/base/message"
	"cdcd/internal/problem"
)

// parseClass reads a character class after its "[".
// Source: Pattern.clazz.
func (p *regexpParser) parseClass() (runeSet, error) {
	defer p.leaveNested()
	if err := p.enterNested(); err != nil {
		return nil, err
	}
	negated := p.accept("^")
	set, err := p.parseUnion()
	for err == nil && p.accept("&&") {
		if strings.HasPrefix(p.rest, "]") {
			return nil, errIntersection
		}
		var right runeSet
		before := p.rest
		if right, err = p.parseUnion(); err != nil {
			break
		}
		// Reject an unescaped & on the right side of &&, because Java interprets it differently
		// depending on what precedes it.
		if strings.Contains(strings.ReplaceAll(before[:len(before)-len(p.rest)], `\&`, ""), "&") {
			return nil, errIntersection
		}
		set = set.intersect(right)
		err = p.countRanges(set)
	}
	if err != nil {
		return nil, err
	}
	p.accept("]")
	if negated {
		set = set.complement()
	}
	return set, p.countRanges(set)
}

var errIntersection = problem.New("config.regexp", `&& in a character class needs characters on both sides; write \& for an ampersand`)

// parseUnion reads the items of a class up to "]" or "&&". A "]" that comes first is literal.
func (p *regexpParser) parseUnion() (runeSet, error) {
	var set runeSet
	for first := true; ; first = false {
		switch {
		case p.rest == "":
			return nil, errors.New("character class is not closed")
		case first && strings.HasPrefix(p.rest, "&&"):
			return nil, errIntersection
		case !first && (p.rest[0] == ']' || strings.HasPrefix(p.rest, "&&")):
			return set.normalize(), nil
		}
		item, err := p.parseClassItem()
		if err != nil {
			return nil, err
		}
		set = append(set, item...)
	}
}

// parseClassItem reads one item of a character class: a character, a range, or a nested or
// predefined class.
// Source: Pattern.range.
func (p *regexpParser) parseClassItem() (runeSet, error) {
	if p.accept("[") {
		return p.parseClass()
	}
	if strings.HasPrefix(p.rest, `\v-`) {
		return nil, errors.New(`\v before - is not supported; write \x0B`)
	}
	if set, ok, err := p.parseNamedClass(); ok {
		return set, err
	}
	lo, err := p.parseCharacter()
	hi := lo
	if err == nil && len(p.rest) > 1 && p.rest[0] == '-' && p.rest[1] != '[' && p.rest[1] != ']' {
		p.accept("-")
		hi, err = p.parseCharacter()
	}
	switch {
	case err != nil:
		return nil, err
	case hi < lo:
		return nil, errors.New("invalid character class range")
	}
	set := p.foldCase(runeRange{lo, hi})
	return set, p.countRanges(set)
}

// foldCase returns the characters in r. If matching is case-insensitive, it adds their
// upper-case and lower-case variants.
func (p *regexpParser) foldCase(r runeRange) runeSet {
	switch {
	case !p.flags.ignoreCase:
		return runeSet{r}
	case p.flags.unicodeCase:
		return withOtherCases(r, unicode.MaxRune)
	}
	return withOtherCases(r, unicode.MaxASCII)
}

var namedClass = regexp.MustCompile(`\A\\(?:[dDsSwWhHvV]|[pP](?:\{[^}]*\}|[A-Za-z]))`)

// parseNamedClass reads a class such as \d or \p{Lower}, if one comes next.
func (p *regexpParser) parseNamedClass() (set runeSet, found bool, err error) {
	if !strings.HasPrefix(p.rest, `\`) {
		return nil, false, nil
	}
	text := namedClass.FindString(p.rest)
	if text == "" {
		return nil, false, nil
	}
	p.accept(text)
	if len(text) == 2 {
		set = setOfRanges([]rune(namedRanges[strings.ToLower(text[1:])]))
	} else if set, found = propertySet(strings.Trim(text[2:], "{}"), p.flags.ignoreCase); !found {
		return nil, true, fmt.Errorf("character class %s is not supported", message.Abbreviate(text))
	}
	if unicode.IsUpper(rune(text[1])) {
		set = set.complement()
	}
	return set, true, p.countRanges(set)
}

// parseCharacter reads one character, which may be escaped.
// Source: Pattern.escape.
func (p *regexpParser) parseCharacter() (rune, error) {
	if !p.accept(`\`) {
		return p.next(), nil
	}
	if p.rest == "" {
		return 0, errUnfinishedEscape
	}
	c := p.next()
	if i := strings.IndexRune("aefnrt", c); i >= 0 {
		return rune("\a\x1b\f\n\r\t"[i]), nil
	}
	switch {
	case c == '0':
		return p.parseCodePoint(octalDigits, 8, `\0 needs octal digits`)
	case c == 'x':
		return p.parseCodePoint(hexDigits, 16, `\x needs two hexadecimal digits, or a code point in braces`)
	case c == 'u':
		return p.parseUTF16()
	case c == 'c' && p.rest != "" && p.rest[0] != '\\':
		return p.next() ^ 0x40, nil
	case isASCIILetter(c) || isDigit(c):
		return 0, fmt.Errorf(`escape \%c is not supported`, c)
	}
	return c, nil
}

var (
	errUnfinishedEscape = problem.New("config.regexp", `ends in an unfinished escape, "\"`)

	octalDigits  = regexp.MustCompile(`\A(?:[0-3][0-7]{2}|[0-7]{1,2})`)
	hexDigits    = regexp.MustCompile(`\A(?:[[:xdigit:]]{2}|\{[[:xdigit:]]+\})`)
	utf16Digits  = regexp.MustCompile(`\A[[:xdigit:]]{4}`)
	lowSurrogate = regexp.MustCompile(`\A\\u[dD][c-fC-F]`)
)

func (p *regexpParser) parseCodePoint(digits *regexp.Regexp, base int, problem string) (rune, error) {
	text := digits.FindString(p.rest)
	n, err := strconv.ParseInt(strings.Trim(text, "{}"), base, 32)
	if err != nil || n > unicode.MaxRune {
		return 0, errors.New(problem)
	}
	p.accept(text)
	return rune(n), nil
}

// parseUTF16 reads the digits of \u, and those of a second \u that completes a surrogate pair.
func (p *regexpParser) parseUTF16() (rune, error) {
	const problem = `\u needs four hexadecimal digits`
	high, err := p.parseCodePoint(utf16Digits, 16, problem)
	if err != nil || high < 0xd800 || high > 0xdbff || !lowSurrogate.MatchString(p.rest) {
		return high, err
	}
	p.accept(`\u`)
	low, err := p.parseCodePoint(utf16Digits, 16, problem)
	return utf16.DecodeRune(high, low), err
}

// expandQuotes replaces each \Q...\E with its characters, escaped.
// Source: Pattern.RemoveQEQuoting.
func expandQuotes(pattern string) string {
	var out []byte
	for {
		i := strings.IndexByte(pattern, '\\')
		if i < 0 || i == len(pattern)-1 {
			return string(out) + pattern
		}
		if pattern[i+1] != 'Q' {
			out, pattern = append(out, pattern[:i+2]...), pattern[i+2:]
			continue
		}
		quoted, after, _ := strings.Cut(pattern[i+2:], `\E`)
		out, pattern = append(out, pattern[:i]...), after
		for _, r := range quoted {
			out = fmt.Appendf(out, `\x{%x}`, r)
		}
	}
}
