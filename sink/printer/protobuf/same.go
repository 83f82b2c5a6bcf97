package protobuf

import (
	"regexp"
	"slices"
	"strings"
)

// tokens are the words of a schema, and what may be left out of it.
var tokens = regexp.MustCompile(`(?s)//[^\n]*|/\*.*?\*/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\w.]+|\S`)

// Same reports whether two schemas have the same messages, with the same fields in the same
// order. Comments, imports, options, white space and the qualification of type names may differ.
func Same(ours, there string) bool {
	return slices.Equal(resolveTypes(form(ours)), resolveTypes(form(there)))
}

// resolveTypes replaces the type of each field with its full name, without a leading dot.
func resolveTypes(words []string) []string {
	declared := map[string]bool{}
	scopes := map[int]string{} // by the index of a field's type
	stack := []string{""}      // full names of the open blocks, each with a trailing dot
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
		if words[i] = name; !absolute {
			words[i] = scope + name
		}
	}
	return words
}

// form is what counts of a schema, word by word.
func form(schema string) (words []string) {
	depth := 0         // of brackets, in which a field has options
	statement := false // one that only says how code is made of the schema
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
