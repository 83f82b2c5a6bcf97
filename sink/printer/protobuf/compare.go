package protobuf

import (
	"slices"

	"cdcd/internal/base/protoschema"
)

// Same reports whether two schemas have the same messages, with the same fields in the same
// order. Comments, imports, options, white space and the qualification of type names may differ.
func Same(ours, registered string) bool {
	return slices.Equal(protoschema.Tokens(ours), protoschema.Tokens(registered))
}
