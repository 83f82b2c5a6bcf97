package offsets

import "slices"

// File identifies the file that a connector's configuration was loaded from. The digests are
// keyed, so they cannot be used to guess the configuration.
type File struct {
	Name   string `json:"name"`
	Digest Hash   `json:"digest"`
	// Replaces is the digest of the previous configuration. It is zero if there was none or the
	// node could not read it.
	Replaces Hash `json:"replaces,omitzero"`
}

// maxDigests is the number of configuration digests kept per connector.
const maxDigests = 32

// Outdated reports whether digest belongs to an earlier configuration of the connector, so that
// applying the file would undo a newer change.
func (s *State) Outdated(name string, digest Hash) bool {
	conn := s.lookupConnector(name)
	return conn.file.Digest != digest && slices.Contains(conn.digests, digest)
}

// File returns the file that a connector's configuration was loaded from, or the zero File if
// it is unknown.
func (s *State) File(name string) File { return s.lookupConnector(name).file }

// setFile records the file of a new configuration.
func (c *connector) setFile(f File) {
	c.file = f
	c.recordDigest(f.Replaces)
	c.recordDigest(f.Digest)
}

// recordDigest adds a current or former configuration to c.digests. It ignores the zero Hash.
func (c *connector) recordDigest(digest Hash) {
	if digest == (Hash{}) {
		return
	}
	others := slices.DeleteFunc(slices.Clone(c.digests), func(h Hash) bool { return h == digest })
	newest := others[max(0, len(others)+1-maxDigests):]
	c.digests = slices.Concat(newest, []Hash{digest})
}
