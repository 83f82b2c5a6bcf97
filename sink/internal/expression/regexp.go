package expression

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/internal/rowerror"
)

// matchSize estimates the memory for the positions of one match.
const matchSize = 64

// prepareMatch is called before a regular expression is matched against subject. It rejects
// unpaired surrogates. It also checks the time limit at least every four matches, because a
// backtracking pattern can be slow even on a short string.
func (f *frame) prepareMatch(subject []byte) error {
	if hasSurrogate(subject) {
		return rowerror.Mark(fmt.Errorf("%w for a string that contains half of a surrogate pair", ErrUnsupported))
	}
	return f.chargeWork(workPerClockCheck/4 + 64*len(subject))
}

func (f *frame) matches(re *java.Regexp, subject []byte) (value, error) {
	if err := f.prepareMatch(subject); err != nil {
		return value{}, err
	}
	matches, err := re.Matches(string(subject))
	return booleanValue(matches), err
}

// matchOperator implements ==~, which tests whether the operand, converted to a string, matches
// re entirely. Null never matches.
func matchOperator(re *java.Regexp) function {
	return func(f *frame, args []value) (value, error) {
		subject, err := f.toString(&args[0])
		if err != nil || args[0].isNull() {
			return booleanValue(false), err
		}
		return f.matches(re, subject)
	}
}

// findOperator implements =~, which searches the operand for re. A null operand is searched as
// the string "null".
func findOperator(re *java.Regexp) function {
	return func(f *frame, args []value) (value, error) {
		subject, err := f.toString(&args[0])
		if err == nil {
			err = f.prepareMatch(subject)
		}
		if err != nil {
			return value{}, err
		}
		found, err := re.Find(string(subject))
		return value{class: classMatcher, bytes: subject, ref: re, flag: found}, err
	}
}

// firstMatch implements matcher[0]: the matched string, or a list of it and its groups.
func (f *frame) firstMatch(matcher *value) (value, error) {
	if err := f.prepareMatch(matcher.bytes); err != nil {
		return value{}, err
	}
	offsets, err := refOf[java.Regexp](matcher).Groups(string(matcher.bytes))
	switch {
	case err != nil:
		return value{}, err
	case offsets == nil:
		return value{}, rowerror.Mark(errors.New("the regular expression does not match, so there is no match at index 0; test the result of =~ before using [0]"))
	}
	if err := f.allocate(len(offsets) / 2 * valueSize); err != nil {
		return value{}, err
	}
	groups := f.reserve(len(offsets) / 2)
	for i := range groups {
		if start, end := offsets[2*i], offsets[2*i+1]; start >= 0 {
			groups[i] = stringValue(matcher.bytes[start:end:end])
		}
	}
	if len(groups) == 1 {
		return groups[0], nil
	}
	return makeList(f, groups)
}

// matcherMatches implements Matcher.matches.
func matcherMatches(f *frame, args []value) (value, error) {
	if args[0].class != classMatcher {
		return value{}, undefinedFor(args...)
	}
	return f.matches(refOf[java.Regexp](&args[0]), args[0].bytes)
}

func matchesMethod(re *java.Regexp) function {
	return onText(func(f *frame, args []value) (value, error) { return f.matches(re, args[0].bytes) })
}

func splitMethod(re *java.Regexp) function {
	return onText(func(f *frame, args []value) (value, error) {
		s, limit := args[0].bytes, 0
		if len(args) > 2 {
			if !args[2].isInt() {
				return value{}, undefinedFor(args...)
			}
			limit = int(args[2].num)
		}
		if err := cmp.Or(f.checkWorstCase(float64(len(s)*matchSize)), f.prepareMatch(s), f.allocate(2*len(s))); err != nil {
			return value{}, err
		}
		parts, err := re.Split(string(s), limit)
		if err != nil {
			return value{}, err
		}
		return makeStrings(f, classStringArray, parts)
	})
}

// makeStrings returns a list or an array of strings.
func makeStrings[S string | []byte](f *frame, c class, parts []S) (value, error) {
	if err := f.allocate(len(parts) * valueSize); err != nil {
		return value{}, err
	}
	items := make([]value, len(parts))
	for i, part := range parts {
		items[i] = stringValue([]byte(part))
	}
	return value{class: c, items: items}, nil
}

// replaceMethod implements replaceAll and replaceFirst.
func replaceMethod(rewrite *java.Rewrite, pattern, replacement string, all bool) function {
	// Estimate the largest possible result. With a lookaround, the captured groups of different
	// matches can overlap, so every match may copy the whole input.
	references := strings.Count(replacement, "$")
	overlaps := all && references > 0 && (strings.Contains(pattern, "(?=") || strings.Contains(pattern, "(?<="))
	return onText(func(f *frame, args []value) (value, error) {
		subject := args[0].bytes
		replace, matches, copies := rewrite.ReplaceFirst, 1, 1+references
		if all {
			replace, matches = rewrite.ReplaceAll, len(subject)+1
		}
		if overlaps {
			copies *= matches
		}
		worstCase := float64(matches)*float64(matchSize+len(replacement)) + float64(copies)*float64(len(subject))
		if err := cmp.Or(f.checkWorstCase(worstCase), f.prepareMatch(subject)); err != nil {
			return value{}, err
		}
		result, err := replace(string(subject))
		if err == nil {
			err = f.allocate(len(result))
		}
		if err != nil {
			return value{}, err
		}
		return stringValue([]byte(result)), nil
	})
}
