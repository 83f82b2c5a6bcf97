package wire

import (
	"bytes"
	"fmt"
	"io"
	"unicode/utf8"

	"cdcd/internal/problem"
)

// A connection starts with the client's preamble: the 4 bytes "cdcd", a version byte, a purpose
// byte, and the cluster name, source node and target node, each prefixed by a length byte. The
// server replies with a status byte. For wrongCluster and wrongNode, it appends its own cluster
// name and node id in the same encoding.
const (
	preambleMagic   = "cdcd"
	preambleVersion = 1
	maxName         = 255 // the maximum length of a cluster name or node id, in bytes
)

// Errors from reading a connection's opening message. The server sends the client a reply only
// for errUnsupported.
var (
	errBadPreamble = problem.New("node.protocol", "the received data is not a cdcd connection preamble")
	errUnsupported = problem.New("node.protocol", "unsupported protocol version or connection purpose")
)

// preamble is the opening message of a connection. It identifies the client and the node that
// the client expects to reach.
type preamble struct {
	purpose Purpose
	cluster string // the cluster of both nodes
	from    string // the id of the dialling node
	to      string // the id of the target node
}

// encode returns the preamble in wire format.
func (p preamble) encode() ([]byte, error) {
	b := append([]byte(preambleMagic), preambleVersion, byte(p.purpose))
	for _, name := range []string{p.cluster, p.from, p.to} {
		if err := checkName(name); err != nil {
			return nil, err
		}
		b = appendName(b, name)
	}
	return b, nil
}

// readPreamble reads a preamble without reading past its end. The error is errBadPreamble,
// errUnsupported or an error from r.
func readPreamble(r io.Reader) (preamble, error) {
	var head [len(preambleMagic) + 2]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return preamble{}, err
	}
	rest, ok := bytes.CutPrefix(head[:], []byte(preambleMagic))
	if !ok {
		return preamble{}, errBadPreamble
	}
	p := preamble{purpose: Purpose(rest[1])}
	if rest[0] != preambleVersion || !p.purpose.isValid() {
		return preamble{}, fmt.Errorf("%w: version %d, purpose %d", errUnsupported, rest[0], rest[1])
	}
	for _, name := range []*string{&p.cluster, &p.from, &p.to} {
		var err error
		if *name, err = readName(r); err != nil {
			return preamble{}, err
		}
	}
	return p, nil
}

// replyStatus is the code with which the server accepts or rejects a new connection.
type replyStatus byte

// The status values are part of the protocol.
const (
	statusOK replyStatus = iota
	wrongCluster
	wrongNode
	unsupportedProtocol
	wrongCertificate
	excludedNode
	// undecided means that the server cannot check the client's membership yet. It is never
	// sent: the connection is closed without a reply.
	undecided
)

// String describes the status for the log.
func (a replyStatus) String() string {
	switch a {
	case statusOK:
		return "welcome"
	case wrongCluster:
		return "the peer expected a different cluster at this address"
	case wrongNode:
		return "the peer expected a different node at this address"
	case unsupportedProtocol:
		return errUnsupported.Error()
	case wrongCertificate:
		return "the certificate belongs to another node"
	case excludedNode:
		return "a cluster recovery excluded the peer"
	case undecided:
		return "cannot check yet whether the peer is a member of the cluster"
	}
	return fmt.Sprintf("status %d", byte(a))
}

// includesNames reports whether a reply with this status also contains the server's cluster
// name and node id.
func (a replyStatus) includesNames() bool { return a == wrongCluster || a == wrongNode }

// reply is the server's response to a preamble.
type reply struct {
	status replyStatus
	// The server's cluster name and node id, sent only with wrongCluster and wrongNode.
	cluster, node string
}

// encode returns the reply in wire format. It cannot fail, because [Open] has validated the
// lengths of the cluster name and node id.
func (r reply) encode() []byte {
	b := []byte{byte(r.status)}
	if r.status.includesNames() {
		b = appendName(appendName(b, r.cluster), r.node)
	}
	return b
}

// readReply reads a reply without reading past its end.
func readReply(r io.Reader) (reply, error) {
	var head [1]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return reply{}, err
	}
	a := reply{status: replyStatus(head[0])}
	if !a.status.includesNames() {
		return a, nil
	}
	var err error
	if a.cluster, err = readName(r); err != nil {
		return reply{}, err
	}
	a.node, err = readName(r)
	return a, err
}

// asError converts the server's reply to an error, or nil if the connection was accepted. p is
// the message that the client sent to the given address.
func (r reply) asError(p preamble, address string) error {
	switch r.status {
	case statusOK:
		return nil
	case wrongCluster, wrongNode:
		cause := ErrOtherNode
		if r.status == wrongCluster {
			cause = ErrOtherCluster
		}
		return fmt.Errorf("%w: %s is node %s of cluster %s, not %s of cluster %s; check cluster.peers and cluster.name", cause, address, r.node, r.cluster, p.to, p.cluster)
	case unsupportedProtocol:
		return fmt.Errorf("%s does not support protocol version %d or the connection purpose %s; check that both nodes run compatible cdcd releases", address, preambleVersion, p.purpose)
	case wrongCertificate:
		return fmt.Errorf("%w: %s reports that this node's certificate is not valid for node %s; correct node.id or cluster.tls", ErrCertificate, address, p.from)
	case excludedNode:
		return fmt.Errorf("%w: %s rejected node %s", ErrLeftOut, address, p.from)
	case undecided:
	}
	return fmt.Errorf("%s replied with unknown status %d: %s", address, byte(r.status), tlsHint)
}

func checkName(name string) error {
	if len(name) > maxName || !utf8.ValidString(name) {
		return fmt.Errorf("the cluster name or node id %q is longer than %d bytes or is not valid UTF-8", name, maxName)
	}
	return nil
}

func appendName(b []byte, name string) []byte {
	return append(append(b, byte(len(name))), name...)
}

func readName(r io.Reader) (string, error) {
	var size [1]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return "", err
	}
	name := make([]byte, size[0])
	if _, err := io.ReadFull(r, name); err != nil {
		return "", err
	}
	if !utf8.Valid(name) {
		return "", errBadPreamble
	}
	return string(name), nil
}
