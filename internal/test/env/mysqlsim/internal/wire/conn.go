package wire

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"

	"github.com/go-mysql-org/go-mysql/mysql"
)

const headerSize = 4

// Conn is a client's connection. Writes are buffered until Flush. One goroutine may read while
// another writes.
type Conn struct {
	conn     net.Conn
	in       *bufio.Reader
	out      []byte
	scratch  []byte
	sequence byte
}

// NewConn wraps an accepted connection.
func NewConn(c net.Conn) *Conn { return &Conn{conn: c, in: bufio.NewReaderSize(c, 512)} }

func (c *Conn) startTLS(config *tls.Config) {
	c.conn = tls.Server(bufferedConn{c.conn, c.in}, config)
	c.in = bufio.NewReaderSize(c.conn, c.in.Size())
}

// bufferedConn reads through a buffer, which may already hold the start of the TLS handshake.
type bufferedConn struct {
	net.Conn
	in *bufio.Reader
}

func (c bufferedConn) Read(b []byte) (int, error) { return c.in.Read(b) }

// Packet is a request from the client.
type Packet struct {
	Payload  []byte
	sequence byte
}

// ReadPacket reads a request, and joins its parts if it exceeds 16 MB.
func (c *Conn) ReadPacket() (p Packet, err error) {
	var header [headerSize]byte
	for length := mysql.MaxPayloadLen; length == mysql.MaxPayloadLen && err == nil; {
		if _, err := io.ReadFull(c.in, header[:]); err != nil {
			return p, err
		}
		length, p.sequence = int(mysql.FixedLengthInt(header[:3])), header[3]
		p.Payload = append(p.Payload, make([]byte, length)...)
		_, err = io.ReadFull(c.in, p.Payload[len(p.Payload)-length:])
	}
	return p, err
}

// BeginResponse continues the sequence numbers of a request.
func (c *Conn) BeginResponse(request Packet) { c.sequence = request.sequence + 1 }

// writePacket buffers a payload, and keeps its memory for the next one.
func (c *Conn) writePacket(payload []byte) {
	c.scratch = payload[:0]
	for n := mysql.MaxPayloadLen; n == mysql.MaxPayloadLen; payload = payload[n:] {
		n = min(len(payload), mysql.MaxPayloadLen)
		c.out = append(append(c.out, byte(n), byte(n>>8), byte(n>>16), c.sequence), payload[:n]...)
		c.sequence++
	}
}

// Buffered returns the number of unsent bytes.
func (c *Conn) Buffered() int { return len(c.out) }

// Flush sends the buffered packets.
func (c *Conn) Flush() error {
	if len(c.out) == 0 {
		return nil
	}
	_, err := c.conn.Write(c.out)
	c.out = c.out[:0]
	return err
}
