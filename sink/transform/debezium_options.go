package transform

import (
	"strings"

	"cdcd/internal/base/java"
)

// debezium37 reports whether debezium.version selects Debezium 3.7.
func (o *Options) debezium37() bool { return o.ignoreRemoved }

// debeziumList returns the trimmed items of a list. Trailing commas are ignored.
// Source: io.debezium.config.Configuration.getList.
func (o *Options) debeziumList(name string) []string {
	if text := o.readString(name, ""); java.Trim(text) != "" {
		return splitTrimmed(text, ",")
	}
	return nil
}

// javaSplit splits text like String.split, which removes trailing empty parts. The result has
// at least one part.
func javaSplit(text, separator string) []string {
	return strings.Split(strings.TrimRight(text, separator), separator)
}

// splitTrimmed is [javaSplit] with each part trimmed.
func splitTrimmed(text, separator string) []string {
	parts := javaSplit(text, separator)
	for i := range parts {
		parts[i] = java.Trim(parts[i])
	}
	return parts
}

// isOption reports whether text names an enumerated value, ignoring case and surrounding blanks.
func isOption(text, value string) bool { return strings.EqualFold(java.Trim(text), value) }
