package mysqlbridge

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// conn links a client in the bubble to a session of the process.
type conn struct {
	server   *Server
	frontend net.Conn
	backend  socket
	reader   *bufio.Reader // reads backend
	wake     chan struct{} // notifies writeOutput of new output or a new deadline

	thread   int // the ID in the process list
	loggedIn bool
	closed   bool
	clock    time.Time // the session's timestamp
	timeouts timeouts

	request *request // the unfinished command, or nil
	dump    *dump    // the running dump, or nil

	output   []byte // packets for the client
	sequence byte   // the number of the next such packet
}

// serve relays a client's commands until either side disconnects.
func (s *Server) serve(frontend net.Conn) {
	defer frontend.Close()
	c := s.openConn(frontend)
	if c == nil {
		return
	}
	s.goroutines.Go(c.writeOutput)
	for {
		p, sequence, err := readPacket(frontend)
		if err != nil {
			c.handleDisconnect(err)
			return
		}
		c.handlePacket(p, sequence)
	}
}

// openConn returns nil if the server is closed or has failed.
func (s *Server) openConn(frontend net.Conn) *conn {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.err != nil {
		return nil
	}
	backend, err := dialProcess(s.process.Addr())
	if !s.check("connect", err) {
		return nil
	}
	c := &conn{
		server: s, frontend: frontend, backend: backend, reader: bufio.NewReader(backend), wake: make(chan struct{}, 1),
		timeouts: timeouts{metadataLock: s.dialect.lockWaitTimeout, rowLock: defaultRowLockTimeout},
	}
	s.conns = append(s.conns, c)
	c.relayGreeting()
	return c
}

func (c *conn) handlePacket(p packet, sequence byte) {
	c.server.pool.mu.Lock()
	defer c.server.pool.mu.Unlock()
	c.sequence = sequence + 1
	switch {
	case c.closed:
	case !c.loggedIn:
		c.relayLogin(p, sequence)
	case len(p) == 0 || p[0] == mysql.COM_QUIT || c.dump != nil || c.request != nil:
		c.frontend.Close()
	default:
		c.handleCommand(p)
	}
}

func (c *conn) handleCommand(p packet) {
	switch p[0] {
	case mysql.COM_QUERY:
		statement := string(p[1:])
		c.startQuery(statement)
		c.readResponse()
		if isReadOnly(statement) && !c.server.hasWaiters() {
			return
		}
	case mysql.COM_PING, mysql.COM_INIT_DB, mysql.COM_REGISTER_SLAVE:
		c.startRequest(p)
	case mysql.COM_BINLOG_DUMP, mysql.COM_BINLOG_DUMP_GTID:
		c.startDump(p)
	default:
		c.server.check(fmt.Sprintf("command %#x", p[0]), errors.ErrUnsupported)
	}
	c.server.settle()
}

func (c *conn) handleDisconnect(cause error) {
	c.server.pool.mu.Lock()
	defer c.server.pool.mu.Unlock()
	if errors.Is(cause, errLargePacket) {
		c.server.check("read a command", cause)
	}
	hadWaiters := c.server.hasWaiters()
	c.endSession()
	if hadWaiters {
		c.server.settle()
	}
}

// endSession closes the session and waits until it has released its locks and files. After a plain
// disconnect, the process would release them at some later time.
func (c *conn) endSession() {
	switch s := c.server; {
	case c.closed || !c.loggedIn || s.err != nil:
	case c.dump != nil:
		s.await("a dump to end", func() bool { return !s.kill("CONNECTION", c.thread) })
	default:
		c.interrupt()
		c.inject(packet{mysql.COM_RESET_CONNECTION})
		c.send(packet{mysql.COM_QUIT}, 0)
		s.awaitDetached(c.thread)
	}
	c.closeBackend()
}

// closeBackend disconnects from the process. The client still receives the buffered output.
func (c *conn) closeBackend() {
	_ = c.backend.Close()
	c.closed, c.request, c.dump = true, nil, nil
	c.server.conns = slices.DeleteFunc(c.server.conns, func(other *conn) bool { return other == c })
	c.notify()
}

// send writes to the process. If that fails, so does the next receive.
func (c *conn) send(p packet, sequence byte) {
	_, _ = c.backend.Write(appendPacket(nil, p, sequence))
}

// receive reads from the process. It returns false if the session has ended, as after KILL.
func (c *conn) receive() (packet, bool) {
	p, _, err := readPacket(c.reader)
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, errLargePacket) {
		c.server.check("read a response", err)
	}
	if err != nil {
		c.closeBackend()
	}
	return p, err == nil
}

func (c *conn) canReceive(timeout time.Duration) bool {
	return c.reader.Buffered() > 0 || c.backend.isReadable(timeout)
}

// inject runs a command of the bridge in the client's session.
func (c *conn) inject(command packet) {
	c.send(command, 0)
	if p, ok := c.receive(); ok && !p.isOK() && c.isAlive() {
		c.server.check(fmt.Sprintf("command %q", command), fmt.Errorf("unexpected response %q", p))
	}
}

// isAlive detects a killed session, which may send an error before it disconnects.
func (c *conn) isAlive() bool {
	c.send(packet{mysql.COM_PING}, 0)
	_, ok := c.receive()
	return ok
}
