package java

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
	"unicode"
	"unicode/utf8"
)

// Parse errors do not quote the input, because it is a row value.
var (
	errDateMismatch = errors.New("the string does not match")
	errDateNumber   = errors.New("a number is too large, has an exponent or has non-ASCII digits")
)

// dateParser holds the state of one call of [DateFormat.Parse].
type dateParser struct {
	rest []byte
	calendar
	zone    zone
	hasZone bool // a time zone has already been parsed from this input
	// ambiguousYear is set if a two-digit year matches both ends of the 100-year window, such
	// as 46 for 1946 to 2046. The rest of the date then decides the century.
	ambiguousYear bool
}

// Parse parses the date at the start of the input and returns milliseconds since the epoch.
// Trailing text is ignored. An out-of-range field overflows, so January 32 is February 1.
// Source: SimpleDateFormat.parse.
func (f *DateFormat) Parse(text []byte) (int64, error) {
	p := dateParser{rest: text}
	for i, part := range f.parts {
		var err error
		switch {
		case part.isNumber():
			err = p.parseNumberField(part, i+1 < len(f.parts) && f.parts[i+1].isNumber(), f.centuryStart.Year())
		case part.Letter != 0:
			err = p.parseTextField(part)
		case !p.accept(part.Text):
			err = errDateMismatch
		}
		if err != nil {
			return 0, fmt.Errorf("%w at %q", err, part.Text)
		}
	}
	millis, err := p.zone.toUTC(p.wallMillis())
	if err == nil && p.ambiguousYear && millis < f.centuryStart.UnixMilli() {
		p.values[fieldYear] += 100
		p.values[fieldWeekYear] += 100
		return p.zone.toUTC(p.wallMillis())
	}
	return millis, err
}

func (p *dateParser) accept(prefix string) (found bool) {
	p.rest, found = bytes.CutPrefix(p.rest, []byte(prefix))
	return found
}

func (p *dateParser) acceptFold(prefix string) bool {
	found := len(p.rest) >= len(prefix) && bytes.EqualFold(p.rest[:len(prefix)], []byte(prefix))
	if found {
		p.rest = p.rest[len(prefix):]
	}
	return found
}

func skipBlanks(text []byte) []byte { return bytes.TrimLeft(text, " \t") }

// cutInteger reads a 32-bit integer in ASCII digits. Unlike java.text.DecimalFormat, it rejects
// exponents, other digits and larger numbers, for which Java's result overflows or depends on
// the Java version.
func cutInteger(text []byte) (value int, rest []byte, err error) {
	digits, negative := bytes.CutPrefix(text, []byte("-"))
	for rest = digits; len(rest) > 0 && isDigit(rune(rest[0])); rest = rest[1:] {
		if value = value*10 + int(rest[0]-'0'); value > math.MaxInt32 {
			return 0, nil, errDateNumber
		}
	}
	next := rest
	if exponent, ok := bytes.CutPrefix(rest, []byte("E")); ok && len(rest) < len(digits) {
		next = bytes.TrimPrefix(exponent, []byte("-"))
	}
	switch r, _ := utf8.DecodeRune(next); {
	case unicode.IsDigit(r):
		return 0, nil, errDateNumber
	case len(rest) == len(digits):
		return 0, nil, errDateMismatch
	case negative:
		value = -value
	}
	return value, rest, nil
}

// maxDateField is the largest accepted value of a date field, such as the year. Larger values
// could overflow in Java's Calendar, whose result would then differ from ours.
const maxDateField = 100_000_000

// parseNumberField reads a numeric date or time field. The abuts argument means that another
// numeric field follows directly, as in yyyyMM. The field is then limited to one character per
// pattern letter, including leading blanks.
// Source: SimpleDateFormat.subParse.
func (p *dateParser) parseNumberField(part DatePart, abuts bool, centuryStart int) error {
	text := p.rest
	if abuts {
		if len(text) < len(part.Text) {
			return errDateMismatch
		}
		end := len(part.Text)
		for end < len(text) && !utf8.RuneStart(text[end]) {
			end++
		}
		text = text[:end]
	}
	number := skipBlanks(text)
	value, rest, err := cutInteger(number)
	if err != nil {
		return err
	}
	p.rest = p.rest[len(text)-len(rest):]
	field := fieldOfLetter(part.Letter)
	switch {
	case field < fieldHourOfDay && max(value, -value) > maxDateField:
		return errDateNumber
	case field == fieldYear || field == fieldWeekYear:
		if len(part.Text) <= 2 && len(number)-len(rest) == 2 && number[0] != '-' {
			p.ambiguousYear = value == centuryStart%100
			value = centuryStart + (value-centuryStart%100+100)%100
		}
	case part.Letter == 'k' && value == 24, part.Letter == 'h' && value == 12:
		value = 0
	case part.Letter == 'u' && value >= 1 && value <= 7:
		value = value%7 + 1
	}
	p.set(field, value)
	return nil
}

// parseTextField reads an era, AM/PM, a month or weekday name, or a time zone. Only a time zone
// may have leading blanks.
func (p *dateParser) parseTextField(part DatePart) (err error) {
	switch part.Letter {
	case 'G':
		return p.parseEither(fieldEra, []string{"BC", "Before Christ"}, []string{"AD", "Anno Domini"})
	case 'a':
		return p.parseEither(fieldPM, []string{"AM"}, []string{"PM"})
	case 'M', 'L':
		return p.parseName(fieldMonth, 12, func(n int) string { return time.Month(n).String() })
	case 'E':
		return p.parseName(fieldDayOfWeek, 7, func(n int) string { return time.Weekday(n - 1).String() })
	case 'X':
		err = p.parseISOZone(len(part.Text))
	default:
		err = p.parseZone()
	}
	p.hasZone = true
	return err
}

// parseEither reads one of several names, such as AM or PM. If the name is in lists[i], it sets
// the calendar field to i.
func (p *dateParser) parseEither(field calendarField, lists ...[]string) error {
	for value, names := range lists {
		if slices.ContainsFunc(names, p.acceptFold) {
			p.set(field, value)
			return nil
		}
	}
	return errDateMismatch
}

// parseName reads a full or abbreviated month or weekday name, and sets the calendar field to
// its number, counted from 1.
func (p *dateParser) parseName(field calendarField, last int, nameOf func(int) string) error {
	for value := 1; value <= last; value++ {
		if name := nameOf(value); p.acceptFold(name) || p.acceptFold(name[:shortNameLength]) {
			p.set(field, value)
			return nil
		}
	}
	return errDateMismatch
}
