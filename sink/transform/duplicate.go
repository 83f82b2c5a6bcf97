package transform

import (
	"fmt"

	"cdcd/sink/shape"
)

// checkFieldNames returns an error if a transform has left two fields with one name in the key
// or the value. Kafka Connect cannot build such a schema either. Only top-level fields are
// checked, because no transform appends to a nested struct without checking the name.
func checkFieldNames(input, output *Record) error {
	for _, part := range []struct {
		name          string
		input, output *shape.Node
	}{{"key", input.Key, output.Key}, {"value", input.Value, output.Value}} {
		n := part.output
		if n == nil || n == part.input {
			continue
		}
		seen := make(map[string]int, len(n.Schema.Fields))
		for i, f := range n.Schema.Fields {
			if first, ok := seen[f.Name]; ok && (part.input == nil || !hasDuplicate(part.input.Schema, f.Name)) {
				return fmt.Errorf("the %s has two fields named %s (%s and %s); rename or exclude one of them",
					part.name, f.Name, describeField(n, first), describeField(n, i))
			}
			seen[f.Name] = i
		}
	}
	return nil
}

// hasDuplicate reports whether a struct, at any depth, has two fields with this name.
// Duplicates in a transform's input come from colliding column names. They are tolerated,
// because a later transform may drop them; reading one is an error.
func hasDuplicate(s *shape.Schema, name string) bool {
	count := 0
	for _, f := range s.Fields {
		if f.Name == name {
			count++
		}
		if count > 1 || hasDuplicate(f.Schema, name) {
			return true
		}
	}
	return false
}

// describeField names the column that field i of a struct comes from, if there is one.
func describeField(n *shape.Node, i int) string {
	if i < len(n.Parts) {
		if c, ok := n.Parts[i].Source.(*shape.Column); ok {
			return "column " + c.Name
		}
	}
	return "another field"
}
