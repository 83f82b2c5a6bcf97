package mysqlpacket

import (
	"errors"
	"fmt"
	"io"

	"cdcd/internal/base/largebuf"
)

// A MySQL packet header has a three-byte length and a one-byte sequence number. A message
// consists of any number of maximum-length packets, followed by a shorter one.
const (
	HeaderSize = 4
	MaxPayload = 1<<24 - 1
)

// Length returns the payload length in a packet header.
func Length(head []byte) int { return int(head[0]) | int(head[1])<<8 | int(head[2])<<16 }

// ErrTooLarge reports a message that exceeds [Options.MaxMessage].
var ErrTooLarge = errors.New("the MySQL protocol message is too large")

// Options sets the limits of a [Reader].
type Options struct {
	MinBuffer, MaxBuffer int // initial and largest size of the buffer, below 16 MiB
	// MaxMessage is the size limit in bytes for a multi-packet message, or 0 for no limit. It
	// is checked before each packet, so the last packet may exceed the limit without causing
	// ErrTooLarge.
	MaxMessage     int
	IgnoreSequence bool // accept any sequence number
	ReuseLarge     bool // reuse the memory of messages between MaxBuffer and largebuf.Threshold
}

// Reader splits a connection's stream into messages, reusing one buffer. A failed read loses no
// data, so Next may be called again.
type Reader struct {
	// BeforeLarge, if not nil, is called before memory is allocated for a packet that exceeds the
	// buffer. It may block. Next returns its error.
	BeforeLarge func(length int) error

	in       io.Reader
	opts     Options
	sequence byte // expected sequence number of the next packet

	buf        []byte
	start, end int // buf[start:end] is the unconsumed data

	parts   [][]byte // the earlier packets of a multi-packet message
	large   []byte   // the current packet of a message that does not fit into buf
	missing int      // bytes left to read of the packet being added to p.large
	last    bool     // the current packet completes the message in p.large
	spare   []byte   // memory for the next large message
}

// NewReader returns a reader for the response to a MySQL command. The sequence argument is the
// first expected sequence number, which equals the number of packets in the command.
func NewReader(in io.Reader, sequence byte, opts Options) *Reader {
	return &Reader{in: in, opts: opts, sequence: sequence, buf: make([]byte, opts.MinBuffer)}
}

// Next returns the next message, which is valid only until the following read. As an exception,
// a message larger than Options.MaxBuffer stays valid if Options.ReuseLarge is false.
func (p *Reader) Next() ([]byte, error) {
	for {
		for p.missing > 0 {
			if err := p.readLarge(); err != nil {
				return nil, err
			}
		}
		if p.last {
			return p.finishLarge(), nil
		}
		if err := p.fill(HeaderSize); err != nil {
			return nil, err
		}
		head := p.buf[p.start:][:HeaderSize]
		length := Length(head)
		if head[3] != p.sequence && !p.opts.IgnoreSequence {
			return nil, fmt.Errorf("packet out of order: got sequence number %d, want %d", head[3], p.sequence)
		}
		if p.large == nil && HeaderSize+length <= p.opts.MaxBuffer {
			return p.readInPlace(length)
		}
		if err := p.admitLarge(length); err != nil {
			return nil, err
		}
		if p.large != nil {
			p.parts = append(p.parts, p.large)
		}
		p.start, p.sequence = p.start+HeaderSize, p.sequence+1
		p.large, p.missing, p.last = largebuf.Grow(p.spare, length), length, length < MaxPayload
	}
}

// admitLarge returns nil once a packet of the given length may be added to the large message.
func (p *Reader) admitLarge(length int) error {
	if p.opts.MaxMessage > 0 && len(p.parts)*MaxPayload+len(p.large) > p.opts.MaxMessage {
		return ErrTooLarge
	}
	if p.BeforeLarge == nil {
		return nil
	}
	return p.BeforeLarge(length)
}

// finishLarge returns the message whose last packet has been read. Its size is unknown until
// then, so the packets are stored separately and joined once.
func (p *Reader) finishLarge() []byte {
	message := p.large
	if p.parts != nil {
		message = largebuf.Make(len(p.parts)*MaxPayload + len(p.large))
		for _, part := range append(p.parts, p.large) {
			message = append(message, part...)
		}
	}
	p.parts, p.large, p.last = nil, nil, false
	if p.opts.ReuseLarge && len(message) < largebuf.Threshold {
		p.spare = message[:0]
	}
	return message
}

// Pending reports whether part of the next message has arrived.
func (p *Reader) Pending() bool { return p.start < p.end || p.large != nil }

// ReadBuffered reads the messages that are already fully buffered, without blocking. It stops
// at the first message that does not start with the given marker byte. It stores the messages
// in bodies[:n], without the marker. The second result contains the same messages as raw
// packets, which the caller may modify until the next read.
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

// readInPlace returns the next packet's payload without copying it out of buf.
func (p *Reader) readInPlace(length int) ([]byte, error) {
	if err := p.fill(HeaderSize + length); err != nil {
		return nil, err
	}
	p.start, p.sequence = p.start+HeaderSize+length, p.sequence+1
	return p.buf[p.start-length : p.start : p.start], nil
}

// readLarge reads more of the current packet of a large message.
func (p *Reader) readLarge() error {
	dst := p.large[len(p.large):][:p.missing]
	n := copy(dst, p.buf[p.start:p.end])
	p.start += n
	if n == 0 {
		var err error
		if n, err = io.ReadAtLeast(p.in, dst, 1); err != nil {
			return err
		}
	}
	p.large, p.missing = p.large[:len(p.large)+n], p.missing-n
	return nil
}

// fill reads until buf holds at least n unconsumed bytes.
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
