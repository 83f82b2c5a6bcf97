package java

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"cdcd/internal/base/message"
	"cdcd/internal/base/panics"
)

// Rewrite replaces text as Java does with a regular expression and a replacement.
// It is immutable. Unlike a [Matcher], it is case-sensitive.
type Rewrite struct {
	re    *Regexp
	parts []replacementPart
}

// replacementPart is literal text or a reference to a group.
type replacementPart struct {
	text  string
	group int // group number; -1 for literal text
}

// ParseRewrite compiles a Java regular expression and a replacement, in which $1 and ${name}
// refer to groups and a backslash escapes the next character.
func ParseRewrite(regex, replacement string) (*Rewrite, error) {
	return new(PatternBudget).ParseRewrite(regex, replacement)
}

// ParseRewrite is like the function [ParseRewrite], but counts the expression toward the total
// size limits that b tracks.
func (b *PatternBudget) ParseRewrite(regex, replacement string) (*Rewrite, error) {
	re, err := b.CompileRegexp(regex)
	if err != nil {
		return nil, err
	}
	r := &Rewrite{re: re}
	if r.parts, err = parseReplacement(re.groups, replacement); err != nil {
		return nil, fmt.Errorf("replacement %q: %w", message.Abbreviate(replacement), err)
	}
	return r, nil
}

// TryMatches reports whether the expression matches the whole text.
func (r *Rewrite) TryMatches(text string) (bool, error) { return r.re.Matches(text) }

// TryApply calls [Rewrite.ReplaceFirst] if the expression matches the whole input. Otherwise it
// returns the input unchanged. ReplaceFirst searches again, so it may replace only a prefix:
// "a|ab" matches all of "ab", but replaces only "a". Source: Matcher.matches,
// Matcher.replaceFirst.
func (r *Rewrite) TryApply(text string) (string, error) {
	if ok, err := r.re.Matches(text); !ok {
		return text, err
	}
	return r.ReplaceFirst(text)
}

// Matches reports whether the expression matches the whole text. If matching fails, for example
// by timing out, it calls [panics.Abort].
func (r *Rewrite) Matches(text string) bool { return must(r.TryMatches(text)) }

// Apply is like [Rewrite.TryApply], but calls [panics.Abort] instead of returning an error.
func (r *Rewrite) Apply(text string) string { return must(r.TryApply(text)) }

func must[T any](v T, err error) T {
	if err != nil {
		panics.Abort(err)
	}
	return v
}

// ReplaceFirst replaces the first match in text.
func (r *Rewrite) ReplaceFirst(text string) (string, error) { return r.replace(text, 1) }

// ReplaceAll replaces every match in text.
func (r *Rewrite) ReplaceAll(text string) (string, error) { return r.replace(text, -1) }

func (r *Rewrite) replace(text string, limit int) (string, error) {
	matches, err := r.re.findAll(text, limit)
	if len(matches) == 0 {
		return text, err
	}
	var b strings.Builder
	end := 0
	for _, at := range matches {
		b.WriteString(text[end:at[0]])
		for _, p := range r.parts {
			switch {
			case p.group < 0:
				b.WriteString(p.text)
			case at[2*p.group] >= 0:
				b.WriteString(text[at[2*p.group]:at[2*p.group+1]])
			}
		}
		end = at[1]
	}
	b.WriteString(text[end:])
	return b.String(), nil
}

// parseReplacement splits a replacement string into literal text and group references such as
// $1.
// Source: Matcher.appendExpandedReplacement.
func parseReplacement(groups []captureGroup, text string) (parts []replacementPart, err error) {
	for text != "" {
		part := replacementPart{group: -1}
		switch {
		case text[0] == '$':
			part.group, text, err = cutGroupReference(groups, text[1:])
		case text[0] != '\\':
			n := strings.IndexAny(text, `$\`)
			if n < 0 {
				n = len(text)
			}
			part.text, text = text[:n], text[n:]
		case len(text) == 1:
			err = errUnfinishedEscape
		default:
			part.text, text = text[1:2], text[2:]
		}
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}
	return parts, nil
}

var groupName = regexp.MustCompile(`\A\{([a-zA-Z][a-zA-Z0-9]*)\}`)

// cutGroupReference reads the number or the name of a group after a dollar sign.
func cutGroupReference(groups []captureGroup, text string) (number int, rest string, err error) {
	if m := groupName.FindStringSubmatch(text); m != nil {
		number, err = groupNumber(groups, m[1])
		rest = text[len(m[0]):]
	} else if number, rest = cutGroupNumber(text, len(groups)); number < 0 {
		err = errors.New("a group number, or a group name in braces, must follow $")
	}
	if err != nil {
		return 0, "", err
	}
	return number, rest, checkGroupReference(groups, number)
}
