package java

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"

	"cdcd/internal/message"
)

// Matcher is a compiled list of regular expressions. The nil Matcher is the
// list that was not given. It is immutable.
type Matcher struct{ items []*expression }

// ParseMatcher compiles a list as Debezium's include and exclude lists are
// written: Java regular expressions separated by commas, "\," for a comma
// within one. A blank list gives nil. The error lists the first ten
// expressions that cannot be used.
func ParseMatcher(list string) (*Matcher, error) { return new(PatternBudget).ParseMatcher(list) }

// ParseMatcher is [ParseMatcher] within the budget.
func (b *PatternBudget) ParseMatcher(list string) (*Matcher, error) {
	items, err := splitPatterns(list)
	if err != nil || len(items) == 0 {
		return nil, err
	}
	if err := b.chargeText(len(items), len(list)); err != nil {
		return nil, err
	}
	const maxErrors = 10
	m := &Matcher{}
	var errs []error
	for _, item := range items {
		e, err := b.compile(item)
		if err != nil {
			errs = append(errs, fmt.Errorf("regular expression %q: %w", message.Abbreviate(item), err))
		}
		if b.err != nil || len(errs) == maxErrors {
			break
		}
		m.items = append(m.items, e)
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return m, nil
}

// splitPatterns splits a list of regular expressions at its commas. A
// backslash takes the next character with it, so that "\," does not split; it
// then stands for a plain comma.
// Source: Strings.RegExSplitter.
func splitPatterns(text string) ([]string, error) {
	var items []string
	add := func(item string) {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, strings.ReplaceAll(item, `\,`, ","))
		}
	}
	start := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			if i++; i == len(text) {
				return nil, errors.New(`ends in an unfinished escape, "\"`)
			}
		case ',':
			add(text[start:i])
			start = i + 1
		}
	}
	add(text[start:])
	return items, nil
}

// plainer says what is wrong without Go's package name in front.
// It quotes the invalid part unless that is the whole pattern, which the caller quotes.
func plainer(err error, pattern string) error {
	e, ok := errors.AsType[*syntax.Error](err)
	switch {
	case !ok:
		return err
	case e.Expr == pattern:
		return errors.New(e.Code.String())
	}
	return fmt.Errorf("%s: %q", e.Code, message.Abbreviate(e.Expr))
}

// Match tells whether an expression matches the whole of name. The nil Matcher
// matches nothing.
func (m *Matcher) Match(name string) bool {
	return m != nil && m.Index(name) < len(m.items)
}

// Index returns the place in the list of the first expression that matches the
// whole of name: the length of the list when none does, 0 for the nil Matcher.
func (m *Matcher) Index(name string) int {
	if m == nil {
		return 0
	}
	for i, e := range m.items {
		if e.match(name) {
			return i
		}
	}
	return len(m.items)
}

// Idle returns the expressions, as they were written, that match none of names.
func (m *Matcher) Idle(names []string) []string {
	if m == nil {
		return nil
	}
	var idle []string
	for _, e := range m.items {
		if !slices.ContainsFunc(names, e.match) {
			idle = append(idle, e.text)
		}
	}
	return idle
}
