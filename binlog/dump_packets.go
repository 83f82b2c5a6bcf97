package binlog

import (
	"fmt"
	"io"
	"slices"
)

// A packet of MySQL's protocol has three bytes of length and one of sequence. A message is
// packets of the largest length, and a shorter one that ends it.
const (
	packetHeader = 4
	maxPacket    = 1<<24 - 1
)

func packetLength(head []byte) int { return int(head[0]) | int(head[1])<<8 | int(head[2])<<16 }

// The buffer of a dump begins small, for a node may have hundreds that are idle, and grows
// while the server has more to send than it holds.
const (
	minReadBuffer = 16 << 10
	maxReadBuffer = 256 << 10
)

// packets frames the messages of a connection, in one buffer that is used again. A read that
// fails loses nothing: next may be called again.
type packets struct {
	in       io.Reader
	limit    int  // of buf
	sequence byte // of the next packet

	buf        []byte
	start, end int // of what was read into buf, and not handed out

	large   []byte // a message that does not fit into buf, so far
	missing int    // bytes of its current packet
	last    bool   // that packet ends it
}

// newPackets reads the answer to a command that took so many packets, up to limit bytes ahead.
func newPackets(in io.Reader, sequence byte, limit int64) *packets {
	return &packets{in: in, sequence: sequence, limit: int(min(max(limit, minReadBuffer), maxReadBuffer)), buf: make([]byte, minReadBuffer)}
}

// next returns a message. One that is larger than maxLent is the caller's, any other is valid
// until the next call.
func (p *packets) next() ([]byte, error) {
	for {
		if err := p.readLarge(); err != nil {
			return nil, err
		}
		if message := p.large; p.last {
			p.large, p.last = nil, false
			return message, nil
		}
		if err := p.fill(packetHeader); err != nil {
			return nil, err
		}
		head := p.buf[p.start:][:packetHeader]
		length := packetLength(head)
		if head[3] != p.sequence {
			return nil, fmt.Errorf("%w: packet %d came in place of %d", errLost, head[3], p.sequence)
		}
		if p.large == nil && packetHeader+length <= p.limit {
			return p.lend(length)
		}
		if len(p.large) > maxInnerEvent {
			return nil, fmt.Errorf("%w: it sends an event of more than %d bytes", ErrDump, maxInnerEvent)
		}
		p.start, p.sequence = p.start+packetHeader, p.sequence+1
		p.large, p.missing, p.last = slices.Grow(p.large, length), length, length < maxPacket
	}
}

// begun tells whether something of the next message has come.
func (p *packets) begun() bool { return p.start < p.end || p.large != nil }

// ReadBuffered fills bodies with the next messages that are completely buffered and start with
// the byte marker, which it omits. It returns their number, and the part of the buffer that their
// packets occupy. The caller may modify that part until the next read. ReadBuffered does not wait.
func (p *packets) ReadBuffered(bodies [][]byte, marker byte) (n int, wire []byte) {
	const prefix = packetHeader + 1
	buf, at := p.buf[p.start:p.end], 0
	for ; p.large == nil && at+prefix < len(buf) && n < len(bodies); n++ {
		head := (*[prefix]byte)(buf[at : at+prefix])
		end := at + packetHeader + packetLength(head[:])
		if end <= at+prefix || end > len(buf) || head[3] != p.sequence+byte(n) || head[packetHeader] != marker {
			break
		}
		bodies[n], at = buf[at+prefix:end:end], end
	}
	p.start, p.sequence = p.start+at, p.sequence+byte(n)
	return n, buf[:at]
}

// lend returns the packet that is next, where it lies.
func (p *packets) lend(length int) ([]byte, error) {
	if err := p.fill(packetHeader + length); err != nil {
		return nil, err
	}
	p.start, p.sequence = p.start+packetHeader+length, p.sequence+1
	return p.buf[p.start-length : p.start : p.start], nil
}

// readLarge completes the current packet of a large message.
func (p *packets) readLarge() error {
	for p.missing > 0 {
		room := p.large[len(p.large):][:p.missing]
		n := copy(room, p.buf[p.start:p.end])
		if p.start += n; n == 0 {
			var err error
			if n, err = io.ReadAtLeast(p.in, room, 1); err != nil {
				return err
			}
		}
		p.large, p.missing = p.large[:len(p.large)+n], p.missing-n
	}
	return nil
}

// fill reads until n bytes wait in buf.
func (p *packets) fill(n int) error {
	if p.end-p.start >= n {
		return nil
	}
	rest := p.buf[p.start:p.end]
	if size := len(p.buf); size < p.limit && (n > size || p.end == size) {
		p.buf = make([]byte, min(max(n, 2*size), p.limit))
	}
	p.start, p.end = 0, copy(p.buf, rest)
	read, err := io.ReadAtLeast(p.in, p.buf[p.end:], n-p.end)
	p.end += read
	return err
}
