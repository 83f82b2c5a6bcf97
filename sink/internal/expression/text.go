package expression

import (
	"bytes"
	"cmp"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"

	"cdcd/internal/base/java"
)

// This package stores strings in UTF-8, but Java and JavaScript index and compare strings by
// UTF-16 code unit. The functions in this file convert a string only if its characters could
// make the result differ.

// surrogateLead is the first byte of a UTF-16 surrogate in its three-byte UTF-8 form.
const surrogateLead = 0xED

func hasSurrogate(s []byte) bool {
	for {
		i := bytes.IndexByte(s, surrogateLead)
		if i < 0 || i+1 == len(s) {
			return false
		}
		if s = s[i+1:]; s[0] >= 0xA0 {
			return true
		}
	}
}

// splitSurrogates re-encodes each character above U+FFFF as two three-byte surrogates, so that
// byte operations give the same results as Java's on UTF-16.
func splitSurrogates(s []byte) []byte {
	split := make([]byte, 0, len(s))
	for len(s) > 0 {
		r, size := java.DecodeRune(s)
		if high, low := utf16.EncodeRune(r); high != unicode.ReplacementChar {
			split = java.AppendChar(java.AppendChar(split, uint16(high)), uint16(low))
		} else {
			split = append(split, s[:size]...)
		}
		s = s[size:]
	}
	return split
}

// joinSurrogates reverses splitSurrogates.
func joinSurrogates(s []byte) []byte {
	if !hasSurrogate(s) {
		return s
	}
	joined := make([]byte, 0, len(s))
	for len(s) > 0 {
		_, size := java.DecodeRune(s)
		joined, s = appendString(joined, s[:size]), s[size:]
	}
	return joined
}

// appendString appends s to dst. If dst ends with a high surrogate and s starts with a low one,
// it combines them into one character.
func appendString(dst, s []byte) []byte {
	const surrogateSize = 3
	if end := len(dst) - surrogateSize; end >= 0 && len(s) >= surrogateSize && dst[end] == surrogateLead && s[0] == surrogateLead {
		high, _ := java.DecodeRune(dst[end:])
		low, _ := java.DecodeRune(s)
		if r := utf16.DecodeRune(high, low); r != unicode.ReplacementChar {
			dst, s = utf8.AppendRune(dst[:end], r), s[surrogateSize:]
		}
	}
	return append(dst, s...)
}

// prepareSearch prepares a byte search for part in s. If part contains an unpaired surrogate,
// it splits the surrogate pairs of both strings, so that the search can match half of a pair,
// as in Java.
func prepareSearch(s, part []byte) (_, _ []byte) {
	if hasSurrogate(part) {
		return splitSurrogates(s), splitSurrogates(part)
	}
	return s, part
}

// compareStrings returns the sign of String.compareTo.
func compareStrings(a, b []byte) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] >= surrogateLead && b[i] >= surrogateLead:
			return bytes.Compare(splitSurrogates(a[i:]), splitSurrogates(b[i:]))
		default:
			return cmp.Compare(a[i], b[i])
		}
	}
	return cmp.Compare(len(a), len(b))
}

// substring implements String.substring.
func (f *frame) substring(s []byte, from, to int) (value, error) {
	if from < 0 || from > to || to > java.StringLength(s) {
		return value{}, errOutOfRange
	}
	start, splitsFirst := java.ByteOffset(s, from)
	end, splitsLast := java.ByteOffset(s, to)
	if !splitsFirst && !splitsLast {
		return stringValue(s[start:end:end]), f.chargeWork(len(s))
	}
	if err := f.allocate(2 * len(s)); err != nil {
		return value{}, err
	}
	part, err := f.substring(splitSurrogates(s), from, to)
	return stringValue(joinSurrogates(part.bytes)), err
}

// indexOf implements String.indexOf.
func indexOf(s, part []byte, from int) int {
	s, part = prepareSearch(s, part)
	start, splitsPair := java.ByteOffset(s, from)
	if splitsPair {
		return indexOf(splitSurrogates(s), splitSurrogates(part), from)
	}
	i := bytes.Index(s[start:], part)
	if i < 0 {
		return -1
	}
	return java.StringLength(s[:start+i])
}

// replace replaces the first n occurrences of old, or all if n is negative.
func (f *frame) replace(s, old, replacement []byte, n int) (value, error) {
	if s, old = prepareSearch(s, old); len(old) == 0 {
		s = splitSurrogates(s)
	}
	occurrences := bytes.Count(s, old)
	if n >= 0 {
		occurrences = min(occurrences, n)
	}
	if occurrences == 0 {
		return stringValue(joinSurrogates(s)), f.chargeWork(len(s))
	}
	if err := f.allocate(len(s) + occurrences*len(replacement)); err != nil {
		return value{}, err
	}
	if len(old) > 0 || n >= 0 {
		return stringValue(joinSurrogates(bytes.Replace(s, old, replacement, n))), nil
	}
	result := bytes.Clone(replacement) // bytes.Replace would split the bytes of a surrogate
	for len(s) > 0 {
		_, size := java.DecodeRune(s)
		result, s = append(append(result, s[:size]...), replacement...), s[size:]
	}
	return stringValue(joinSurrogates(result)), nil
}

// trim implements String.trim, which removes control characters, but no Unicode spaces.
func trim(s []byte) []byte { return bytes.TrimFunc(s, func(r rune) bool { return r <= ' ' }) }

// isWhitespace implements Character.isWhitespace.
func isWhitespace(r rune) bool {
	const noBreakSpace, figureSpace, narrowNoBreakSpace = 0xA0, 0x2007, 0x202F
	return (r >= '\t' && r <= '\r') || (r >= 0x1C && r <= 0x1F) ||
		(unicode.Is(unicode.Z, r) && r != noBreakSpace && r != figureSpace && r != narrowNoBreakSpace)
}

// changeCase implements toUpperCase and toLowerCase for the root locale, in which ß becomes SS.
func changeCase(s []byte, upper bool) []byte {
	ascii := !bytes.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf })
	switch {
	case ascii && upper:
		return bytes.ToUpper(s)
	case ascii:
		return bytes.ToLower(s)
	case upper:
		return cases.Upper(language.Und).Bytes(s)
	}
	return cases.Lower(language.Und).Bytes(s)
}

// equalIgnoringCase implements String.equalsIgnoreCase, which maps each character separately.
func equalIgnoringCase(a, b []byte) bool {
	for len(a) > 0 && len(b) > 0 {
		x, sizeX := java.DecodeRune(a)
		y, sizeY := java.DecodeRune(b)
		if x != y && unicode.ToLower(unicode.ToUpper(x)) != unicode.ToLower(unicode.ToUpper(y)) {
			return false
		}
		a, b = a[sizeX:], b[sizeY:]
	}
	return len(a) == len(b)
}
