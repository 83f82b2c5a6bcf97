package wire

import (
	"crypto/tls"
	"encoding/binary"
	"math"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
)

const plainCapabilities = mysql.CLIENT_LONG_PASSWORD | mysql.CLIENT_LONG_FLAG | mysql.CLIENT_CONNECT_WITH_DB |
	mysql.CLIENT_PROTOCOL_41 | mysql.CLIENT_TRANSACTIONS | mysql.CLIENT_SECURE_CONNECTION |
	mysql.CLIENT_MULTI_STATEMENTS | mysql.CLIENT_MULTI_RESULTS | mysql.CLIENT_PLUGIN_AUTH

// fixedSize is the size of a handshake response before the user name.
const fixedSize = 32

// Login is a client's handshake response.
type Login struct {
	User, Database  string
	HasPassword     bool
	TLS             bool
	MultiStatements bool
}

// Handshake sends the greeting and reads the login. The caller responds with OK or an error.
// The server offers TLS unless secure is nil.
func (c *Conn) Handshake(d catalog.Dialect, connectionID uint32, secure *tls.Config) (Login, error) {
	const protocol, salt = 10, "01234567890123456789\x00"
	capabilities := plainCapabilities
	if secure != nil {
		capabilities |= mysql.CLIENT_SSL
	}
	le := binary.LittleEndian
	b := append([]byte{protocol}, catalog.Choose(d, "", "5.5.5-")+d.Version()+"\x00"...)
	b = append(le.AppendUint32(b, connectionID), salt[:8]+"\x00"...)
	b = append(le.AppendUint16(b, uint16(capabilities&math.MaxUint16)), byte(d.Charset("").ID))
	b = le.AppendUint16(le.AppendUint16(b, mysql.SERVER_STATUS_AUTOCOMMIT), uint16(capabilities>>16))
	b = append(append(b, byte(len(salt))), make([]byte, 10)...)
	c.writePacket(append(b, salt[8:]+mysql.AUTH_NATIVE_PASSWORD+"\x00"...))
	if err := c.Flush(); err != nil {
		return Login{}, err
	}
	p, err := c.ReadPacket()
	if secure != nil && len(p.Payload) == fixedSize { // a request for TLS
		c.startTLS(secure)
		p, err = c.ReadPacket()
	}
	if err != nil {
		return Login{}, err
	}
	c.BeginResponse(p)
	return parseLogin(p.Payload)
}

func parseLogin(b []byte) (Login, error) {
	user, rest, _ := strings.Cut(string(b[min(fixedSize, len(b)):]), "\x00")
	if rest == "" || len(rest) <= int(rest[0]) {
		return Login{}, mysql.ErrMalformPacket
	}
	flags := binary.LittleEndian.Uint32(b)
	login := Login{User: user, HasPassword: rest[0] > 1, TLS: flags&mysql.CLIENT_SSL != 0, MultiStatements: flags&mysql.CLIENT_MULTI_STATEMENTS != 0}
	if flags&mysql.CLIENT_CONNECT_WITH_DB != 0 {
		login.Database, _, _ = strings.Cut(rest[1+int(rest[0]):], "\x00")
	}
	return login, nil
}
