package configfile

import (
	"errors"
	"os"
	"regexp"
	"strings"
)

const (
	maxExpressionDepth = 32
	maxExpandedBytes   = 16 << 20 // for one file

	escapeHint = "; write a literal ${ as $${"
)

var notAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9]`)

// expansion evaluates the ${NAME:default} expressions of one property. Its errors quote nothing
// from the value, which may be a password.
type expansion struct {
	config      *quarkusConfig
	resolve     bool // insert the value of an environment variable instead of ${env:NAME}
	usedDefault bool
}

func (x *expansion) expandProperty(name string) string {
	q := x.config
	value, err := x.expand(q.entries[name].value, 0)
	if err != nil {
		q.fail(name, "%v", err)
	} else if x.usedDefault {
		q.warn(name, "uses the default in ${NAME:default}, because the variable is not set in this process")
	}
	q.used[name] = true
	return value
}

func (x *expansion) expand(text string, depth int) (string, error) {
	if x.config.expanded += len(text); depth > maxExpressionDepth || (depth > 0 && x.config.expanded > maxExpandedBytes) {
		return "", errors.New("the ${…} expressions are circular or too large")
	}
	var out strings.Builder
	for text != "" {
		switch {
		case hasAnyPrefix(text, "$$", `\$`):
			out.WriteByte('$')
			text = text[2:]
		case strings.HasPrefix(text, "${"):
			end := closingBrace(text)
			if end < 0 {
				return "", errors.New("${ has no closing brace" + escapeHint)
			}
			value, err := x.evaluate(text[2:end], depth+1)
			if err != nil {
				return "", err
			}
			out.WriteString(value)
			text = text[end+1:]
		default:
			out.WriteByte(text[0])
			text = text[1:]
		}
	}
	return out.String(), nil
}

// closingBrace returns the index of the brace that ends the expression at the start of text, or
// -1. As in Quarkus, only ${ opens a nested level.
func closingBrace(text string) int {
	open := 0
	for i := 0; i < len(text); i++ {
		switch {
		case hasAnyPrefix(text[i:], "$$", `\$`):
			i++
		case strings.HasPrefix(text[i:], "${"):
			open++
		case text[i] == '}':
			if open--; open == 0 {
				return i
			}
		}
	}
	return -1
}

// evaluate returns the value of NAME or NAME:default. The environment overrides the file, and an
// empty value overrides the default.
func (x *expansion) evaluate(expression string, depth int) (string, error) {
	name, fallback, hasDefault := strings.Cut(expression, ":")
	if name == "" || strings.Contains(name, "$") || strings.HasPrefix(fallback, ":") {
		return "", errors.New("unsupported expression: want ${NAME} or ${NAME:default}" + escapeHint)
	}
	e, inFile := x.config.entries[normalizeName(name)]
	x.config.used[normalizeName(name)] = true
	sanitized := notAlphanumeric.ReplaceAllString(name, "_")
	upper := strings.ToUpper(sanitized)
	for _, variable := range []string{name, sanitized, upper} {
		if value, set := os.LookupEnv(variable); set {
			return x.insertVariable(variable, value, depth)
		}
	}
	switch {
	// In a.b=${A_B}, the expression refers to the environment and not to its own line.
	case inFile && (normalizeName(name) == name || !strings.Contains(e.value, "${"+name)):
		return x.expand(e.value, depth)
	case hasDefault && hasAnyPrefix(expression, "env:", "file:", "dir:", "directory:", "vault:", "secrets:", "configmaps:", "exec:",
		"secretsmanager:", "secretsManager:", "secretManager:", "ssm:"):
		return "", errors.New("${provider:path} means a variable with a default in this file; write a secret reference as $${provider:path}")
	case hasDefault:
		x.usedDefault = true
		return x.expand(fallback, depth)
	case name != upper: // probably a transform's placeholder, such as ${topic}
		return "", errors.New("${…} names no property or environment variable" + escapeHint)
	case x.resolve:
		return "", errors.New("the environment variable is not set, and cdcd needs this value to read the file; set it, or write the value")
	}
	return "${env:" + name + "}", nil // the node may have the variable
}

func (x *expansion) insertVariable(variable, value string, depth int) (string, error) {
	if x.resolve {
		return x.expand(value, depth)
	}
	if strings.Contains(value, "${") || strings.Contains(value, "$$") || strings.Contains(value, `\$`) {
		return "", errors.New(`the environment variable contains an escape or expression that only Debezium Server expands; store the final value in it, and write $${env:NAME}`)
	}
	return "${env:" + variable + "}", nil
}
