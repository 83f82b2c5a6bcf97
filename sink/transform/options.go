package transform

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/java"
)

// Options are those of one transform, by their names after transforms.<name>. What is
// wrong with them is kept until it is asked for.
type Options struct {
	set   map[string]string
	known map[string]string // the defaults of those that were asked for
	errs  []OptionError

	changed, as02 bool // see changedSince02
	likeKey       bool // such a change counts as one of the key, wherever the step is
	ignoreRemoved bool
	warnings      []OptionError
	patterns      *java.PatternBudget
}

// OptionError is about an option of a transform.
type OptionError struct{ Name, Text string }

// NewOptions returns options as they are given.
func NewOptions(set map[string]string) *Options {
	return &Options{set: set, known: map[string]string{"type": "", "predicate": "", "negate": "false"}, patterns: new(java.PatternBudget)}
}

// Errors are what is wrong with the options.
func (o *Options) Errors() []OptionError { return o.errs }

// IgnoreRemoved selects the behavior of Debezium 3.7, which ignores the options that were removed.
func (o *Options) IgnoreRemoved() { o.ignoreRemoved = true }

// UsePatternBudget makes the regular expressions of the options count against a shared budget.
func (o *Options) UsePatternBudget(b *java.PatternBudget) { o.patterns = b }

// Warnings name the options that are ignored for that reason.
func (o *Options) Warnings() []OptionError { return o.warnings }

// Unknown are the names that nobody asked for, which have no effect.
func (o *Options) Unknown() (names []string) {
	for name := range o.set {
		if _, ok := o.known[name]; !ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (o *Options) fail(name, format string, args ...any) {
	o.errs = append(o.errs, OptionError{Name: name, Text: fmt.Sprintf(format, args...)})
}

// has tells whether an option is set.
func (o *Options) has(name string) bool {
	if _, ok := o.known[name]; !ok {
		o.known[name] = ""
	}
	_, ok := o.set[name]
	return ok
}

// text returns an option, def where it is not set.
func (o *Options) text(name, def string) string {
	o.known[name] = def
	if o.has(name) {
		return o.set[name]
	}
	return def
}

// trimmed is text for Kafka Connect's own classes, whose ConfigDef trims every string.
func (o *Options) trimmed(name, def string) string { return o.trim(o.text(name, def)) }

// requiredTrimmed is required for Kafka Connect's own classes.
func (o *Options) requiredTrimmed(name string) string { return o.trim(o.required(name)) }

func (o *Options) trim(text string) string {
	if trimmed := java.Trim(text); trimmed != text && !o.changedSince02() {
		return trimmed
	}
	return text
}

// required returns an option that must be set.
func (o *Options) required(name string) string {
	if !o.has(name) {
		o.fail(name, "is required")
	}
	o.known[name] = ""
	return o.set[name]
}

func (o *Options) bool(name string, def bool) bool {
	switch text := strings.ToLower(strings.TrimSpace(o.text(name, strconv.FormatBool(def)))); text {
	case "true", "false":
		return text == "true"
	}
	o.fail(name, "want true or false")
	return def
}

func (o *Options) int(name string, def int) int {
	o.known[name] = strconv.Itoa(def)
	if !o.has(name) {
		return def
	}
	n, err := strconv.Atoi(strings.TrimSpace(o.set[name]))
	if err != nil {
		o.fail(name, "want a number")
	}
	return n
}

// choice returns one of the values, the first where the option is not set.
func (o *Options) choice(name string, values ...string) string {
	text := o.text(name, values[0])
	for _, v := range values {
		if strings.EqualFold(v, strings.TrimSpace(text)) {
			return v
		}
	}
	o.fail(name, "%q: want one of %s", text, strings.Join(values, ", "))
	return values[0]
}

// list returns the items of a list, without the blanks around them.
func (o *Options) list(name string) (items []string) {
	text := o.text(name, "")
	if strings.TrimSpace(text) == "" {
		return nil
	}
	for item := range strings.SplitSeq(text, ",") {
		items = append(items, strings.TrimSpace(item))
	}
	return items
}

// requiredList is a list with one item at least.
func (o *Options) requiredList(name string) []string {
	list := o.list(name)
	if len(list) == 0 {
		o.fail(name, "is required")
	}
	return list
}

// rewrite returns a regular expression with its replacement.
func (o *Options) rewrite(regex, ofRegex, ofReplacement string) *java.Rewrite {
	r, err := o.patterns.ParseRewrite(ofRegex, ofReplacement)
	if err != nil {
		o.fail(regex, "%v", err)
	}
	return r
}

// replacesNull reads replace.null.with.default, which all transforms of fields have.
func (o *Options) replacesNull() bool { return o.bool("replace.null.with.default", true) }
