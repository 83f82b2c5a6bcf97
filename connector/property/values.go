package property

import (
	"strconv"
	"strings"
	"time"

	"cdcd/internal/base/java"
	"cdcd/internal/base/message"
	"cdcd/internal/base/redact"
)

// Values is a configuration that [Parse] has accepted. Its getters return the default for an
// unset property. Getters do not detect a misspelled property name or a wrong type; the
// caller's tests must check both against [Table].
type Values struct {
	set             map[string]string // the configured values, with ${…} references resolved
	invalid         map[string]bool   // the properties for which Parse reported an error
	ignoredOldNames map[string]string // current property name -> ignored Debezium 1.x name
	index           index

	references map[string]string // property name -> the ${…} references in its value
	deferred   []Error
	matchTimer *java.MatchTimer // shared by the results of Matcher
}

// String hides the values, which may be secrets.
func (v Values) String() string { return redact.Placeholder }

// GoString hides the values, which may be secrets.
func (v Values) GoString() string { return redact.Placeholder }

// Set reports whether the property has a non-blank configured value.
func (v Values) Set(name string) bool { return strings.TrimSpace(v.set[name]) != "" }

// Wrong reports whether [Parse] returned an error for the property. Callers use it to suppress
// follow-up errors.
func (v Values) Wrong(name string) bool { return v.invalid[name] }

// Deferred returns the errors that [Parse] omits because the option may be unused, such as an
// OAuth secret without an OAuth login. The caller must report those of the options that it uses.
// [Values.Wrong] is true for all of them.
func (v Values) Deferred() []Error { return v.deferred }

// Lost detects a setting that cdcd ignores because it uses the property's old Debezium 1.x
// name. It returns that old name, or "" if there is no such setting.
func (v Values) Lost(name string) string { return v.ignoredOldNames[name] }

// Text returns the property's value without trimming it.
func (v Values) Text(name string) string {
	if s, ok := v.set[name]; ok {
		return s
	}
	d, _ := v.index.find(name)
	return d.Default
}

// Choice returns the value of an enumerated property, in the letter case of
// [Definition.Choices].
func (v Values) Choice(name string) string {
	d, _ := v.index.find(name)
	for _, c := range d.Choices {
		if strings.EqualFold(c, v.trimmedValue(name)) {
			return c
		}
	}
	return d.Default
}

// trimmedValue returns the value, or the default when it is blank.
func (v Values) trimmedValue(name string) string {
	if s := strings.TrimSpace(v.set[name]); s != "" {
		return s
	}
	d, _ := v.index.find(name)
	return d.Default
}

// Secret returns the property's value, wrapped so that it is masked when printed.
func (v Values) Secret(name string) redact.Secret { return redact.NewSecret(v.set[name]) }

// Bool returns the property's value as a boolean.
func (v Values) Bool(name string) bool { return strings.EqualFold(v.trimmedValue(name), "true") }

// Int returns the property's value as an integer.
func (v Values) Int(name string) int64 {
	n, _ := strconv.ParseInt(v.trimmedValue(name), 10, 64) // Parse has validated the value
	return n
}

// Duration returns the property's value, a number of milliseconds, as a duration.
func (v Values) Duration(name string) time.Duration {
	return time.Duration(v.Int(name)) * time.Millisecond
}

// List returns the comma-separated items of the property's value.
func (v Values) List(name string) []string { return splitList(v.trimmedValue(name)) }

// Matcher compiles the property's list of regular expressions. It returns nil if the property
// is unset or invalid.
func (v Values) Matcher(name string) *Matcher {
	if v.invalid[name] {
		// Do not compile expressions that Parse rejected, because they may be too large.
		return nil
	}
	budget := java.PatternBudget{Timer: v.matchTimer}
	m, _ := budget.ParseMatcher(v.trimmedValue(name)) // Parse has validated the value
	return m
}

// Under returns the configured properties whose names start with prefix, with the prefix
// removed.
func (v Values) Under(prefix string) map[string]string {
	m := map[string]string{}
	for name, value := range v.set {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			m[rest] = value
		}
	}
	return m
}

// splitList splits at commas, as Kafka's ConfigDef does: items are trimmed,
// empty ones dropped.
func splitList(text string) []string {
	var items []string
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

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
