// Package avro replaces a dependency of the Pulsar client that cdcd never calls. See "Libraries"
// in docs/architecture.md.
package avro

import "errors"

var errUnlinked = errors.New("the Pulsar client's Avro support is not linked into cdcd")

// Schema is always nil.
type Schema any

// Parse returns an error.
func Parse(string) (Schema, error) { return nil, errUnlinked }

// Marshal returns an error.
func Marshal(Schema, any) ([]byte, error) { return nil, errUnlinked }

// Unmarshal returns an error.
func Unmarshal(Schema, []byte, any) error { return errUnlinked }
