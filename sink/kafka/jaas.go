package kafka

import (
	"regexp"
	"strconv"
	"strings"
)

const jaasConfig = "sasl.jaas.config"

// jaasOption is an option of a login module: a name, and a text in quotes or a word.
// Source: JaasConfig.
var jaasOption = regexp.MustCompile(`(?s)([\w$.-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s"';=]+))(?:[\s;]|$)`)

// jaasOptions returns the options of a login module line, as Kafka reads them.
func jaasOptions(line string) map[string]string {
	given := map[string]string{}
	for _, m := range jaasOption.FindAllStringSubmatch(line, -1) {
		given[m[1]] = jaasUnquoted(m[2]+m[3]) + m[4]
	}
	return given
}

// jaasEscape is a backslash and what it stands before: up to three octal digits, or a sign.
var jaasEscape = regexp.MustCompile(`(?s)\\(?:[0-3][0-7]{0,2}|[4-7][0-7]?|.)`)

var jaasSigns = map[string]string{"a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v"}

// jaasUnquoted replaces the escapes that Java's StreamTokenizer knows in quotes.
func jaasUnquoted(text string) string {
	return jaasEscape.ReplaceAllStringFunc(text, func(escape string) string {
		sign := strings.TrimPrefix(escape, `\`)
		if n, err := strconv.ParseUint(sign, 8, 8); err == nil {
			return string(rune(n))
		}
		if s, ok := jaasSigns[sign]; ok {
			return s
		}
		return sign
	})
}
