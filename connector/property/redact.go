package property

import (
	"strconv"
	"strings"

	"cdcd/internal/base/message"
)

// Reference returns the unresolved ${provider:…} references in a property's value, or "" if
// it has none. Messages show them instead of the resolved value, which may be secret.
func (v Values) Reference(name string) string { return v.references[name] }

// Redact removes resolved ${provider:…} values from a message about the named property. If
// that property uses a reference, Redact replaces every quoted string with the reference.
// Otherwise it replaces only quoted strings that equal the resolved value of another property.
func (v Values) Redact(name, text string) string {
	if own := v.references[name]; own != "" {
		return message.QuotedString.ReplaceAllLiteralString(text, "(from "+own+")")
	}
	return message.QuotedString.ReplaceAllStringFunc(text, func(quoted string) string {
		value, _ := strconv.Unquote(quoted)
		for other, written := range v.references {
			// Skip passwords: messages never quote them, so a match would be a coincidence.
			if value != "" && value == message.Abbreviate(v.set[other]) && !v.index.isSecretName(other) {
				return "(from " + written + ")"
			}
		}
		return quoted
	})
}

// listReferences returns the ${provider:…} references in a value, without the literal text
// around them.
func listReferences(value string) string {
	var list []string
	for _, m := range reference.FindAllStringSubmatch(value, -1) {
		list = append(list, formatReference(m[1], m[2]))
	}
	return message.Abbreviate(strings.Join(list, ", "))
}
