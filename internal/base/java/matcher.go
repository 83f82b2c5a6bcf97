package java

import (
	"errors"
	"slices"
	"strings"
	"time"
)

// Matcher is an immutable, compiled list of regular expressions, such as column.exclude.list. A
// nil Matcher represents an unset list.
//
// Matcher ignores the case of all letters, while Debezium ignores only that of ASCII letters.
// Changing to Debezium's rule would make existing connectors publish columns that they now
// exclude or mask.
//
// If a match fails, for example by timing out, methods that cannot return an error pass a
// [*MatchError] to panics.Abort. This fails the connector or the configuration check.
type Matcher struct {
	items []*Regexp
	timer *MatchTimer
}

// ParseMatcher compiles a Debezium include or exclude list: comma-separated Java regular
// expressions, with "\," for a literal comma. It returns nil for a blank list. The error lists
// up to ten invalid or unsupported expressions.
func ParseMatcher(list string) (*Matcher, error) { return new(PatternBudget).ParseMatcher(list) }

// ParseMatcher is like the function [ParseMatcher], but counts the expressions toward the total
// size limits that b tracks.
func (b *PatternBudget) ParseMatcher(list string) (*Matcher, error) {
	items, err := splitPatterns(list)
	if err != nil || len(items) == 0 {
		return nil, err
	}
	if err := b.chargeText(len(items), len(list)); err != nil {
		return nil, err
	}
	const maxErrors = 10
	if b.Timer == nil {
		b.Timer = &MatchTimer{}
	}
	m := &Matcher{timer: b.Timer}
	var errs []error
	for _, item := range items {
		re, err := b.compile(item, regexpFlags{ignoreCase: true, unicodeCase: true})
		if err != nil {
			errs = append(errs, err)
		}
		if b.err != nil || len(errs) == maxErrors {
			break
		}
		m.items = append(m.items, re)
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return m, nil
}

// splitPatterns splits a list of regular expressions at its commas. A backslash escapes the
// next character, so "\," is a literal comma.
//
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
				return nil, errUnfinishedEscape
			}
		case ',':
			add(text[start:i])
			start = i + 1
		}
	}
	add(text[start:])
	return items, nil
}

// Match reports whether an expression matches the whole name. The nil Matcher matches nothing.
func (m *Matcher) Match(name string) bool { return must(m.TryMatch(name)) }

// TryMatch is like [Matcher.Match], but returns an error instead of panicking if a match fails,
// for example by timing out.
func (m *Matcher) TryMatch(name string) (bool, error) {
	i, err := m.findIndex(name)
	return m != nil && i < len(m.items), err
}

// Index returns the position of the first expression that matches the whole name. It returns
// the length of the list if none does, and 0 for the nil Matcher.
func (m *Matcher) Index(name string) int { return must(m.findIndex(name)) }

func (m *Matcher) findIndex(name string) (int, error) {
	if m == nil {
		return 0, nil
	}
	for i, re := range m.items {
		if matches, err := m.matchItem(re, name); err != nil {
			return len(m.items), err
		} else if matches {
			return i, nil
		}
	}
	return len(m.items), nil
}

// matchItem matches one expression of the list. Only backtracking is timed, because the size limits
// bound the other matches.
func (m *Matcher) matchItem(re *Regexp, name string) (bool, error) {
	if !re.needsBacktracking {
		return re.Matches(name)
	}
	start := time.Now()
	matches, err := re.Matches(name)
	if err == nil {
		err = re.matchError(m.timer.charge(time.Since(start), len(m.items)))
	}
	return matches && err == nil, err
}

// Items returns the expressions of the list. The caller must not modify the slice.
func (m *Matcher) Items() []*Regexp {
	if m == nil {
		return nil
	}
	return m.items
}

// Idle returns the source text of each regular expression in the list that matches none of the
// given names.
func (m *Matcher) Idle(names []string) []string {
	if m == nil {
		return nil
	}
	var idle []string
	for _, re := range m.items {
		if !slices.ContainsFunc(names, func(name string) bool { return must(m.matchItem(re, name)) }) {
			idle = append(idle, re.pattern)
		}
	}
	return idle
}
