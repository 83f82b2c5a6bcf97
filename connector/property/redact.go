package property

import (
	"strconv"
	"strings"

	"cdcd/internal/message"
)

// Reference returns the references in a property's value as they were written, or "" if it
// has none. Messages show this instead of the value.
func (v Values) Reference(name string) string { return v.references[name] }

// Redact removes the values of references from a message about a property. If the property
// has a reference, every quoted string is replaced. Otherwise only those are replaced that
// equal the value of another property with a reference.
func (v Values) Redact(name, text string) string {
	if own := v.references[name]; own != "" {
		return message.QuotedString.ReplaceAllLiteralString(text, "(from "+own+")")
	}
	return message.QuotedString.ReplaceAllStringFunc(text, func(quoted string) string {
		value, _ := strconv.Unquote(quoted)
		for other, written := range v.references {
			if value != "" && value == message.Abbreviate(v.set[other]) && !v.index.isSecretName(other) { // no message quotes a secret
				return "(from " + written + ")"
			}
		}
		return quoted
	})
}

// listReferences returns the references in a value, without the literal text around them.
func listReferences(value string) string {
	var list []string
	for _, m := range reference.FindAllStringSubmatch(value, -1) {
		list = append(list, formatReference(m[1], m[2]))
	}
	return message.Abbreviate(strings.Join(list, ", "))
}
