package sqlcommenter

import (
	"slices"
	"strings"
)

// Session holds the settings that determine how the server scans a statement. The zero value
// means that they are unknown.
type Session struct {
	Known   bool   // Mode and Charset are set
	Mode    uint64 // sql_mode, as the bit mask in the binlog
	Charset string // character_set_client
}

// The bits of sql_mode that decide what a quote and a backslash mean. Source: MySQL
// sql/system_variables.h, MariaDB sql/sql_class.h.
const (
	modeAnsiQuotes         = 1 << 2
	modeNoBackslashEscapes = 1 << 20
)

// scanMode is one combination of the sql_mode flags and character set that affect how SQL is
// tokenized.
type scanMode struct {
	escapes    bool // a backslash in a string escapes the next byte
	ansiQuotes bool // "…" is an identifier, in which a backslash is literal
	charset    charset
}

// candidateModes returns each combination of sql_mode and character set with which the server
// may have tokenized the statement. There is only one if the session's settings are known.
func (s Session) candidateModes(text string) []scanMode {
	if s.Known {
		return []scanMode{{
			escapes: s.Mode&modeNoBackslashEscapes == 0, ansiQuotes: s.Mode&modeAnsiQuotes != 0, charset: charsetOf(s.Charset),
		}}
	}
	modes := []scanMode{{escapes: true}}
	if strings.IndexByte(text, '\\') >= 0 {
		modes = append(modes, scanMode{escapes: true, ansiQuotes: true}, scanMode{})
	}
	if !dependsOnCharset(text) {
		return modes
	}
	for _, mode := range slices.Clone(modes) {
		for _, c := range []charset{gbk, big5, sjis} {
			mode.charset = c
			modes = append(modes, mode)
		}
	}
	return modes
}

// findComments scans the statement with each possible sql_mode and character set, and returns
// only the comments that all successful scans agree on.
func (s Session) findComments(text string) (common []span) {
	anyValid := false
	for _, mode := range s.candidateModes(text) {
		found, valid := mode.findComments(text)
		switch {
		case !valid:
		case !anyValid:
			common, anyValid = found, true
		default:
			common = intersectSpans(common, found)
		}
	}
	return common
}

// intersectSpans returns the byte ranges that are in both sorted lists, overwriting the first
// list. It runs in linear time, because an untrusted string literal may contain very many
// sequences that look like comments.
func intersectSpans(a, b []span) []span {
	return slices.DeleteFunc(a, func(c span) bool {
		for len(b) > 0 && b[0].from < c.from {
			b = b[1:]
		}
		return len(b) == 0 || b[0] != c
	})
}

// charset identifies the character sets in which a character's second byte may equal a
// backslash or a backquote.
type charset uint8

const (
	other charset = iota
	gbk           // also gb18030, whose four-byte characters have a digit as second byte
	big5
	sjis // also cp932
)

func charsetOf(name string) charset {
	switch name {
	case "gbk", "gb18030":
		return gbk
	case "big5":
		return big5
	case "sjis", "cp932":
		return sjis
	}
	return other
}

// charWidth returns 2 if s starts with a two-byte character, and 1 otherwise.
func (c charset) charWidth(s string) int {
	if c == other || s[0] < 0x80 || len(s) < 2 {
		return 1
	}
	return c.multibyteWidth(s)
}

// multibyteWidth is the slow path of charWidth. It is separate so that charWidth can be
// inlined.
func (c charset) multibyteWidth(s string) int {
	a, b := s[0], s[1]
	first, last := false, byte(0xfe) // first: s[0] is a lead byte; last: highest valid second byte
	switch c {
	case gbk:
		first = a >= 0x81 && a <= 0xfe
	case big5:
		first = a >= 0xa1 && a <= 0xf9 && (b < 0x80 || b >= 0xa1)
	case sjis:
		first, last = (a >= 0x81 && a <= 0x9f) || (a >= 0xe0 && a <= 0xfc), 0xfc
	case other:
	}
	if first && b >= 0x40 && b != 0x7f && b <= last {
		return 2
	}
	return 1
}

// dependsOnCharset reports whether a backslash or backquote in text could be the second byte of
// a character.
func dependsOnCharset(text string) bool {
	for i := 1; i < len(text); i++ {
		if (text[i] == '\\' || text[i] == '`') && text[i-1] >= 0x80 {
			return true
		}
	}
	return false
}
