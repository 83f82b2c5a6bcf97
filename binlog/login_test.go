package binlog

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// dialogue is a server that says what it has to say and keeps what it hears.
type dialogue struct {
	net.Conn
	says  *bytes.Reader
	heard bytes.Buffer
	peer  net.Addr
}

func (d *dialogue) Read(b []byte) (int, error)  { return d.says.Read(b) }
func (d *dialogue) Write(b []byte) (int, error) { return d.heard.Write(b) }
func (d *dialogue) RemoteAddr() net.Addr        { return d.peer }
func (*dialogue) Close() error                  { return nil }

func loginPacket(sequence byte, payload string) string {
	return string([]byte{byte(len(payload)), byte(len(payload) >> 8), 0, sequence}) + payload
}

func TestEveryWay(t *testing.T) {
	const salt = "12345678901234567890"
	native := "\xfemysql_native_password\x00" + salt + "\x00"
	sha2 := "\xfecaching_sha2_password\x00" + salt + "\x00"
	ed25519 := "\xfeclient_ed25519\x00" + salt + "123456789012"
	greeting, first := loginPacket(0, "\x0a greeting"), loginPacket(2, ed25519)
	f := func(says, want, answers string) {
		t.Helper()
		d := &dialogue{says: bytes.NewReader([]byte(greeting + says))}
		got, err := io.ReadAll(EveryWay(d, "secret"))
		if string(got) != greeting+want || d.heard.String() != answers || err != nil {
			t.Errorf("%q: read %q, answered %q, %v", says, got, d.heard.String(), err)
		}
	}
	scramble := string(mysql.CalcNativePassword([]byte(salt), []byte("secret")))
	hashed := string(mysql.CalcCachingSha2Password([]byte(salt), []byte("secret")))
	// What follows the login is not looked at.
	const ok, after = "\x00\x00\x00", "\x01\x00\x00\x01\xfe later"
	f(loginPacket(2, ok)+after, loginPacket(2, ok)+after, "")
	f(first+loginPacket(4, ok)+after, first+loginPacket(4, ok)+after, "")
	f(first+loginPacket(4, native)+loginPacket(6, ok)+after, first+loginPacket(4, ok)+after, loginPacket(5, scramble))
	f(first+loginPacket(4, native)+loginPacket(6, native)+loginPacket(8, "\xff no"), first+loginPacket(4, "\xff no"),
		loginPacket(5, scramble)+loginPacket(7, scramble))
	f(first+loginPacket(4, sha2)+loginPacket(6, "\x01\x03")+loginPacket(7, ok)+after, first+loginPacket(4, ok)+after, loginPacket(5, hashed))
	f(first+loginPacket(4, sha2)+loginPacket(6, "\x01\x04"), first+loginPacket(4, tlsRequiredPacket), loginPacket(5, hashed))
	unknown := loginPacket(4, "\xfedialog\x00")
	f(first+unknown, first+unknown, "")
	f("HTTP/1.1 400", "HTTP/1.1 400", "")
}

func TestLogIn_WithoutTLS(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	const ok = "\x00\x00\x00\x02\x00\x00\x00"
	greeting := "\x0a8.4.0\x00conn12345678\x00\x01\x82\xff\x02\x00\x08\x00\x15" + strings.Repeat("\x00", 10) + "123456789012\x00caching_sha2_password\x00"
	cleartext := []string{greeting, "\xfemysql_clear_password\x00", ok}
	fullAuth := []string{greeting, "\x01\x04", "\x01" + string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})), ok}
	remote := &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)} // never dialed
	for name, c := range map[string]struct {
		packets        []string
		peer           net.Addr
		allow, exposed bool
		want           error
	}{
		"cleartext":           {packets: cleartext, peer: remote, want: ErrLogin},
		"allowed":             {packets: cleartext, peer: remote, allow: true, exposed: true},
		"loopback":            {packets: cleartext, peer: &net.TCPAddr{IP: net.IPv6loopback}, exposed: true},
		"Unix socket":         {packets: cleartext, peer: &net.UnixAddr{Net: "unix"}, exposed: true},
		"full authentication": {packets: fullAuth, peer: remote},
		"malformed key":       {packets: []string{greeting, "\xfesha256_password\x00salt", "\x01no key"}, peer: remote, want: errConnectionLost},
	} {
		var script []byte
		for i, packet := range c.packets {
			script = append(script, loginPacket(byte(2*i), packet)...)
		}
		d := &dialogue{says: bytes.NewReader(script), peer: c.peer}
		_, err := logIn(t.Context(), d, Config{Host: "db", Port: 3306, User: "u", Password: "s3cret", RefuseCleartext: !c.allow})
		if exposed := strings.Contains(d.heard.String(), "s3cret"); !errors.Is(err, c.want) || exposed != c.exposed {
			t.Errorf("%s: error %v, password exposed: %v", name, err, exposed)
		}
	}
}

func TestLogIn_TokenRequiresTLS(t *testing.T) {
	cfg := Config{Host: t.TempDir() + "/socket", Token: func(context.Context) (string, error) { return "token", nil }}
	if _, _, err := dialServer(t.Context(), cfg); !errors.Is(err, ErrLogin) {
		t.Errorf("without TLS: %v, want ErrLogin", err)
	}
	cfg.TLS = new(tls.Config)
	if got, err := cfg.withToken(t.Context()); err != nil || got.Password != "token" {
		t.Errorf("with TLS: password %q, error %v", got.Password, err)
	}
}
