package protoschema

import (
	"regexp"
	"slices"
	"strings"
)

// tokens matches the tokens and comments of a schema.
var tokens = regexp.MustCompile(`(?s)//[^\n]*|/\*.*?\*/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\w.]+|\S`)

// Tokens returns the tokens of a schema without comments, imports and options. The type of each
// field is fully qualified.
func Tokens(schema string) []string { return resolveTypes(significantTokens(schema)) }

// resolveTypes replaces the type of each field with its full name, without a leading dot.
func resolveTypes(words []string) []string {
	declared := map[string]bool{}
	// scopes maps the token index of each field type to the name of the enclosing message.
	scopes := map[int]string{}
	stack := []string{""} // full names of the open blocks, each with a trailing dot
	for i, word := range words {
		scope := stack[len(stack)-1]
		switch {
		case i < 2:
		case word == ";" && words[i-2] == "package":
			stack[0] = words[i-1] + "."
		case word == "{":
			declared[scope+words[i-1]] = true
			stack = append(stack, scope+words[i-1]+".")
		case word == "}" && len(stack) > 1:
			stack = stack[:len(stack)-1]
		case word == "=" && len(stack) > 1:
			scopes[i-2] = scope
		}
	}
	for i, scope := range scopes {
		name, absolute := strings.CutPrefix(words[i], ".")
		first, _, _ := strings.Cut(name, ".")
		for !absolute && scope != "" && !declared[scope+first] {
			scope = scope[:strings.LastIndexByte(scope[:len(scope)-1], '.')+1]
		}
		words[i] = name
		if !absolute {
			words[i] = scope + name
		}
	}
	return words
}

// significantTokens returns the tokens of a schema without comments, imports and options.
func significantTokens(schema string) (words []string) {
	depth := 0         // nesting depth of the brackets around field options
	statement := false // true inside an option or import statement
	for _, word := range tokens.FindAllString(schema, -1) {
		begins := len(words) == 0 || slices.Contains([]string{";", "{", "}"}, words[len(words)-1])
		switch {
		case word[0] == '/':
		case statement:
			statement = word != ";"
		case word == "[":
			depth++
		case word == "]":
			depth--
		case depth > 0:
		case begins && (word == "option" || word == "import"):
			statement = true
		default:
			words = append(words, word)
		}
	}
	return words
}
