package property

import (
	"maps"
	"slices"
	"strings"
)

// Externalize returns a copy of m in which each secret is replaced with the reference that store
// returns for it. That covers passwords, salts, credentials in URLs and the values of unknown
// properties, but not SQL or ordinary options of transforms. One property may have several secrets.
func Externalize(m Map, store func(name, secret string) string) Map {
	x, public := tableIndex(), Map{}
	for _, name := range slices.Sorted(maps.Keys(m)) {
		value := m[name]
		_, known := x.find(name)
		if s := x.classifyValue(name, value); s == secret || (s == maybeSecret && (!known || classifyURLs(name, value) != notSecret)) {
			value = externalizeLiterals(PublicName(name), value, store)
		}
		if prefix, salt, ok := cutSalt(name); ok {
			name = prefix + externalizeLiterals("salt", salt, store)
		}
		public[name] = value
	}
	return public
}

// externalizeLiterals stores the text between the references in value, because references do not
// nest. Trailing line breaks remain, because a reference to a file drops them.
func externalizeLiterals(name, value string, store func(name, secret string) string) string {
	var out strings.Builder
	references := append(reference.FindAllString(value, -1), "")
	for i, literal := range reference.Split(value, -1) {
		if text := strings.TrimRight(literal, "\r\n"); strings.TrimSpace(text) != "" {
			literal = store(name, text) + literal[len(text):]
		}
		out.WriteString(literal + references[i])
	}
	return out.String()
}
