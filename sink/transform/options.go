package transform

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/base/java"
)

// Options holds one transform's options, keyed by the property name after "transforms.<name>.".
// It collects validation errors for [Options.Errors].
type Options struct {
	set   map[string]string
	known map[string]string // the options that the transform has read, with their defaults
	errs  []OptionError

	// The "changed" flag is true if cdcd 0.2 produced different output for these options. The
	// "as02" flag is true while building the 0.2-compatible variant of the transform.
	changed, as02 bool
	// affectsKey makes cdcd 0.2 key compatibility apply to this transform, even if it does not
	// modify the key. For example, RegexRouter sets it because a later transform may copy the
	// topic name into the key.
	affectsKey    bool
	ignoreRemoved bool
	warnings      []OptionError
	patterns      *java.PatternBudget
}

// OptionError describes a problem with one transform option.
type OptionError struct{ Name, Text string }

// NewOptions returns Options with the given values.
func NewOptions(set map[string]string) *Options {
	return &Options{set: set, known: map[string]string{"type": "", "predicate": "", "negate": "false"}, patterns: new(java.PatternBudget)}
}

// Errors returns the validation errors.
func (o *Options) Errors() []OptionError { return o.errs }

// IgnoreRemoved selects the behavior of Debezium 3.7, which ignores removed options such as
// drop.tombstones.
func (o *Options) IgnoreRemoved() { o.ignoreRemoved = true }

// UsePatternBudget compiles the transform's regular expressions with b, which limits the
// combined size of all patterns that share it.
func (o *Options) UsePatternBudget(b *java.PatternBudget) { o.patterns = b }

// Warnings describes the recognized options that are set but have no effect.
func (o *Options) Warnings() []OptionError { return o.warnings }

// Unknown returns the sorted names of the options that the transform never read.
func (o *Options) Unknown() (names []string) {
	for name := range o.set {
		if _, ok := o.known[name]; !ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (o *Options) addError(name, format string, args ...any) {
	o.errs = append(o.errs, OptionError{Name: name, Text: fmt.Sprintf(format, args...)})
}

// isSet reports whether an option is set, and marks it as known.
func (o *Options) isSet(name string) bool {
	if _, ok := o.known[name]; !ok {
		o.known[name] = ""
	}
	_, ok := o.set[name]
	return ok
}

// readString returns an option's value, or def if it is not set.
func (o *Options) readString(name, def string) string {
	o.known[name] = def
	if o.isSet(name) {
		return o.set[name]
	}
	return def
}

// readTrimmed is like readString, but trims the value as Kafka Connect's ConfigDef does.
func (o *Options) readTrimmed(name, def string) string { return o.trim(o.readString(name, def)) }

// requiredTrimmed is like requiredString, but trims the value as Kafka Connect's ConfigDef
// does.
func (o *Options) requiredTrimmed(name string) string { return o.trim(o.requiredString(name)) }

func (o *Options) trim(text string) string {
	if trimmed := java.Trim(text); trimmed != text && !o.changedSince02() {
		return trimmed
	}
	return text
}

// requiredString returns an option that must be set.
func (o *Options) requiredString(name string) string {
	if !o.isSet(name) {
		o.addError(name, "is required")
	}
	return o.readString(name, "")
}

func (o *Options) readBool(name string, def bool) bool {
	switch text := strings.ToLower(strings.TrimSpace(o.readString(name, strconv.FormatBool(def)))); text {
	case "true", "false":
		return text == "true"
	}
	o.addError(name, "must be true or false")
	return def
}

func (o *Options) readInt(name string, def int) int {
	n, err := strconv.Atoi(strings.TrimSpace(o.readString(name, strconv.Itoa(def))))
	if err != nil {
		o.addError(name, "must be an integer")
	}
	return n
}

// readEnum returns the element of values that matches the option, ignoring case. The first
// element is the default.
func (o *Options) readEnum(name string, values ...string) string {
	text := o.readString(name, values[0])
	for _, v := range values {
		if strings.EqualFold(v, strings.TrimSpace(text)) {
			return v
		}
	}
	o.addError(name, "%q: want one of %s", text, strings.Join(values, ", "))
	return values[0]
}

// readList returns the trimmed items of a comma-separated list.
func (o *Options) readList(name string) (items []string) {
	text := o.readString(name, "")
	if strings.TrimSpace(text) == "" {
		return nil
	}
	for item := range strings.SplitSeq(text, ",") {
		items = append(items, strings.TrimSpace(item))
	}
	return items
}

// requiredList is like readList, but records an error if the list is empty.
func (o *Options) requiredList(name string) []string {
	list := o.readList(name)
	if len(list) == 0 {
		o.addError(name, "is required")
	}
	return list
}

// compileRewrite compiles a regular expression and its replacement. It records errors under the
// given option.
func (o *Options) compileRewrite(option, pattern, replacement string) *java.Rewrite {
	r, err := o.patterns.ParseRewrite(pattern, replacement)
	if err != nil {
		o.addError(option, "%v", err)
	}
	return r
}

// replacesNull reads replace.null.with.default, which all field transforms support.
func (o *Options) replacesNull() bool { return o.readBool("replace.null.with.default", true) }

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
