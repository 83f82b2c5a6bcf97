package mysqlpacket

import (
	"errors"
	"fmt"
	"io"
	"slices"
)

// A packet of MySQL's protocol has three bytes of length and one of sequence. A message is
// packets of the largest length, and a shorter one that ends it.
const (
	HeaderSize = 4
	MaxPayload = 1<<24 - 1
)

// Length returns the payload length in a packet header.
func Length(head []byte) int { return int(head[0]) | int(head[1])<<8 | int(head[2])<<16 }

// ErrTooLarge reports a message that exceeds [Options.MaxMessage].
var ErrTooLarge = errors.New("the message is too large")

// Options sets the limits of a [Reader].
type Options struct {
	MinBuffer, MaxBuffer int  // initial and largest size of the buffer, below 16 MiB
	MaxMessage           int  // size after which a further packet is an error; 0 for no limit
	IgnoreSequence       bool // accept any sequence number
	ReuseLarge           bool // reuse the memory of messages that exceed MaxBuffer
}

// Reader frames the messages of a connection, in one buffer that is used again. A read that
// fails loses nothing: Next may be called again.
type Reader struct {
	in       io.Reader
	opts     Options
	sequence byte // of the next packet

	buf        []byte
	start, end int // of what was read into buf, and not handed out

	large   []byte // a message that does not fit into buf, so far
	missing int    // bytes of its current packet
	last    bool   // that packet ends it
	spare   []byte // memory for the next large message
}

// NewReader reads the answer to a command that took so many packets.
func NewReader(in io.Reader, sequence byte, opts Options) *Reader {
	return &Reader{in: in, opts: opts, sequence: sequence, buf: make([]byte, opts.MinBuffer)}
}

// Next returns a message, which is valid until the next read. One that exceeds MaxBuffer belongs
// to the caller, unless ReuseLarge is set.
func (p *Reader) Next() ([]byte, error) {
	for {
		for p.missing > 0 {
			if err := p.readLarge(); err != nil {
				return nil, err
			}
		}
		if message := p.large; p.last {
			p.large, p.last = nil, false
			if p.opts.ReuseLarge {
				p.spare = message[:0]
			}
			return message, nil
		}
		if err := p.fill(HeaderSize); err != nil {
			return nil, err
		}
		head := p.buf[p.start:][:HeaderSize]
		length := Length(head)
		if head[3] != p.sequence && !p.opts.IgnoreSequence {
			return nil, fmt.Errorf("packet %d came in place of %d", head[3], p.sequence)
		}
		if p.large == nil && HeaderSize+length <= p.opts.MaxBuffer {
			return p.lend(length)
		}
		if p.opts.MaxMessage > 0 && len(p.large) > p.opts.MaxMessage {
			return nil, ErrTooLarge
		}
		if p.large == nil {
			p.large = p.spare
		}
		p.start, p.sequence = p.start+HeaderSize, p.sequence+1
		p.large, p.missing, p.last = slices.Grow(p.large, length), length, length < MaxPayload
	}
}

// Pending reports whether part of the next message has arrived.
func (p *Reader) Pending() bool { return p.start < p.end || p.large != nil }

// ReadBuffered fills bodies with the next messages that are completely buffered and start with
// the byte marker, which it omits. It returns their number, and the part of the buffer that their
// packets occupy. The caller may modify that part until the next read. ReadBuffered does not wait.
func (p *Reader) ReadBuffered(bodies [][]byte, marker byte) (n int, wire []byte) {
	const prefix = HeaderSize + 1
	buf, at := p.buf[p.start:p.end], 0
	for ; p.large == nil && at+prefix < len(buf) && n < len(bodies); n++ {
		head := (*[prefix]byte)(buf[at : at+prefix])
		end := at + HeaderSize + Length(head[:])
		if end <= at+prefix || end > len(buf) || head[3] != p.sequence+byte(n) || head[HeaderSize] != marker {
			break
		}
		bodies[n], at = buf[at+prefix:end:end], end
	}
	p.start, p.sequence = p.start+at, p.sequence+byte(n)
	return n, buf[:at]
}

// lend returns the packet that is next, where it lies.
func (p *Reader) lend(length int) ([]byte, error) {
	if err := p.fill(HeaderSize + length); err != nil {
		return nil, err
	}
	p.start, p.sequence = p.start+HeaderSize+length, p.sequence+1
	return p.buf[p.start-length : p.start : p.start], nil
}

// readLarge reads more of the current packet of a large message.
func (p *Reader) readLarge() error {
	room := p.large[len(p.large):][:p.missing]
	n := copy(room, p.buf[p.start:p.end])
	if p.start += n; n == 0 {
		var err error
		if n, err = io.ReadAtLeast(p.in, room, 1); err != nil {
			return err
		}
	}
	p.large, p.missing = p.large[:len(p.large)+n], p.missing-n
	return nil
}

// fill reads until n bytes wait in buf.
func (p *Reader) fill(n int) error {
	if p.end-p.start >= n {
		return nil
	}
	rest := p.buf[p.start:p.end]
	if size := len(p.buf); size < p.opts.MaxBuffer && (n > size || p.end == size) {
		p.buf = make([]byte, min(max(n, 2*size), p.opts.MaxBuffer))
	}
	p.start, p.end = 0, copy(p.buf, rest)
	read, err := io.ReadAtLeast(p.in, p.buf[p.end:], n-p.end)
	p.end += read
	return err
}
