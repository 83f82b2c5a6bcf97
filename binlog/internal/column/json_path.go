package column

import (
	"encoding/json"
	"errors"
	"math"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// jsonLeg is one step of a JSON path. It selects an object member or an array cell.
type jsonLeg struct {
	cell    bool
	key     []byte
	index   int
	fromEnd bool // the index counts backwards, as in [last-3]
}

var errJSONPath = errors.New("cannot parse the path of a JSON diff")

// parseJSONPath parses the path of a JSON diff: "$" followed by legs such as .name, ."quoted
// name", [3], [last] or [last-3]. It rejects wildcards and ranges, because the path must select
// one value. Source: MySQL sql-common/json_path.cc, Json_path::to_string and parse_path.
func parseJSONPath(s string) ([]jsonLeg, error) {
	rest, ok := strings.CutPrefix(strings.TrimLeft(s, jsonBlanks), "$")
	var legs []jsonLeg
	for ok {
		rest = strings.TrimLeft(rest, jsonBlanks)
		if rest == "" {
			return legs, nil
		}
		var leg jsonLeg
		leg, rest, ok = parseJSONLeg(rest)
		if legs = append(legs, leg); len(legs) > maxJSONDepth {
			break
		}
	}
	return nil, errJSONPath
}

// jsonBlanks is the white space allowed between the parts of a path.
const jsonBlanks = " \t\n\r"

func parseJSONLeg(s string) (leg jsonLeg, rest string, ok bool) {
	switch s[0] {
	case '.':
		return parseJSONMember(strings.TrimLeft(s[1:], jsonBlanks))
	case '[':
		return parseJSONCell(s[1:])
	default:
		return jsonLeg{}, "", false
	}
}

// parseJSONMember parses the member name after a dot in a JSON path: an ECMAScript identifier
// or a quoted JSON string.
func parseJSONMember(s string) (leg jsonLeg, rest string, ok bool) {
	end := strings.IndexAny(s, jsonBlanks+".[*")
	quoted := strings.HasPrefix(s, `"`)
	if quoted {
		end = closingQuote(s)
	}
	if end < 0 && !quoted {
		end = len(s)
	}
	if end <= 0 {
		return jsonLeg{}, "", false
	}
	name := s[:end]
	switch {
	case quoted:
		if !utf8.ValidString(name) || json.Unmarshal([]byte(name), &name) != nil {
			return jsonLeg{}, "", false
		}
	case !isIdentifier(name):
		return jsonLeg{}, "", false
	}
	return jsonLeg{key: []byte(name)}, s[end:], true
}

// closingQuote returns the offset after the quoted string at the start of s, or -1 if it is
// unterminated.
func closingQuote(s string) int {
	for i := 1; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return -1
}

// isIdentifier reports whether a member name is valid in a JSON path without quotes.
func isIdentifier(s string) bool {
	for i, c := range s {
		switch {
		case unicode.IsLetter(c), unicode.Is(unicode.Nl, c), c == '$', c == '_':
		case i > 0 && (unicode.IsDigit(c) || unicode.IsMark(c) || unicode.Is(unicode.Pc, c) || c == '\u200c' || c == '\u200d'):
		default:
			return false
		}
	}
	return utf8.ValidString(s)
}

// parseJSONCell parses an array index in a JSON path, such as [3] or [last-1]. s starts after
// the opening bracket.
func parseJSONCell(s string) (leg jsonLeg, rest string, ok bool) {
	inner, rest, ok := strings.Cut(s, "]")
	if !ok {
		return jsonLeg{}, "", false
	}
	leg.cell = true
	inner = strings.Trim(inner, jsonBlanks)
	if after, last := strings.CutPrefix(inner, "last"); last {
		leg.fromEnd = true
		if inner = strings.TrimLeft(after, jsonBlanks); inner == "" {
			return leg, rest, true
		}
		if inner, ok = strings.CutPrefix(inner, "-"); !ok {
			return jsonLeg{}, "", false
		}
		inner = strings.TrimLeft(inner, jsonBlanks)
	}
	n, err := strconv.ParseUint(inner, 10, 32)
	leg.index = int(min(n, math.MaxInt32))
	return leg, rest, err == nil
}

// arrayIndex returns the index that l selects in an array of length n, and whether it is in
// range.
func (l *jsonLeg) arrayIndex(n int) (int, bool) {
	if !l.fromEnd {
		return l.index, l.index < n
	}
	return n - 1 - l.index, l.index < n
}
