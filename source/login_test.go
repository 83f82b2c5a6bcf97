package source

import (
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"cdcd/internal/base/redact"
	"cdcd/internal/test/env/mysqltest"
)

func TestServer_WithoutTLS(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--tls-version="))
	t.Run("password", func(t *testing.T) { testKeepsThePassword(t, server) })
	cfg := sha2Account(t, server, "plain")
	cfg.TLS.Mode = TLSPreferred
	s, err := Dial(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if s.TLS() != nil {
		t.Error("TLS with a server that has none")
	}
	cfg.TLS.Mode = TLSRequired
	if _, err := Dial(t.Context(), cfg); !errors.Is(err, ErrTLS) || !strings.Contains(err.Error(), "the server does not offer TLS") {
		t.Errorf("required: %v", err)
	}
	keyless := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--tls-version=", "--caching-sha2-password-auto-generate-rsa-keys=OFF", "--caching-sha2-password-private-key-path=none"))
	if _, err := Dial(t.Context(), sha2Account(t, keyless, "keyless")); !errors.Is(err, ErrAccess) || !errors.Is(err, errNoRSAKey) {
		t.Errorf("neither TLS nor a key: %v", err)
	}
}

// TestExplain_SeveralWays: no server of the tests has a second plugin for MariaDB's accounts
// with two ways to log in.
func TestExplain_SeveralWays(t *testing.T) {
	err := explainDialError(errors.New("can not switch auth plugin more than once"))
	if !errors.Is(err, ErrAccess) || !strings.Contains(err.Error(), "several authentication plugins") {
		t.Errorf("got %v", err)
	}
}

// testKeepsThePassword logs in without TLS as if the
// server were on another machine.
func testKeepsThePassword(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	cfg := sha2Account(t, server, "remote")
	try := func(cfg Config, open bool) error {
		raw, err := net.Dial("tcp", cfg.Address())
		if err != nil {
			t.Fatal(err)
		}
		defer raw.Close()
		guard := newLoginGuard(raw, cfg, true)
		if !guard.trusted {
			t.Error("the loopback address counts as a network")
		}
		guard.trusted = open
		_, err = handshake(t.Context(), cfg, guard, nil, false)
		if guard.refused != (err != nil) {
			t.Errorf("refused %v, error %v", guard.refused, err)
		}
		return err
	}
	if err := try(cfg, false); err == nil {
		t.Error("the server's key was asked for in clear")
	}
	if err := try(cfg, true); err != nil {
		t.Errorf("with leave: %v", err)
	}
	if err := try(cfg, false); err != nil { // the server remembers the account now
		t.Errorf("by scramble: %v", err)
	}
}

func TestLoginGuard(t *testing.T) {
	f := func(payload string, want bool) {
		t.Helper()
		g := &loginGuard{password: []byte("twenty-byte-password")}
		if got := g.isScramble(append([]byte{byte(len(payload)), 0, 0, 3}, payload...)); got != want {
			t.Errorf("%q: %v", payload, got)
		}
	}
	f("", true)
	f(strings.Repeat("x", 20), true)
	f(strings.Repeat("x", 32), true)
	f(strings.Repeat("x", 64), true)
	f("\x01", false) // sha256_password asks for the key
	f("\x02", false) // caching_sha2_password asks for the key
	f("twenty-byte-password", false)
	f("twenty-byte-password\x00", false)
	f("short\x00", false)
	f(strings.Repeat("x", 256), false) // encrypted with the key
}

// TestDial_NotAServer: whatever answers, the end is an error.
func TestDial_NotAServer(t *testing.T) {
	f := func(answer string) {
		t.Helper()
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			conn, err := l.Accept()
			if err == nil {
				_, _ = conn.Write([]byte(answer))
				_ = conn.Close()
			}
		}()
		cfg := Config{Host: "127.0.0.1", Port: uint16(l.Addr().(*net.TCPAddr).Port), ConnectTimeout: 5 * time.Second}
		if _, err := Dial(t.Context(), cfg); err == nil {
			t.Errorf("%q: accepted", answer)
		}
		_ = l.Close()
		<-done
	}
	f("")
	f("HTTP/1.1 400 Bad Request\r\n\r\n")
	f("\x00\x00\x00\x00")
	f("\x05\x00\x00\x00\x0a8.0.1")
	f("\x02\x00\x00\x00\x0a\x00")
	f("\x17\x00\x00\x00\xff\x69\x04Host is not allowed!!")
}

func TestExplain_UnknownHost(t *testing.T) {
	err := explainDialError(&net.OpError{Op: "dial", Err: &net.DNSError{Err: "no such host", IsNotFound: true}})
	if !strings.Contains(err.Error(), "check database.hostname") {
		t.Errorf("got %v", err)
	}
}

// sha2Account creates an account with caching_sha2_password.
func sha2Account(t *testing.T, s *mysqltest.Server, name string) Config {
	t.Helper()
	s.Exec(t, "CREATE USER "+name+"@'%' IDENTIFIED WITH caching_sha2_password BY 's3cret'")
	return Config{Host: s.Host, Port: uint16(s.Port), User: name, Password: redact.NewSecret("s3cret"), ConnectTimeout: 10 * time.Second}
}
