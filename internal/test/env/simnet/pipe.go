package simnet

import (
	"bytes"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// window is the number of unread bytes at which a write blocks.
const window = 256 << 10

// packetSize is the number of bytes between two gaps of a link.
const packetSize = 256

// pipe is one direction of a connection.
type pipe struct {
	mu             sync.Mutex
	changed        sync.Cond
	segments       []segment
	buffered       int
	link           Link
	reader, writer endpoint
}

// segment is the unread data of one write or packet.
type segment struct {
	data    []byte
	arrival time.Time
}

type endpoint struct {
	deadline time.Time
	err      error // set once the endpoint is closed
}

func (e *endpoint) check() error {
	if e.err == nil && !e.deadline.IsZero() && !time.Now().Before(e.deadline) {
		return os.ErrDeadlineExceeded
	}
	return e.err
}

func newPipe() *pipe {
	p := &pipe{}
	p.changed.L = &p.mu
	return p
}

// update calls change with the lock held, and wakes the reader and the writer.
func (p *pipe) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	p.changed.Broadcast()
}

// waitUntil waits for a change, or until t unless it is zero.
func (p *pipe) waitUntil(t time.Time) {
	if !t.IsZero() {
		defer time.AfterFunc(time.Until(t), func() { p.update(func() {}) }).Stop() //nolint:forbidigo // a deadline, not an assertion
	}
	p.changed.Wait()
}

func (p *pipe) read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		if err := p.reader.check(); err != nil {
			return 0, err
		}
		if n := p.takeArrived(b); n > 0 || len(b) == 0 {
			p.changed.Broadcast()
			return n, nil
		}
		wake := p.reader.deadline
		switch {
		case len(p.segments) == 0 && p.writer.err != nil:
			return 0, io.EOF
		case len(p.segments) > 0 && (wake.IsZero() || p.segments[0].arrival.Before(wake)):
			wake = p.segments[0].arrival
		}
		p.waitUntil(wake)
	}
}

// takeArrived moves data that has arrived to b, and returns its length.
func (p *pipe) takeArrived(b []byte) (n int) {
	for n < len(b) && len(p.segments) > 0 && !p.segments[0].arrival.After(time.Now()) {
		first := &p.segments[0]
		copied := copy(b[n:], first.data)
		n += copied
		if first.data = first.data[copied:]; len(first.data) == 0 {
			p.segments = p.segments[1:]
		}
	}
	p.buffered -= n
	return n
}

func (p *pipe) write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		if err := p.writer.check(); err != nil {
			return 0, err
		}
		if p.reader.err != nil {
			return 0, syscall.EPIPE
		}
		if p.buffered < window {
			p.enqueue(bytes.Clone(b))
			p.buffered += len(b)
			p.changed.Broadcast()
			return len(b), nil
		}
		p.waitUntil(p.writer.deadline)
	}
}

func (p *pipe) enqueue(data []byte) {
	arrival := time.Now().Add(p.link.Delay)
	if p.link.Gap == 0 {
		p.segments = append(p.segments, segment{data, arrival})
		return
	}
	for packet := range slices.Chunk(data, packetSize) {
		p.segments = append(p.segments, segment{packet, arrival})
		arrival = arrival.Add(p.link.Gap)
	}
}
