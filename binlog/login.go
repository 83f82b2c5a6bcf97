package binlog

import (
	"bytes"
	"io"
	"net"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/problem"
)

// EveryWay wraps a plaintext connection so that go-mysql can log in to MariaDB accounts with
// several authentication plugins. The server tries each plugin until one accepts the password,
// but go-mysql answers only one auth switch request. The wrapper answers the later requests if
// the plugin needs only a challenge response (scramble), which does not reveal the password.
func EveryWay(conn net.Conn, password string) net.Conn {
	return &multiAuthConn{Conn: conn, password: password}
}

type multiAuthConn struct {
	net.Conn
	password string

	rest     []byte // unread bytes of the current packet
	greeted  bool
	switches int  // number of auth switch requests received
	answered bool // multiAuthConn itself answered an auth switch request
	hidden   byte // number of packets hidden from go-mysql, to adjust sequence ids
	done     bool // authentication has ended
}

// tlsRequiredPacket is a synthetic access-denied packet for go-mysql. It ends the login if an
// authentication plugin asks for more than a password hash. Answering such a request would
// require TLS.
const tlsRequiredPacket = "\xff\x15\x04#28000one of the account's authentication plugins needs TLS"

// Read returns data from the server. During authentication it omits the packets that readPacket
// handles on behalf of go-mysql.
func (w *multiAuthConn) Read(b []byte) (int, error) {
	for len(w.rest) == 0 {
		if w.done {
			return w.Conn.Read(b)
		}
		if err := w.readPacket(); err != nil {
			return 0, err
		}
	}
	n := copy(b, w.rest)
	w.rest = w.rest[n:]
	return n, nil
}

// Packet types that the server sends during authentication.
const (
	loginOK     = 0x00
	loginMore   = 0x01
	loginSwitch = 0xfe
	loginError  = 0xff
)

// readPacket reads one packet and either answers it or buffers it for go-mysql.
func (w *multiAuthConn) readPacket() error {
	const maxLength = 1 << 16
	var head [mysqlpacket.HeaderSize]byte
	if _, err := io.ReadFull(w.Conn, head[:]); err != nil {
		return err
	}
	length := mysqlpacket.Length(head[:])
	if length == 0 || length > maxLength { // not a MySQL login packet, so stop intercepting
		w.rest, w.done = head[:], true
		return nil
	}
	packet := make([]byte, mysqlpacket.HeaderSize+length)
	copy(packet, head[:])
	if _, err := io.ReadFull(w.Conn, packet[mysqlpacket.HeaderSize:]); err != nil {
		return err
	}
	sequence := packet[3]
	packet[3] -= w.hidden
	switch kind := packet[mysqlpacket.HeaderSize]; {
	case !w.greeted:
		w.greeted, w.done = true, kind == loginError
	case kind == loginOK || kind == loginError:
		w.done = true
	case kind == loginMore && w.answered:
		if length == 2 && packet[mysqlpacket.HeaderSize+1] == mysql.CACHE_SHA2_FAST_AUTH {
			w.hidden++
			return nil
		}
		packet, w.done = append([]byte{byte(len(tlsRequiredPacket)), 0, 0, packet[3]}, tlsRequiredPacket...), true
	case kind == loginSwitch:
		w.switches++
		if answer := w.scramblePassword(packet[mysqlpacket.HeaderSize+1:]); w.switches > 1 && answer != nil {
			w.answered = true
			w.hidden += 2
			_, err := w.Write(append([]byte{byte(len(answer)), 0, 0, sequence + 1}, answer...))
			return err
		}
	}
	w.rest = packet
	return nil
}

// scramblePassword returns the response to an auth switch request, or nil if the plugin is
// unsupported.
func (w *multiAuthConn) scramblePassword(request []byte) []byte {
	plugin, salt, _ := bytes.Cut(request, []byte{0})
	const short, long = 20, 32
	switch {
	case string(plugin) == mysql.AUTH_NATIVE_PASSWORD && len(salt) >= short:
		return mysql.CalcNativePassword(salt[:short], []byte(w.password))
	case string(plugin) == mysql.AUTH_CACHING_SHA2_PASSWORD && len(salt) >= short:
		return mysql.CalcCachingSha2Password(salt[:short], []byte(w.password))
	case string(plugin) == mysql.AUTH_MARIADB_ED25519 && len(salt) == long:
		answer, err := mysql.CalcEd25519Password(salt, w.password)
		if err == nil {
			return answer
		}
	}
	return nil
}

var errCleartext = problem.Errorf("source.cleartext", "%w: it requested a cleartext login, which would expose the password on the network; set database.ssl.mode to use TLS", ErrLogin)

// cleartextGuard blocks the response to mysql_clear_password. It allows an RSA-encrypted password,
// which caching_sha2_password needs to reconnect after a server restart.
type cleartextGuard struct {
	net.Conn
	password string // "" disables the guard
	refused  bool
}

// Write sends one packet, unless its payload is the password.
func (g *cleartextGuard) Write(b []byte) (int, error) {
	if g.password != "" && len(b) > mysqlpacket.HeaderSize && string(b[mysqlpacket.HeaderSize:]) == g.password+"\x00" {
		g.refused = true
		return 0, errCleartext
	}
	return g.Conn.Write(b)
}

// isLocal reports whether address is a loopback address or a Unix socket.
func isLocal(address net.Addr) bool {
	tcp, ok := address.(*net.TCPAddr)
	return (ok && tcp.IP.IsLoopback()) || address.Network() == "unix"
}
