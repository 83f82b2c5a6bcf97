package binlog

import (
	"bytes"
	"io"
	"net"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// dialogue is a server that says what it has to say and keeps what it hears.
type dialogue struct {
	net.Conn
	says  *bytes.Reader
	heard bytes.Buffer
}

func (d *dialogue) Read(b []byte) (int, error)  { return d.says.Read(b) }
func (d *dialogue) Write(b []byte) (int, error) { return d.heard.Write(b) }

func loginPacket(sequence byte, payload string) string {
	return string([]byte{byte(len(payload)), 0, 0, sequence}) + payload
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
