package config

import (
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/format"
)

// parseNaming parses topic.naming.strategy and its options.
// Source: AbstractTopicNamingStrategy, AbstractRegexTopicNamingStrategy.
func (p *parser) parseNaming() (n format.Naming) {
	class := strings.ToLower(p.v.Text("topic.naming.strategy")) // property.Parse has validated the class
	n.OnlyTable = strings.Contains(class, ".schematopic") || strings.Contains(class, ".schemaregex") || strings.Contains(class, ".schemaunicode")
	n.Escape = strings.Contains(class, "unicode")
	n.Distinct = p.v.Bool("cdcd.topic.escape.names")
	if !strings.Contains(class, "regex") {
		p.warnUnusedNaming()
		return n
	}
	if !p.v.Set("topic.regex") {
		p.fail("topic.regex", "is required by a regex strategy in topic.naming.strategy")
	}
	n.Rename = p.parseRewrite("topic.regex", "topic.replacement")
	if p.v.Bool("topic.key.enforce.uniqueness") {
		n.KeyField = p.v.Text("topic.key.field.name")
		n.KeyValue = p.parseRewrite("topic.key.field.regex", "topic.key.field.replacement")
	}
	return n
}

// parseRewrite compiles a regular expression property and its replacement. It returns nil if
// they are unset or invalid.
func (p *parser) parseRewrite(regex, replacement string) func(string) string {
	if !p.v.Set(regex) {
		return nil
	}
	if !p.v.Set(replacement) {
		p.fail(replacement, "must not be empty if %s is set", regex)
		return nil
	}
	r, err := java.ParseRewrite(p.v.Text(regex), p.v.Text(replacement))
	if err != nil {
		p.fail(regex, "%v", err)
		return nil
	}
	return r.Apply
}

// warnUnusedNaming warns about properties that have no effect unless topic.naming.strategy is a
// regex strategy.
func (p *parser) warnUnusedNaming() {
	for _, name := range []string{
		"topic.regex", "topic.replacement", "topic.key.enforce.uniqueness",
		"topic.key.field.name", "topic.key.field.regex", "topic.key.field.replacement",
	} {
		if p.v.Set(name) {
			p.warn(name, "has no effect: topic.naming.strategy is not a regex strategy")
		}
	}
}
