package schema

import (
	"crypto/sha256"
	"encoding/json"
)

// Hash identifies the content of a table version.
type Hash [sha256.Size]byte

// Hash returns the hash of all fields except Version. It is stable as long as Table's JSON
// encoding is.
func (t *Table) Hash() (Hash, error) {
	b, err := json.Marshal(t)
	return sha256.Sum256(b), err
}
