package java

import (
	"cmp"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// runeRange is an inclusive range of characters.
type runeRange struct{ lo, hi rune }

// runeSet is a set of characters. Its ranges may overlap and need not be sorted.
type runeSet []runeRange

const lineTerminators = "\n\r\u0085\u2028\u2029"

// setOfRanges builds a set from pairs of range bounds: "09az" gives 0-9 and a-z.
func setOfRanges(ends []rune) runeSet {
	s := make(runeSet, 0, len(ends)/2)
	for pair := range slices.Chunk(ends, 2) {
		s = append(s, runeRange{pair[0], pair[1]})
	}
	return s
}

// normalize sorts and merges the ranges in place.
func (s runeSet) normalize() runeSet {
	slices.SortFunc(s, func(a, b runeRange) int { return cmp.Compare(a.lo, b.lo) })
	merged := s[:0]
	for _, r := range s {
		if n := len(merged); n > 0 && r.lo <= merged[n-1].hi+1 {
			merged[n-1].hi = max(merged[n-1].hi, r.hi)
		} else {
			merged = append(merged, r)
		}
	}
	return merged
}

func (s runeSet) complement() runeSet {
	var others runeSet
	next := rune(0)
	for _, r := range slices.Clone(s).normalize() {
		if r.lo > next {
			others = append(others, runeRange{next, r.lo - 1})
		}
		next = r.hi + 1
	}
	if next <= unicode.MaxRune {
		others = append(others, runeRange{next, unicode.MaxRune})
	}
	return others
}

func (s runeSet) intersect(other runeSet) runeSet {
	return append(s.complement(), other.complement()...).complement()
}

// withOtherCases returns the characters in r and their upper- and lower-case variants. The
// second argument is the highest code point to which case folding applies.
func withOtherCases(r runeRange, last rune) runeSet {
	s := runeSet{r}
	add := func(c rune) {
		for other := unicode.SimpleFold(c); other != c; other = unicode.SimpleFold(other) {
			if other <= last {
				s = append(s, runeRange{other, other})
			}
		}
	}
	if r.lo == r.hi && r.lo <= last {
		add(r.lo)
		return s
	}
	for _, cased := range unicode.CaseRanges {
		for c := max(r.lo, rune(cased.Lo)); c <= min(r.hi, rune(cased.Hi), last); c++ {
			add(c)
		}
	}
	return s
}

// pattern formats the set as a character class or single character that is valid in both regexp
// and regexp2.
func (s runeSet) pattern() string {
	s = s.normalize()
	out := []byte{'['}
	switch {
	case len(s) == 0:
		return `[^\x00-\x{10ffff}]`
	case len(s) == 1 && s[0].lo == s[0].hi && utf8.ValidRune(s[0].lo):
		return string(appendPatternRune(nil, s[0].lo))
	case s[len(s)-1].hi == unicode.MaxRune && s[0] != runeRange{0, unicode.MaxRune}:
		out, s = append(out, '^'), s.complement()
	}
	for _, r := range s {
		out = appendPatternRune(out, r.lo)
		if r.hi > r.lo {
			out = appendPatternRune(append(out, '-'), r.hi)
		}
	}
	return string(append(out, ']'))
}

func appendPatternRune(dst []byte, r rune) []byte {
	if isASCIILetter(r) || isDigit(r) || (r >= utf8.RuneSelf && utf8.ValidRune(r)) {
		return utf8.AppendRune(dst, r)
	}
	return fmt.Appendf(dst, `\x{%x}`, r)
}

func isASCIILetter(r rune) bool { return (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') }

func isDigit(r rune) bool { return r >= '0' && r <= '9' }

// namedRanges maps predefined classes, such as \d, and POSIX classes to their characters. Each
// pair of characters in a value is an inclusive range.
var namedRanges = map[string]string{
	"d": "09", "s": "\t\r  ", "w": "09AZ__az", "v": "\n\r\u0085\u0085\u2028\u2029",
	"h": "\t\t  \u00a0\u00a0\u1680\u1680\u180e\u180e\u2000\u200a\u202f\u202f\u205f\u205f\u3000\u3000",

	"{Lower}": "az", "{Upper}": "AZ", "{Alpha}": "AZaz", "{Digit}": "09", "{Alnum}": "09AZaz",
	"{Punct}": "!/:@[`{~", "{Graph}": "!~", "{Print}": " ~", "{Blank}": "\t\t  ",
	"{Cntrl}": "\x00\x1f\x7f\x7f", "{XDigit}": "09AFaf", "{Space}": "\t\r  ", "{ASCII}": "\x00\x7f",
}

// propertySet returns the characters of \p{name}: a POSIX class, a general category or a script.
// Source: CharPredicates.forProperty.
func propertySet(name string, ignoreCase bool) (runeSet, bool) {
	if ignoreCase && (name == "Lower" || name == "Upper") {
		name = "Alpha"
	}
	if ends, ok := namedRanges["{"+name+"}"]; ok {
		return setOfRanges([]rune(ends)), true
	}
	for _, prefix := range []string{"Is", "sc=", "script=", "gc=", "general_category="} {
		name = strings.TrimPrefix(name, prefix)
	}
	if ignoreCase && (name == "Lu" || name == "Ll" || name == "Lt") {
		name = "LC"
	}
	parsed, err := syntax.Parse(`\p{`+name+`}`, syntax.Perl)
	switch {
	case err != nil:
		return nil, false
	case parsed.Op == syntax.OpLiteral:
		return runeSet{{parsed.Rune[0], parsed.Rune[0]}}, true
	case parsed.Op == syntax.OpAnyChar:
		return runeSet{}.complement(), true
	}
	return setOfRanges(parsed.Rune), true
}
