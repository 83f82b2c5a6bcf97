package schema

import (
	"crypto/sha256"
	"encoding/json"
)

// Hash is the SHA-256 hash of a table definition.
type Hash [sha256.Size]byte

// Hash returns the hash of all fields except Version. It is computed from the JSON encoding of
// Table, so changing that encoding changes the hashes.
func (t *Table) Hash() (Hash, error) {
	b, err := json.Marshal(t)
	return sha256.Sum256(b), err
}
