package awstest

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// RDS adds IAM authentication to a real server, on which the account has an empty password.
// Unlike the real service, it accepts each token only once.
type RDS struct {
	Addr  string
	Dumps atomic.Int32 // the number of accepted binlog connections
	NoTLS atomic.Bool  // new connections are offered no TLS
	Close func()       // closes the listener and all connections

	t               testing.TB
	backend, region string
	tls             *tls.Config
	used            sync.Map
}

// StartRDS starts a proxy for the server at backend. A reused token, or a login without TLS, fails
// the test.
func StartRDS(t testing.TB, backend, region string) *RDS {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		cancel()
		t.Fatal(err)
	}
	https := httptest.NewTLSServer(nil) // provides a certificate
	https.Close()
	r := &RDS{Addr: listener.Addr().String(), t: t, backend: backend, region: region, tls: https.TLS}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { r.serve(ctx, client) })
		}
	})
	r.Close = func() { cancel(); listener.Close(); running.Wait() }
	t.Cleanup(r.Close)
	return r
}

func (r *RDS) serve(ctx context.Context, raw net.Conn) {
	defer raw.Close()
	backend, err := new(net.Dialer).DialContext(ctx, "tcp", r.backend)
	if err != nil {
		return
	}
	defer backend.Close()
	defer context.AfterFunc(ctx, func() { raw.Close(); backend.Close() })()
	client, server := &packetConn{conn: raw}, &packetConn{conn: backend}
	if !r.startTLS(client, server.read()) || !r.logIn(client, server) {
		return
	}
	var copying sync.WaitGroup
	copying.Go(func() { _, _ = io.Copy(backend, client.conn); backend.Close() })
	_, _ = io.Copy(client.conn, backend)
	raw.Close()
	copying.Wait()
}

const (
	sslFlag        = 0x08 // CLIENT_SSL, in the second byte of the capabilities
	sslRequestSize = 32   // also the fixed part of the handshake response
)

func (r *RDS) startTLS(client *packetConn, greeting []byte) bool {
	if len(greeting) == 0 || greeting[0] != 10 {
		return false
	}
	flags := &greeting[bytes.IndexByte(greeting, 0)+15] // after the version, connection ID and salt
	*flags |= sslFlag
	if r.NoTLS.Load() {
		*flags &^= sslFlag
	}
	client.write(greeting)
	request := client.read()
	if len(request) > sslRequestSize {
		r.t.Error("the client began a login without TLS")
	}
	client.conn = tls.Server(client.conn, r.tls)
	return len(request) == sslRequestSize
}

func (r *RDS) logIn(client, server *packetConn) bool {
	response := client.read()
	client.write([]byte("\xfemysql_clear_password\x00"))
	token, ok := strings.CutSuffix(string(client.read()), "\x00")
	if !ok {
		return false
	}
	user, rest, _ := bytes.Cut(response[sslRequestSize:], []byte{0})
	err := VerifyToken(token, r.Addr, r.region, string(user), time.Now())
	if _, reused := r.used.LoadOrStore(token, true); reused {
		err = errors.New("the client reused a token")
		r.t.Error(err)
	}
	if err != nil {
		client.write([]byte("\xff\x15\x04#28000Access denied: " + err.Error()))
		return false
	}
	response[1] &^= sslFlag
	server.write(slices.Concat(response[:sslRequestSize], user, []byte{0, 0}, rest[1+rest[0]:])) // without the scramble
	result := server.read()
	if bytes.HasPrefix(result, []byte{0xfe}) { // an auth switch
		server.write(nil)
		result = server.read()
	}
	if bytes.Contains(rest, []byte("binary_log_listener")) {
		r.Dumps.Add(1)
	}
	client.write(result)
	return true
}

// packetConn exchanges MySQL packets of less than 64 KiB. After an error, read returns nil.
type packetConn struct {
	conn     net.Conn
	sequence byte
}

func (c *packetConn) read() []byte {
	var header [4]byte
	if _, err := io.ReadFull(c.conn, header[:]); err != nil {
		return nil
	}
	payload := make([]byte, int(header[0])|int(header[1])<<8)
	if _, err := io.ReadFull(c.conn, payload); err != nil {
		return nil
	}
	c.sequence++
	return payload
}

func (c *packetConn) write(payload []byte) {
	_, _ = c.conn.Write(append([]byte{byte(len(payload)), byte(len(payload) >> 8), 0, c.sequence}, payload...))
	c.sequence++
}
