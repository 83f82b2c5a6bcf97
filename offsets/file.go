package offsets

import "slices"

// File identifies the file that a connector's configuration was loaded from. The digests are
// keyed hashes of a configuration. Without the secret key, they cannot be used to guess
// passwords.
type File struct {
	Name   string `json:"name"`
	Digest Hash   `json:"digest"`
	// Replaces is the digest of the connector's previous configuration. It is zero if there was
	// none, or if the node that loaded the file could not read that configuration.
	Replaces Hash `json:"replaces,omitzero"`
}

// maxDigests is the number of configuration digests kept per connector.
const maxDigests = 32

// Outdated reports whether a connector file with the given digest holds an earlier
// configuration of the connector. Applying such a file would undo a newer change.
func (s *State) Outdated(name string, digest Hash) bool {
	conn := s.lookupConnector(name)
	return conn.file.Digest != digest && slices.Contains(conn.digests, digest)
}

// File returns the file that a connector's configuration was loaded from, or the zero File if
// it is unknown.
func (s *State) File(name string) File { return s.lookupConnector(name).file }

// setFile records which file the connector's new configuration was loaded from.
func (c *connector) setFile(f File) {
	c.file = f
	c.recordDigest(f.Replaces)
	c.recordDigest(f.Digest)
}

// recordDigest adds the digest of a configuration to c.digests, which [State.Outdated]
// searches. It ignores the zero Hash.
func (c *connector) recordDigest(digest Hash) {
	if digest == (Hash{}) {
		return
	}
	others := slices.DeleteFunc(slices.Clone(c.digests), func(h Hash) bool { return h == digest })
	newest := others[max(0, len(others)+1-maxDigests):]
	c.digests = slices.Concat(newest, []Hash{digest})
}
