package java

import (
	"errors"
	"time"
	"unicode"
	"unicode/utf8"
)

var (
	errZoneName = errors.New("unsupported time zone name; use an offset such as +0100")
	errZoneYear = errors.New("the time zone name is not supported for a date this early; use an offset such as +0100")
)

// zone is a parsed time zone.
type zone struct {
	minutes int // offset east of UTC
	since   int // first year with this UTC offset; 0 for all years
}

// namedZones lists the time zone names for which Java versions 17 to 25 agree on the UTC
// offset. Java maps each name to a city and uses that city's historical offsets, so a name is
// accepted only for dates after its offset last changed.
var namedZones = []struct {
	standard, daylight string // zone names; daylight time is one hour ahead
	zone
}{
	{"EST", "EDT", zone{-300, 1900}},
	{"CST", "CDT", zone{-360, 1937}},
	{"MST", "MDT", zone{-420, 1900}},
	{"PST", "PDT", zone{-480, 1900}},
	{"Eastern Standard Time", "Eastern Daylight Time", zone{-300, 1900}},
	{"Central Standard Time", "Central Daylight Time", zone{-360, 1937}},
	{"Mountain Standard Time", "Mountain Daylight Time", zone{-420, 1900}},
	{"Pacific Standard Time", "Pacific Daylight Time", zone{-480, 1900}},
	{"AKST", "AKDT", zone{-540, 1984}},
	{"HST", "", zone{-600, 1948}},
	{"AST", "ADT", zone{-240, 1903}},
	{"WET", "WEST", zone{0, 1997}},
	{"", "BST", zone{0, 1972}},
	{"CET", "CEST", zone{60, 1946}},
	{"Central European Standard Time", "Central European Summer Time", zone{60, 1946}},
	{"EET", "EEST", zone{120, 1932}},
	{"MSK", "", zone{180, 2015}},
	{"WAT", "", zone{60, 1920}},
	{"SAST", "", zone{120, 1945}},
	{"EAT", "", zone{180, 1943}},
	{"PKT", "", zone{300, 1952}},
	{"WIB", "", zone{420, 1965}},
	{"HKT", "", zone{480, 1946}},
	{"JST", "", zone{540, 1900}},
	{"KST", "", zone{540, 1989}},
	{"AWST", "", zone{480, 1900}},
	{"ACST", "", zone{570, 1900}},
	{"AEST", "AEDT", zone{600, 1900}},
	{"NZST", "NZDT", zone{720, 1947}},
}

func (z zone) toUTC(wallMillis int64) (int64, error) {
	if z.since != 0 && time.UnixMilli(wallMillis).UTC().Year() < z.since {
		return 0, errZoneYear
	}
	return wallMillis - int64(z.minutes)*time.Minute.Milliseconds(), nil
}

// parseZone reads a time zone for the pattern letter z or Z: +hhmm, GMT, GMT+h:mm or a name.
func (p *dateParser) parseZone() error {
	if p.acceptFold("GMT") {
		p.zone = (zone{})
		if !p.atSign() {
			return nil
		}
		return p.parseOffset(1, ":", true)
	}
	p.rest = skipBlanks(p.rest)
	if p.atSign() {
		return p.parseOffset(2, "", true)
	}
	// Reject a zone name that follows another time zone in the input, because Java then
	// sometimes keeps the first zone's offset. UTC after a zero offset is accepted, because
	// both offsets are equal.
	if p.zone == (zone{}) && (p.acceptFold("UTC") || p.acceptFold(utcLongName)) {
		return nil
	}
	if p.hasZone {
		return errZoneName
	}
	for _, named := range namedZones {
		for hours, name := range []string{named.standard, named.daylight} {
			if name != "" && p.accept(name) {
				if r, _ := utf8.DecodeRune(p.rest); unicode.IsLetter(r) {
					return errZoneName // the match is only a prefix of a longer name
				}
				p.zone = zone{named.minutes + 60*hours, named.since}
				return nil
			}
		}
	}
	return errZoneName
}

// parseISOZone reads an ISO 8601 time zone: "Z", or +hh for the pattern X, +hhmm for XX and
// +hh:mm for XXX.
func (p *dateParser) parseISOZone(letters int) error {
	p.rest = skipBlanks(p.rest)
	switch {
	case p.accept("Z"):
		p.zone = zone{}
		return nil
	case !p.atSign():
		return errDateMismatch
	case letters == 3:
		return p.parseOffset(2, ":", true)
	}
	return p.parseOffset(2, "", letters == 2)
}

func (p *dateParser) atSign() bool {
	return len(p.rest) > 0 && (p.rest[0] == '+' || p.rest[0] == '-')
}

// parseOffset reads a UTC offset: a sign, the hours and optionally the minutes.
// Source: SimpleDateFormat.subParseNumericZone.
func (p *dateParser) parseOffset(minHourDigits int, separator string, hasMinutes bool) error {
	negative := p.rest[0] == '-'
	p.rest = p.rest[1:]
	hours, n := p.parseTwoDigits()
	if n < minHourDigits || hours > 23 {
		return errDateMismatch
	}
	minutes := 0
	if hasMinutes {
		separated := p.accept(separator)
		if minutes, n = p.parseTwoDigits(); !separated || n < 2 || minutes > 59 {
			return errDateMismatch
		}
	}
	p.zone = (zone{minutes: 60*hours + minutes})
	if negative {
		p.zone.minutes = -p.zone.minutes
	}
	return nil
}

// parseTwoDigits reads up to two digits.
func (p *dateParser) parseTwoDigits() (value, digits int) {
	for ; digits < 2 && len(p.rest) > 0 && isDigit(rune(p.rest[0])); digits++ {
		value, p.rest = value*10+int(p.rest[0]-'0'), p.rest[1:]
	}
	return value, digits
}
