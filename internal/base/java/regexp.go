package java

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"cdcd/internal/base/message"
	"cdcd/internal/problem"
)

// Differences from Debezium:
//   - \b treats only ASCII letters as word characters, as Java does since release 19.
//   - A group inside a repeated group captures its last repetition; Java can keep an abandoned one.
//   - An empty match or a lookbehind never splits a character beyond U+FFFF.
//   - (?P<name>…), \p{Greek}, a literal { and a repeated group in a lookbehind are accepted.
//   - Lists of databases, tables and columns ignore the case of all letters, not only ASCII.
//     Narrowing that would publish columns that are excluded or masked today.

// Regexp is a compiled java.util.regex.Pattern. It is safe for concurrent use.
//
// It uses Go's linear-time regexp package if that gives the same result as Java for the pattern
// and the input. Otherwise it uses a backtracking engine, which can fail with a [*MatchError].
type Regexp struct {
	pattern string
	traits
	groups      []captureGroup // capturing groups; index 0 holds group 1
	whole, part engines
}

// engines holds one pattern for both Go's regexp package and the backtracking regexp2 package.
// Each is compiled on first use.
type engines struct {
	linear       func() (*regexp.Regexp, error)
	backtracking func() (*backtracker, error)
}

// MatchError reports that a regular expression match could not be completed, for example
// because it exceeded the time limit.
type MatchError struct {
	Pattern string
	Reason  string // why the match failed; quotes neither pattern nor input
}

func (e *MatchError) Error() string {
	return fmt.Sprintf("cannot match regular expression %q: %s", message.Abbreviate(e.Pattern), e.Reason)
}

// Problem implements [problem.Typed].
func (*MatchError) Problem() problem.Kind {
	return problem.Kind{Code: "transform.regexp"}
}

// CompileRegexp compiles a Java regular expression, and counts it toward the
// total size limits that b tracks.
func (b *PatternBudget) CompileRegexp(pattern string) (*Regexp, error) {
	if err := b.chargeText(1, len(pattern)); err != nil {
		return nil, patternError(pattern, err)
	}
	return b.compile(pattern, regexpFlags{})
}

func patternError(pattern string, err error) error {
	return fmt.Errorf("regular expression %q: %w", message.Abbreviate(pattern), err)
}

func (b *PatternBudget) compile(pattern string, flags regexpFlags) (*Regexp, error) {
	t, err := translatePattern(pattern, flags)
	if err == nil {
		err = b.chargeProgram(t, len(pattern))
	}
	if err != nil {
		return nil, patternError(pattern, err)
	}
	re := &Regexp{pattern: pattern, traits: t.traits, groups: t.groups}
	re.whole = newEngines(t, `\A(?:`, `)\z`)
	re.part = newEngines(t, "", "")
	if re.needsBacktracking {
		_, err = re.whole.backtracking()
	} else {
		_, err = re.whole.linear()
	}
	if err != nil {
		return nil, patternError(pattern, err)
	}
	return re, nil
}

func newEngines(t *translation, prefix, suffix string) engines {
	linear, backtracking := t.linear, t.backtracking
	return engines{
		linear: sync.OnceValues(func() (*regexp.Regexp, error) {
			re, err := regexp.Compile(prefix + linear + suffix)
			return re, withoutPattern(err)
		}),
		backtracking: sync.OnceValues(func() (*backtracker, error) {
			return compileBacktracker(prefix + backtracking + suffix)
		}),
	}
}

// isLinear reports whether Go's linear-time regexp package gives the same result as Java for
// this input. Pass whole=true to match the entire input, and whole=false to search within it.
func (re *Regexp) isLinear(text string, whole bool) bool {
	last, _ := utf8.DecodeLastRuneInString(text)
	switch {
	case (re.hasInnerInputEnd || (re.hasInputEnd && !whole)) && strings.ContainsRune(lineTerminators, last):
		return false
	case re.needsBacktracking:
		return false
	case re.hasLineStart && text == "":
		return false
	case re.hasLineAnchor && strings.ContainsAny(text, lineTerminators):
		return false
	}
	return !re.hasWordBoundary || !strings.ContainsFunc(text, isCombiningMark)
}

func isCombiningMark(r rune) bool { return r >= utf8.RuneSelf && unicode.Is(unicode.Mn, r) }

func isCasedNonASCII(r rune) bool { return r >= utf8.RuneSelf && unicode.SimpleFold(r) != r }

func (re *Regexp) backtrackerFor(e *engines, text string) (*backtracker, error) {
	if re.hasFoldedReference && strings.ContainsFunc(text, isCasedNonASCII) {
		return nil, errFoldedReference
	}
	return e.backtracking()
}

func (re *Regexp) matchError(err error) error {
	if err == nil {
		return nil
	}
	return &MatchError{Pattern: re.pattern, Reason: err.Error()}
}

// Pattern returns the source text of the expression.
func (re *Regexp) Pattern() string { return re.pattern }

// Matches reports whether the expression matches the whole text.
func (re *Regexp) Matches(text string) (bool, error) { return re.match(&re.whole, text) }

// Find reports whether the expression matches a part of text.
func (re *Regexp) Find(text string) (bool, error) { return re.match(&re.part, text) }

func (re *Regexp) match(e *engines, text string) (matches bool, err error) {
	if re.isLinear(text, e == &re.whole) {
		linear, err := e.linear()
		return err == nil && linear.MatchString(text), re.matchError(err)
	}
	b, err := re.backtrackerFor(e, text)
	if err == nil {
		matches, err = b.match(text)
	}
	return matches, re.matchError(err)
}

// Groups returns the start and end offsets of the first match and of each of its groups, or
// nil if there is no match. The offsets of a group that did not participate are -1.
func (re *Regexp) Groups(text string) ([]int, error) {
	matches, err := re.findAll(text, 1)
	if len(matches) == 0 {
		return nil, err
	}
	return matches[0], nil
}

// findAll returns the byte offsets in text of each match and its groups. If limit is not
// negative, it is the maximum number of matches.
func (re *Regexp) findAll(text string, limit int) (matches [][]int, err error) {
	// Unlike Java, Go's regexp package skips an empty repetition and an empty match directly
	// after another match. Patterns that can produce these need the backtracking engine.
	if re.isLinear(text, false) && !re.hasEmptyLoop && (limit == 1 || !re.matchesEmpty) {
		linear, err := re.part.linear()
		if err != nil {
			return nil, re.matchError(err)
		}
		return linear.FindAllStringSubmatchIndex(text, limit), nil
	}
	b, err := re.backtrackerFor(&re.part, text)
	if err == nil {
		matches, err = b.findAll(text, len(re.groups), limit)
	}
	return matches, re.matchError(err)
}

// Split splits text around the matches. A positive limit is the maximum number of parts. If
// limit is zero, trailing empty parts are removed.
// Source: Pattern.split.
func (re *Regexp) Split(text string, limit int) ([]string, error) {
	matches, err := re.findAll(text, -1)
	if err != nil {
		return nil, err
	}
	var parts []string
	end := 0
	for _, at := range matches {
		if limit > 0 && len(parts) == limit-1 {
			break
		}
		if at[1] > 0 { // an empty match at the start yields no part
			parts, end = append(parts, text[end:at[0]]), at[1]
		}
	}
	parts = append(parts, text[end:])
	for limit == 0 && end > 0 && len(parts) > 0 && parts[len(parts)-1] == "" {
		parts = parts[:len(parts)-1]
	}
	return parts, nil
}
