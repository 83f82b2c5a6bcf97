package binlog

import (
	"bytes"
	"io"
	"net"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/mysqlpacket"
)

// EveryWay returns a connection without TLS on which go-mysql can log in to accounts of
// MariaDB that have several ways to log in. The server asks for one after the other until
// the password is right, and go-mysql answers one request alone. Further ones are
// answered here, if a scramble of the password does, which gives nothing away.
func EveryWay(conn net.Conn, password string) net.Conn {
	return &everyWay{Conn: conn, password: password}
}

type everyWay struct {
	net.Conn
	password string

	rest     []byte // of the packet that is being read
	greeted  bool
	asked    int  // how often the server has asked for another way
	answered bool // here, the last time
	hidden   byte // packets that go-mysql does not see, and does not count
	over     bool // the login
}

// refusal is what go-mysql is told where a way to log in takes more than a scramble: the
// server's code for refused logins, and why.
const refusal = "\xff\x15\x04#28000one of the account's ways to log in needs TLS"

// Read reads from the packets of the login, and later from the connection.
func (w *everyWay) Read(b []byte) (int, error) {
	for len(w.rest) == 0 {
		if w.over {
			return w.Conn.Read(b)
		}
		if err := w.next(); err != nil {
			return 0, err
		}
	}
	n := copy(b, w.rest)
	w.rest = w.rest[n:]
	return n, nil
}

// The first bytes of what a server sends while somebody logs in.
const (
	loginOK     = 0x00
	loginMore   = 0x01
	loginSwitch = 0xfe
	loginError  = 0xff
)

// next reads a packet, and leaves it to go-mysql unless it is answered here.
func (w *everyWay) next() error {
	const most = 1 << 16
	var begin [mysqlpacket.HeaderSize]byte
	if _, err := io.ReadFull(w.Conn, begin[:]); err != nil {
		return err
	}
	length := mysqlpacket.Length(begin[:])
	if length == 0 || length > most { // nobody who speaks MySQL
		w.rest, w.over = begin[:], true
		return nil
	}
	packet := make([]byte, mysqlpacket.HeaderSize+length)
	copy(packet, begin[:])
	if _, err := io.ReadFull(w.Conn, packet[mysqlpacket.HeaderSize:]); err != nil {
		return err
	}
	sequence := packet[3]
	packet[3] -= w.hidden
	switch kind := packet[mysqlpacket.HeaderSize]; {
	case !w.greeted:
		w.greeted, w.over = true, kind == loginError
	case kind == loginOK || kind == loginError:
		w.over = true
	case kind == loginMore && w.answered:
		if length == 2 && packet[mysqlpacket.HeaderSize+1] == mysql.CACHE_SHA2_FAST_AUTH {
			w.hidden++
			return nil
		}
		packet, w.over = append([]byte{byte(len(refusal)), 0, 0, packet[3]}, refusal...), true
	case kind == loginSwitch:
		w.asked++
		if answer := w.answer(packet[mysqlpacket.HeaderSize+1:]); w.asked > 1 && answer != nil {
			w.answered = true
			w.hidden += 2
			_, err := w.Write(append([]byte{byte(len(answer)), 0, 0, sequence + 1}, answer...))
			return err
		}
	}
	w.rest = packet
	return nil
}

// answer is the scramble that a request for another way wants, nil where it is not known.
func (w *everyWay) answer(request []byte) []byte {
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
