// Package zmssvctoken replaces a dependency of the Pulsar client that cdcd never calls. See
// "Libraries" in docs/architecture.md.
package zmssvctoken

import "errors"

// ErrUnlinked is the result of every operation.
var ErrUnlinked = errors.New("the Pulsar client's Athenz support is not linked into cdcd")

// Token is always nil.
type Token any

// TokenBuilder is always nil.
type TokenBuilder interface{ Token() Token }

// NewTokenBuilder returns an error.
func NewTokenBuilder(string, string, []byte, string) (TokenBuilder, error) { return nil, ErrUnlinked }
