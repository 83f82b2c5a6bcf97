package java

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// The pattern letters of a [TimePattern], by the part of a value that they need.
const (
	DayLetters    = "yuYMdE"
	ClockLetters  = "HhamsS"
	OffsetLetters = "XxZ"
)

// isoFraction is the letter of the part that WithISOFraction adds.
const isoFraction = '.'

// maxTimePattern limits a pattern's bytes, and thus the size of every formatted value.
const maxTimePattern = 256

// TimePattern is the common subset of java.time.format.DateTimeFormatter, with English names, for
// the years 1 to 10000. Unlike in Java, Y is the calendar year. It is immutable.
type TimePattern struct {
	parts         []DatePart
	changesMillis bool
}

// CompileTimePattern compiles a pattern that may contain the given letters. If simple is true, it
// has the syntax of SimpleDateFormat, except that S is a fraction of at least three digits.
func CompileTimePattern(pattern, letters string, simple bool) (TimePattern, error) {
	var p TimePattern
	if len(pattern) > maxTimePattern {
		return p, fmt.Errorf("the pattern is longer than %d bytes", maxTimePattern)
	}
	if !utf8.ValidString(pattern) {
		return p, errors.New("the pattern is not valid UTF-8")
	}
	if simple {
		letters = strings.NewReplacer("u", "", "x", "").Replace(letters)
	}
	for pattern != "" {
		var part DatePart
		var err error
		switch c := pattern[0]; {
		case isASCIILetter(rune(c)):
			rest := strings.TrimLeft(pattern, pattern[:1])
			part, pattern = DatePart{Letter: c, Text: pattern[:len(pattern)-len(rest)]}, rest
			err = checkLetters(part, letters)
		case !simple && strings.IndexByte("[]{}#", c) >= 0:
			err = fmt.Errorf("%q is not supported; remove it, or put it in single quotes", pattern[:1])
		case !simple && c == '\'':
			part, pattern, err = cutQuotedText(pattern[1:])
			part.Text = cmp.Or(part.Text, "'")
		default:
			part, pattern, err = cutDatePart(pattern)
		}
		if err != nil {
			return TimePattern{}, err
		}
		if simple && part.Letter == 'S' {
			p.changesMillis = p.changesMillis || len(part.Text) != 3
			part.Text = strings.Repeat("S", max(len(part.Text), 3))
		}
		p.parts = append(p.parts, part)
	}
	return p, nil
}

func checkLetters(p DatePart, letters string) error {
	if strings.IndexByte(letters, p.Letter) < 0 {
		return fmt.Errorf("the pattern letter %q is not supported for this type; use the letters %s, and put literal text in single quotes", p.Text[:1], letters)
	}
	longest := "yyyy uuuu YYYY MMMM dd EEEE HH hh a mm ss SSSSSSSSS XXX xxx ZZZ"
	if !strings.Contains(longest, p.Text) {
		return fmt.Errorf("the pattern letter %q is repeated too often", p.Text[:1])
	}
	return nil
}

// WithISOFraction returns p followed by the fraction of Java's ISO formats, which has no trailing
// zeros, and no point if it is zero.
func (p TimePattern) WithISOFraction() TimePattern {
	p.parts = append(slices.Clip(p.parts), DatePart{Letter: isoFraction})
	return p
}

// HasAny reports whether p contains one of the pattern letters.
func (p TimePattern) HasAny(letters string) bool {
	return slices.ContainsFunc(p.parts, func(part DatePart) bool { return strings.IndexByte(letters, part.Letter) >= 0 })
}

// HasNames reports whether p writes names, which depend on the locale in Java.
func (p TimePattern) HasNames() bool {
	return p.HasAny("Ea") || slices.ContainsFunc(p.parts, func(part DatePart) bool { return part.Letter == 'M' && !part.isNumber() })
}

// ChangesMillis reports whether p is a simple pattern that writes S differently from SimpleDateFormat.
func (p TimePattern) ChangesMillis() bool { return p.changesMillis }

// Append formats t in its own zone. It does not allocate.
func (p TimePattern) Append(dst []byte, t time.Time) []byte {
	_, offset := t.Zone()
	wall := t.UTC().Add(time.Duration(offset) * time.Second) // avoids a zone lookup for each part
	for _, part := range p.parts {
		width := len(part.Text)
		switch part.Letter {
		case 0:
			dst = append(dst, part.Text...)
		case 'y', 'u', 'Y':
			year := wall.Year()
			if width == 2 {
				year %= 100
			} else if width == 4 && year > 9999 {
				dst = append(dst, '+')
			}
			dst = appendPadded(dst, year, width)
		case 'S':
			dst = appendPadded(dst, t.Nanosecond(), 9)[:len(dst)+width]
		case isoFraction:
			dst = wall.AppendFormat(dst, ".999999999")
		case 'X', 'x', 'Z':
			dst = part.appendOffset(dst, offset/60)
		default:
			if part.isNumber() {
				dst = appendPadded(dst, part.numericValue(wall), width)
			} else {
				dst = append(dst, part.textValue(wall)...)
			}
		}
	}
	return dst
}

func (p DatePart) appendOffset(dst []byte, minutes int) []byte {
	sign := byte('+')
	if minutes < 0 {
		sign, minutes = '-', -minutes
	} else if minutes == 0 && p.Letter == 'X' {
		return append(dst, 'Z')
	}
	dst = appendPadded(append(dst, sign), minutes/60, 2)
	switch {
	case p.Letter == 'Z':
	case len(p.Text) == 1 && minutes%60 == 0:
		return dst
	case len(p.Text) == 3:
		dst = append(dst, ':')
	}
	return appendPadded(dst, minutes%60, 2)
}

// Guess returns the local time, as UTC, that Append may have formatted as text. Missing fields are
// those of the Unix epoch. It does not validate text: the caller formats the result and compares.
func (p TimePattern) Guess(text string) time.Time {
	fields := [utf8.RuneSelf]int{'y': 1970, 'M': 1, 'd': 1}
	for _, part := range p.parts {
		switch letter := part.Letter; letter {
		case 0:
			text = strings.TrimPrefix(text, part.Text)
		case 'y', 'u', 'Y':
			fields['y'], text = cutNumber(text, 4)
		case 'S', isoFraction:
			digits := strings.TrimPrefix(text, ".")
			fields['S'], text = cutNumber(digits, cmp.Or(len(part.Text), 9))
			fields['S'] *= int(math.Pow10(9 - len(digits) + len(text)))
		case 'X', 'x', 'Z':
			text = strings.TrimLeft(text, "Z+-:0123456789")
		default:
			if part.isNumber() {
				fields[letter], text = cutNumber(text, 2)
			} else {
				fields[letter], text = part.cutName(text)
			}
		}
	}
	hour := cmp.Or(fields['H'], fields['h']%12+fields['a']/2*12)
	return time.Date(fields['y'], time.Month(fields['M']), fields['d'], hour, fields['m'], fields['s'], fields['S'], time.UTC)
}

func cutNumber(text string, maxDigits int) (n int, rest string) {
	end := min(maxDigits, len(text)-len(strings.TrimLeft(text, "0123456789")))
	n, _ = strconv.Atoi(text[:end]) // no digits count as 0
	return n, text[end:]
}

// cutName removes a name from text. It returns the number of a month, 1 for AM, or 2 for PM.
func (p DatePart) cutName(text string) (n int, rest string) {
	for n := 1; n <= 12; n++ { // the first days of the months include every weekday
		if rest, ok := strings.CutPrefix(text, p.textValue(time.Date(1970, time.Month(n), 1, 10+n, 0, 0, 0, time.UTC))); ok {
			return n, rest
		}
	}
	return 0, text
}
