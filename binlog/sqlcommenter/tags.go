package sqlcommenter

import (
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxValue is the maximum size of a tag value in bytes. The longest standard value, tracestate,
// needs 512.
const MaxValue = 1024

// Values returns the value of each named tag in a statement's comments, with "" for a missing
// tag. It returns nil if all are missing. The first occurrence of a tag wins. A value longer
// than [MaxValue] is omitted, and the second result is the name of its tag. Values that are
// empty, contain control characters or are not valid UTF-8 are ignored.
func Values(text string, s Session, names []string) (values []string, long string) {
	if !strings.Contains(text, "/*") {
		return nil, ""
	}
	for _, c := range s.findComments(text) {
		for _, t := range parseTags(text[c.from:c.to]) {
			i := slices.Index(names, t.name)
			switch {
			case i < 0 || !isText(t.value) || (len(values) > 0 && values[i] != ""):
				continue
			case len(t.value) > MaxValue:
				long = t.name
				continue
			case values == nil:
				values = make([]string, len(names))
			}
			values[i] = t.value
		}
	}
	return values, long
}

func isText(value string) bool {
	return value != "" && utf8.ValidString(value) && strings.IndexFunc(value, unicode.IsControl) < 0
}

type tag struct{ name, value string }

// parseTags parses a comma-separated list of name='value' pairs. It returns nil if the comment
// contains anything else. Source: OpenTelemetry's sqlcommenter, Specifications.
func parseTags(comment string) (tags []tag) {
	for rest := strings.TrimSpace(comment); ; {
		name, after, ok := strings.Cut(rest, "='")
		if !ok {
			return nil
		}
		value, after, ok := cutValue(after)
		if !ok {
			return nil
		}
		tags = append(tags, tag{percentDecode(unescapeQuotes(strings.TrimSpace(name))), percentDecode(value)})
		if after = strings.TrimSpace(after); after == "" {
			return tags
		}
		if rest, ok = strings.CutPrefix(after, ","); !ok {
			return nil
		}
	}
}

// cutValue splits s at the first unescaped single quote.
func cutValue(s string) (value, after string, ok bool) {
	for i := 0; i < len(s); i++ {
		switch s[i] {
		case '\\':
			i++
		case '\'':
			return unescapeQuotes(s[:i]), s[i+1:], true
		}
	}
	return "", "", false
}

func unescapeQuotes(s string) string { return strings.ReplaceAll(s, `\'`, `'`) }

// percentDecode decodes a URL-encoded string, or returns "" if it is invalid. It rejects
// unencoded non-ASCII bytes, because they may not be UTF-8. It treats "%%" as "%", because
// Python's sqlcommenter libraries double percent signs, and the database driver undoes that
// only in statements with parameters.
func percentDecode(s string) string {
	if strings.IndexFunc(s, func(r rune) bool { return r >= utf8.RuneSelf }) >= 0 {
		return ""
	}
	text, err := url.PathUnescape(strings.ReplaceAll(s, "%%", "%"))
	if err != nil {
		return ""
	}
	return text
}
