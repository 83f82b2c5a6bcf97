package java

import (
	"fmt"
	"regexp"

	"cdcd/internal/message"
)

// Regexp is a compiled java.util.regex.Pattern. It is safe for concurrent use.
type Regexp struct{ whole, first *regexp.Regexp }

// CompileRegexp compiles a Java regular expression.
func CompileRegexp(pattern string) (*Regexp, error) { return new(PatternBudget).CompileRegexp(pattern) }

// CompileRegexp is [CompileRegexp] within the budget.
func (b *PatternBudget) CompileRegexp(pattern string) (*Regexp, error) {
	re, err := b.compileRegexp(pattern)
	if err != nil {
		return nil, fmt.Errorf("regular expression %q: %w", message.Abbreviate(pattern), err)
	}
	return re, nil
}

func (b *PatternBudget) compileRegexp(regex string) (*Regexp, error) {
	if err := b.chargeText(1, len(regex)); err != nil {
		return nil, err
	}
	text, err := toRE2(regex)
	if err != nil {
		return nil, err
	}
	if err := b.chargeProgram(text); err != nil {
		return nil, err
	}
	r := &Regexp{}
	if r.first, err = regexp.Compile(text); err != nil {
		return nil, plainer(err, text)
	}
	text = `\A(?:` + text + `)\z`
	r.whole, err = regexp.Compile(text)
	return r, plainer(err, text)
}

// Matches reports whether the expression matches the whole text.
func (re *Regexp) Matches(text string) (bool, error) { return re.whole.MatchString(text), nil }

// Find reports whether the expression matches a part of text.
func (re *Regexp) Find(text string) (bool, error) { return re.first.MatchString(text), nil }

// Groups returns the start and end offsets of the first match and of each of its groups, or
// nil if there is no match. The offsets of a group that did not participate are -1.
func (re *Regexp) Groups(text string) ([]int, error) {
	matches, err := re.findAll(text, 1)
	if len(matches) == 0 {
		return nil, err
	}
	return matches[0], nil
}

func (re *Regexp) findAll(text string, limit int) ([][]int, error) { //nolint:unparam // for the backtracking engine
	return re.first.FindAllStringSubmatchIndex(text, limit), nil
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
