package property

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
)

// digestPurpose is the HKDF label that separates the digest key from the encryption key.
const digestPurpose = "cdcd connector/property digest 1"

// Digest returns an HMAC of a connector's decrypted configuration. Equal configurations have
// equal digests. Without the key, an attacker cannot use a digest to test password guesses. The
// zero Key provides no such protection.
func (k Key) Digest(connector string, m Map) [sha256.Size]byte {
	var key []byte
	if k.mac != nil {
		key = k.mac()
	}
	h := hmac.New(sha256.New, key)
	text := func(s string) {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(s))))
		h.Write([]byte(s))
	}
	text(connector)
	for _, name := range slices.Sorted(maps.Keys(m)) {
		text(name)
		text(m[name])
	}
	return [sha256.Size]byte(h.Sum(nil))
}

// Changes returns the sorted names of the properties that differ between two decrypted
// configurations.
func Changes(a, b Map) []string {
	var names []string
	for name, value := range a {
		if other, ok := b[name]; !ok || other != value {
			names = append(names, PublicName(name))
		}
	}
	for name := range b {
		if _, ok := a[name]; !ok {
			names = append(names, PublicName(name))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
