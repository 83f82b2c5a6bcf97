package source

import (
	"bytes"
	"net"
)

// loginGuard blocks login packets that would expose the password on the network.
//
// Without TLS, go-mysql would encrypt the password with an RSA key from the server, which a man
// in the middle can replace. It would also answer a request for the cleartext password. The
// scrambles of the other authentication methods are safe to send.
type loginGuard struct {
	net.Conn
	password     []byte
	trusted      bool // the connection uses TLS or loopback, or the user accepts the risk
	packets      int  // the number of packets written
	requestedKey bool // the last packet requested the server's RSA public key
	refused      bool
	loggedIn     bool
}

func newLoginGuard(raw net.Conn, cfg Config, plain bool) *loginGuard {
	return &loginGuard{Conn: raw, password: []byte(cfg.Password.Reveal()), trusted: !plain || cfg.KeyInClear || isLoopback(raw)}
}

func isLoopback(raw net.Conn) bool {
	a, ok := raw.RemoteAddr().(*net.TCPAddr)
	return ok && a.IP.IsLoopback()
}

// sentClientHello reports whether the last packet was the TLS ClientHello, which follows the
// SSL request.
func (g *loginGuard) sentClientHello() bool { return g.packets == 2 }

// Write returns [ErrInClear] instead of sending a login packet that might expose the password.
func (g *loginGuard) Write(b []byte) (int, error) {
	if !g.trusted && !g.loggedIn && g.packets > 0 && !g.isScramble(b) {
		g.refused = true
		return 0, ErrInClear
	}
	g.packets++
	g.requestedKey = isKeyRequest(b)
	return g.Conn.Write(b)
}

// isKeyRequest reports whether packet is a sha256_password or caching_sha2_password request for
// the server's RSA key.
func isKeyRequest(packet []byte) bool { return len(packet) == 5 && (packet[4] == 1 || packet[4] == 2) }

// isScramble reports whether a login packet holds a scramble (a hashed challenge response),
// which is safe to send without TLS. A scramble is recognized by its length: 0 (empty), 20
// (native), 32 (caching_sha2) or 64 bytes (ed25519). An RSA key request and an RSA-encrypted
// password have other lengths. The cleartext password is rejected at any length.
func (g *loginGuard) isScramble(packet []byte) bool {
	const header = 4
	if len(packet) < header {
		return false
	}
	payload := packet[header:]
	if len(g.password) > 0 && bytes.Equal(bytes.TrimSuffix(payload, []byte{0}), g.password) {
		return false
	}
	switch len(payload) {
	case 0, 20, 32, 64:
		return true
	}
	return false
}
