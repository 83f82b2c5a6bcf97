package source

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"strings"
	"testing"
	"time"

	"cdcd/event"
)

// TestDial_OldTLS logs in to servers with all sorts of TLS. They let nobody in, so
// that a refused login means that TLS was agreed on.
func TestDial_OldTLS(t *testing.T) {
	cert := rsaCertificate(t)
	f := func(name string, server *tls.Config, want error, text string) {
		t.Run(name, func(t *testing.T) {
			if server != nil {
				server.Certificates = []tls.Certificate{cert}
			}
			cfg := Config{Host: "127.0.0.1", Port: bouncer(t, server), User: "u", Flavor: event.MySQL, TLS: TLS{Mode: TLSPreferred}}
			if _, err := Dial(t.Context(), cfg); !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
				t.Errorf("%v, want %q", err, text)
			}
		})
	}
	byRSA, better := tls.TLS_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA
	const remedy = "cdcd requires TLS 1.2 or later: upgrade the server, or disable TLS with database.ssl.mode=disabled"
	f("RSA alone", &tls.Config{CipherSuites: []uint16{byRSA}, MaxVersion: tls.VersionTLS12}, ErrAccess, "as TLS_RSA_WITH_AES_128_GCM_SHA256")
	f("RSA and better", &tls.Config{CipherSuites: []uint16{byRSA, better}, MaxVersion: tls.VersionTLS12}, ErrAccess, "as TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA")
	f("new", &tls.Config{}, ErrAccess, "as TLS_AES_")
	f("TLS 1.1", &tls.Config{MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11}, ErrTLS, remedy)
	f("hangs up", nil, errNoHello, remedy)
	f("hangs up, and is retried", nil, ErrTLS, "a restart or a proxy")
}

func rsaCertificate(t *testing.T) tls.Certificate {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	cert := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// bouncer is a server that speaks MySQL's protocol up to the login, which it refuses,
// and names the cipher. Without a configuration it hangs up when TLS begins. It
// returns the port.
func bouncer(t *testing.T, secure *tls.Config) uint16 {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		_ = bounce(conn, secure) // the client tells what went wrong
	}()
	t.Cleanup(func() {
		_ = l.Close()
		<-done
	})
	return uint16(l.Addr().(*net.TCPAddr).Port)
}

func bounce(conn net.Conn, secure *tls.Config) error {
	const (
		capabilities = "\xff\xff\x21\x02\x00\xff\xff\x15" // all; utf8, autocommit; 21 bytes of salt
		salt         = "12345678"
	)
	if err := writePacket(conn, 0, "\x0a8.0.15\x00"+"\x01\x00\x00\x00"+salt+"\x00"+capabilities+strings.Repeat("\x00", 10)+salt+"1234\x00mysql_native_password\x00"); err != nil {
		return err
	}
	if _, err := readPacket(conn); err != nil { // the request for TLS
		return err
	}
	if secure == nil {
		_, err := conn.Read(make([]byte, 4096))
		return err
	}
	inside := tls.Server(conn, secure)
	login, err := readPacket(inside)
	if err != nil {
		return err
	}
	return writePacket(inside, login+1, "\xff\x15\x04#28000as "+tls.CipherSuiteName(inside.ConnectionState().CipherSuite))
}

func writePacket(w io.Writer, number byte, payload string) error {
	_, err := fmt.Fprintf(w, "%s%s", []byte{byte(len(payload)), 0, 0, number}, payload)
	return err
}

// readPacket skips a packet and returns its number.
func readPacket(r io.Reader) (number byte, err error) {
	head := make([]byte, 4)
	if _, err := io.ReadFull(r, head); err != nil {
		return 0, err
	}
	_, err = io.CopyN(io.Discard, r, int64(head[0])|int64(head[1])<<8)
	return head[3], err
}
