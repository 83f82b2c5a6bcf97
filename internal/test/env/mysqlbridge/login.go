package mysqlbridge

import (
	"bytes"
	"encoding/binary"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// hiddenCapabilities would change the packet formats that the bridge parses.
const hiddenCapabilities = mysql.CLIENT_SSL | mysql.CLIENT_COMPRESS | mysql.CLIENT_ZSTD_COMPRESSION_ALGORITHM |
	mysql.CLIENT_DEPRECATE_EOF | mysql.CLIENT_QUERY_ATTRIBUTES | mysql.CLIENT_OPTIONAL_RESULTSET_METADATA

func (c *conn) relayGreeting() {
	p, ok := c.receive()
	if !ok {
		return
	}
	if !p.isError() {
		le := binary.LittleEndian
		fields := p[bytes.IndexByte(p, 0)+1:] // after the version
		c.thread = int(le.Uint32(fields))
		low, high := fields[13:], fields[18:] // the halves of the capabilities
		le.PutUint16(low, le.Uint16(low)&^uint16(hiddenCapabilities&0xffff))
		le.PutUint16(high, le.Uint16(high)&^uint16(hiddenCapabilities>>16))
	}
	c.reply(p)
}

// relayLogin relays one round of the authentication.
func (c *conn) relayLogin(request packet, sequence byte) {
	le := binary.LittleEndian
	if sequence == 1 && len(request) >= 4 { // go-mysql also requests capabilities that were not offered
		le.PutUint32(request, le.Uint32(request)&^hiddenCapabilities)
	}
	c.send(request, sequence)
	p, ok := c.receive()
	if ok && bytes.Equal(p, packet{mysql.MORE_DATE_HEADER, mysql.CACHE_SHA2_FAST_AUTH}) {
		c.reply(p)
		p, ok = c.receive()
	}
	if ok {
		c.reply(p)
		c.loggedIn = p.isOK()
	}
}
