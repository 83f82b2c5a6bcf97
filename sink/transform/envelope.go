package transform

import (
	"cdcd/internal/problem"
	"cdcd/sink/shape"
)

// requireField returns the nested field of n at path, or an error if the field is missing.
//
// This check is needed even if [Record.IsEnvelope] is true. An earlier transform may have
// dropped, renamed or flattened fields without changing the schema name.
func requireField(n *shape.Node, path ...string) (*shape.Node, error) {
	for _, name := range path {
		if n = n.Field(name); n == nil {
			return nil, problem.Errorf("transform.missing-field", "the record has no field %s; move this transform before the one that drops, renames or flattens it", name)
		}
	}
	return n, nil
}

// requireImages returns the "before" and "after" fields of a change event, or an error if one
// is missing.
func requireImages(envelope *shape.Node) (before, after *shape.Node, err error) {
	if before, err = requireField(envelope, envelopeBefore); err != nil {
		return nil, nil, err
	}
	after, err = requireField(envelope, envelopeAfter)
	return before, after, err
}

// knownText returns the constant string in the nested field of n that path names. It returns ""
// if the field is missing or its value depends on the row.
func knownText(n *shape.Node, path ...string) string {
	n, err := requireField(n, path...)
	if err != nil {
		return ""
	}
	v, _ := n.Known()
	return string(v.Bytes)
}

// isStruct reports whether n exists and is a struct.
func isStruct(n *shape.Node) bool { return n != nil && n.Schema.Kind == shape.Struct }
