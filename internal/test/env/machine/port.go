package machine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strconv"
)

// The range of ports for test servers. It is below the ephemeral range, so that an outgoing
// connection cannot take the port of a server that a test has stopped.
const (
	firstPort = 20000
	lastPort  = 29999
)

// Port is a reserved TCP port on the loopback address. ReservePort does not return it to
// another caller, even while nothing listens on it.
type Port struct {
	Number int
	lock   *os.File
}

// ReservePort reserves a free port. The caller must release it.
func ReservePort() (*Port, error) {
	dir := filepath.Join(os.TempDir(), "cdcd-ports-"+strconv.Itoa(os.Getuid()))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("reserve a port: %w", err)
	}
	for range 1000 {
		n := firstPort + rand.IntN(lastPort-firstPort+1)
		lock, err := tryLock(filepath.Join(dir, strconv.Itoa(n)))
		if err != nil {
			continue
		}
		if isFree(n) {
			return &Port{Number: n, lock: lock}, nil
		}
		_ = lock.Close()
	}
	return nil, errors.New("reserve a port: none is free")
}

// Addr is the port's address, host:port.
func (p *Port) Addr() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(p.Number)) }

// Release ends the reservation.
func (p *Port) Release() error { return p.lock.Close() }

func isFree(port int) bool {
	l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		return false
	}
	return l.Close() == nil
}
