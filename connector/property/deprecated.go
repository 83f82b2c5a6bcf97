package property

import "cdcd/internal/base/java"

// These names moved to an internal package. They remain here so that code written for earlier
// releases still compiles.

// Matcher is a compiled list of Java regular expressions.
type Matcher = java.Matcher

// Rewrite is a Java regular expression with its replacement.
type Rewrite = java.Rewrite

// ParseMatcher compiles a list in the syntax of Debezium's include and exclude lists.
func ParseMatcher(list string) (*Matcher, error) { return java.ParseMatcher(list) }

// ParseRewrite compiles a Java regular expression and a replacement.
func ParseRewrite(regex, replacement string) (*Rewrite, error) {
	return java.ParseRewrite(regex, replacement)
}
