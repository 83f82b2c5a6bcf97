package kafka

import (
	"regexp"
	"strconv"
	"strings"
)

const jaasConfig = "sasl.jaas.config"

// jaasOption matches a login module option, name=value, with a quoted or bare value. It follows
// Kafka's JaasConfig.
var jaasOption = regexp.MustCompile(`(?s)([\w$.-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s"';=]+))(?:[\s;]|$)`)

// jaasOptions returns the options of a login module line, as Kafka reads them.
func jaasOptions(line string) map[string]string {
	options := map[string]string{}
	for _, m := range jaasOption.FindAllStringSubmatch(line, -1) {
		options[m[1]] = jaasUnescape(m[2]+m[3]) + m[4]
	}
	return options
}

// jaasEscape matches a backslash followed by up to three octal digits or by one character.
var jaasEscape = regexp.MustCompile(`(?s)\\(?:[0-3][0-7]{0,2}|[4-7][0-7]?|.)`)

var jaasControlChars = map[string]string{"a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v"}

// jaasUnescape replaces escape sequences in a quoted string, like Java's StreamTokenizer.
func jaasUnescape(text string) string {
	return jaasEscape.ReplaceAllStringFunc(text, func(escape string) string {
		char := strings.TrimPrefix(escape, `\`)
		if n, err := strconv.ParseUint(char, 8, 8); err == nil {
			return string(rune(n))
		}
		if s, ok := jaasControlChars[char]; ok {
			return s
		}
		return char
	})
}
