package proxy

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

const (
	readBufferSize = 32 << 10 // in bytes
	queueSize      = 256      // maximum messages in flight per connection and direction
)

var (
	errMalformed = errors.New("not a Kafka frame")
	errDropped   = errors.New("the frame was dropped")
)

// message is the unit of data that is delayed, held or discarded.
type message struct {
	kind
	bytes []byte
	due   time.Time // delivery time; zero means immediately
}

// splitter reads the next message in one direction of a connection. The two directions are read
// concurrently.
type splitter func(d Direction, from *bufio.Reader) (message, error)

// readOpaque is a splitter that returns all available bytes.
func readOpaque(d Direction, from *bufio.Reader) (message, error) {
	if _, err := from.Peek(1); err != nil {
		return message{}, err
	}
	b := make([]byte, from.Buffered())
	_, err := io.ReadFull(from, b)
	return message{kind: kind{direction: d}, bytes: b}, err
}

// link pairs a client connection with its server connection.
type link struct {
	proxy  *Proxy
	split  splitter
	client net.Conn
	cancel context.CancelFunc
	lossy  bool // guarded by proxy.mu

	mu     sync.Mutex // guards server between dial and close
	server net.Conn   // nil until dialled
}

// run forwards data until both sides have finished sending or the link is closed.
func (l *link) run(ctx context.Context) {
	defer l.close()
	if l.dial(ctx) != nil {
		return
	}
	var pumps sync.WaitGroup
	pumps.Go(func() { l.forwardMessages(ctx, Request, l.client, l.server) })
	pumps.Go(func() { l.forwardMessages(ctx, Response, l.server, l.client) })
	pumps.Wait()
}

// dial connects to the server. It fails if the link is closed first.
func (l *link) dial(ctx context.Context) error {
	var d net.Dialer
	c, err := d.DialContext(ctx, "tcp", l.proxy.target)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if ctx.Err() != nil {
		_ = c.Close()
		return ctx.Err()
	}
	l.server = c
	return nil
}

// close closes both connections. It is idempotent and safe for concurrent use.
func (l *link) close() {
	l.cancel()
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.client.Close()
	if l.server != nil {
		_ = l.server.Close()
	}
}

// forwardMessages forwards one direction. It reads and writes in separate goroutines, so that
// the delays of messages overlap.
func (l *link) forwardMessages(ctx context.Context, d Direction, from, to net.Conn) {
	queue := make(chan message, queueSize)
	var reading sync.WaitGroup
	reading.Go(func() {
		defer close(queue)
		l.readMessages(d, from, queue)
	})
	l.writeMessages(ctx, d, to, queue)
	// If the receiver disconnected, the reader is still running.
	closeRead(from)
	for range queue {
	}
	reading.Wait()
}

// readMessages queues messages until the sender finishes or disconnects.
func (l *link) readMessages(d Direction, from net.Conn, queue chan<- message) {
	r := bufio.NewReaderSize(from, readBufferSize)
	for {
		m, err := l.split(d, r)
		if errors.Is(err, errMalformed) {
			l.proxy.t.Errorf("proxy for %s: %v", l.proxy.target, err)
		}
		if err != nil {
			return
		}
		m.due = l.proxy.deliveryTime()
		queue <- m
	}
}

// writeMessages delivers the queued messages and then forwards the sender's close. It returns
// early if the receiver disconnects.
func (l *link) writeMessages(ctx context.Context, d Direction, to net.Conn, queue <-chan message) {
	for m := range queue {
		if l.deliverMessage(ctx, m, to) != nil {
			return
		}
	}
	if l.proxy.shouldDiscard(l, d) {
		<-ctx.Done()
		return
	}
	closeWrite(to)
}

// deliverMessage writes a message after any delay or hold, unless it must be discarded.
func (l *link) deliverMessage(ctx context.Context, m message, to net.Conn) error {
	if err := sleepUntil(ctx, m.due); err != nil {
		return err
	}
	if h := l.proxy.holds.takeHold(m.kind); h != nil {
		defer close(h.done)
		if !h.waitForVerdict(ctx) {
			l.close()
			return errDropped
		}
	}
	if l.proxy.shouldDiscard(l, m.direction) {
		return nil
	}
	_, err := to.Write(m.bytes)
	return err
}

// sleepUntil waits until due. It returns immediately if due is zero.
func sleepUntil(ctx context.Context, due time.Time) error {
	if due.IsZero() {
		return nil
	}
	timer := time.NewTimer(time.Until(due))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func closeRead(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.CloseRead()
	}
}

func closeWrite(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
}
