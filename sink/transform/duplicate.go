package transform

import (
	"cdcd/internal/problem"
	"cdcd/sink/shape"
)

// checkFieldNames returns an error if a transform produced a duplicate field name in the
// record's key or value. Kafka Connect rejects such a schema too. Only top-level fields are
// checked, because transforms check the names of the nested fields that they add.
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
				return problem.Errorf("format.field-name", "the %s has two fields named %s (%s and %s); rename or exclude one of them",
					part.name, f.Name, describeField(n, first), describeField(n, i))
			}
			seen[f.Name] = i
		}
	}
	return nil
}

// hasDuplicate reports whether s or a nested struct has two fields with the given name. A
// transform's input can have such fields if column names collide. This is allowed, because a
// later transform may drop the fields. Reading a duplicate field is an error.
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
