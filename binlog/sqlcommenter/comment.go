package sqlcommenter

import "strings"

// span is the byte range of a comment's text within a statement.
type span struct{ from, to int }

// findComments returns the /* */ comments of a statement. It returns false if the statement is
// invalid under r's sql_mode and character set: it has an unterminated quote or comment,
// unbalanced parentheses, or a backslash outside quotes.
func (r scanMode) findComments(text string) (found []span, valid bool) {
	depth := 0
	for i := 0; i < len(text); {
		switch c := text[i]; {
		case c == '\'':
			i = r.skipQuoted(text, i, r.escapes)
		case c == '"':
			i = r.skipQuoted(text, i, r.escapes && !r.ansiQuotes)
		case c == '`':
			i = r.skipQuoted(text, i, false)
		case c == '#', c == '-' && isDashComment(text[i:]):
			i = endOfLine(text, i)
		case c == '/' && strings.HasPrefix(text[i:], "/*"):
			from := i + 2
			end := strings.Index(text[from:], "*/")
			switch {
			case end < 0:
				i = -1
			case !isExecutable(text[from:]):
				found = append(found, span{from, from + end})
				i = from + end + 2
			case hasUnambiguousEnd(text[from : from+end]):
				i = from + end + 2
			default:
				return found, true
			}
		case c == '(':
			depth++
			i++
		case c == ')':
			depth--
			i++
		case c == '\\' && !strings.HasPrefix(text[i:], `\N`): // \N is a legacy synonym for NULL
			i = -1
		default:
			i += r.charset.charWidth(text[i:])
		}
		if i < 0 || depth < 0 {
			return nil, false
		}
	}
	return found, depth == 0
}

// skipQuoted returns the offset after the string or identifier that opens at i, or -1 if it is
// unterminated. A doubled quote is treated as two adjacent strings, which has the same result.
func (r scanMode) skipQuoted(text string, i int, escapes bool) int {
	quote := text[i]
	for i++; i < len(text); {
		switch c := text[i]; {
		case c == quote:
			return i + 1
		case c == '\\' && escapes:
			i += 2 // like the server, skip one byte even if it starts a multibyte character
		default:
			i += r.charset.charWidth(text[i:])
		}
	}
	return -1
}

// isDashComment reports whether s starts with "--" followed by a space, a control character or
// the end of the text.
func isDashComment(s string) bool {
	return strings.HasPrefix(s, "--") && (len(s) == 2 || s[2] <= ' ' || s[2] == 0x7f)
}

func endOfLine(text string, i int) int {
	if end := strings.IndexByte(text[i:], '\n'); end >= 0 {
		return i + end + 1
	}
	return len(text)
}

// isExecutable reports whether a comment is a versioned comment or an optimizer hint.
func isExecutable(comment string) bool {
	return strings.HasPrefix(comment, "!") || strings.HasPrefix(comment, "M!") || strings.HasPrefix(comment, "+")
}

// hasUnambiguousEnd reports whether an executable comment ("/*!") is certain to end at the
// first "*/". That is uncertain if the comment contains quotes or comment markers: the end then
// depends on whether the server executes the comment or skips it.
func hasUnambiguousEnd(code string) bool {
	return !strings.ContainsAny(code, "'\"`#") && !strings.Contains(code, "--") && !strings.Contains(code, "/*")
}
