package mysqlsim

import (
	"errors"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
	"cdcd/internal/test/env/mysqlsim/internal/wire"
)

// connection serves a session over the network.
type connection struct {
	*wire.Conn
	session         *Session
	multiStatements bool
}

func (s *Server) acceptConnections() {
	for {
		conn, err := s.listener.Accept()
		if err != nil {
			return
		}
		c := &connection{Conn: wire.NewConn(conn), session: s.openSession(&s.lastConnectionID, conn)}
		s.goroutines.Go(c.serve)
	}
}

func (c *connection) serve() {
	defer c.session.Close()
	if c.login() != nil {
		return
	}
	requests, done := make(chan wire.Packet), make(chan struct{})
	defer close(done)
	c.session.server.goroutines.Go(func() { c.readRequests(requests, done) })
	for request := range requests {
		c.BeginResponse(request)
		keepOpen := c.handle(request.Payload[0], request.Payload[1:])
		if c.Flush() != nil || !keepOpen {
			return
		}
	}
}

// readRequests has its own goroutine, so that a waiting statement can detect a disconnect.
func (c *connection) readRequests(requests chan<- wire.Packet, done <-chan struct{}) {
	defer close(requests)
	for {
		p, err := c.ReadPacket()
		if err != nil || len(p.Payload) == 0 || p.Payload[0] == mysql.COM_QUIT {
			break
		}
		select {
		case requests <- p:
		case <-done:
			return
		}
	}
	server := c.session.server
	server.mu.Lock()
	defer server.mu.Unlock()
	c.session.disconnected = true
	server.changed.Broadcast()
}

func (c *connection) login() error {
	login, err := c.Handshake(c.session.server.dialect, c.session.id, c.session.server.tls)
	if err != nil {
		return err
	}
	c.multiStatements = login.MultiStatements
	err = c.acknowledge("login", func() {
		if login.User != "root" || (login.HasPassword && !login.TLS) {
			sqlerr.Raisef(mysql.ER_ACCESS_DENIED_ERROR, "Access denied for user '%s'@'localhost'", login.User)
		}
		if login.Database != "" {
			c.session.use(login.Database)
		}
	})
	return errors.Join(err, c.Flush())
}

// run is like Session.run, and also writes the error unless the session was killed.
func (c *connection) run(statement string, f func()) error {
	err := c.session.run(statement, f)
	if err != nil && !errors.Is(err, mysql.ErrBadConn) {
		c.WriteError(err)
	}
	return err
}

// acknowledge runs a command whose response is OK or an error.
func (c *connection) acknowledge(command string, f func()) error {
	err := c.run(command, f)
	if err == nil {
		c.WriteOK(0, mysql.SERVER_STATUS_AUTOCOMMIT)
	}
	return err
}

func (c *connection) handle(command byte, body []byte) (keepOpen bool) {
	var err error
	switch command {
	case mysql.COM_QUERY:
		err = c.query(string(body))
	case mysql.COM_PING:
		err = c.acknowledge("COM_PING", func() {})
	case mysql.COM_INIT_DB:
		err = c.acknowledge("COM_INIT_DB", func() { c.session.use(string(body)) })
	case mysql.COM_REGISTER_SLAVE:
		err = c.acknowledge("COM_REGISTER_SLAVE", func() { c.session.registerReplica(body) })
	case mysql.COM_BINLOG_DUMP, mysql.COM_BINLOG_DUMP_GTID:
		c.sendBinlog(command, body)
		return false
	default:
		err = c.run("request", func() { panic(sqlerr.Unsupported("command %d", command)) })
	}
	return !errors.Is(err, mysql.ErrBadConn)
}

func (c *connection) query(text string) error {
	s := c.session
	var statements []syntax.Statement
	if err := c.run(text, func() { statements = s.parse(text, c.multiStatements) }); err != nil {
		return err
	}
	for i, statement := range statements {
		var r result
		status := mysql.SERVER_STATUS_AUTOCOMMIT
		if err := c.run(statement.Text, func() {
			r = s.execute(statement)
			if s.txn != nil {
				status |= mysql.SERVER_STATUS_IN_TRANS
			}
		}); err != nil {
			return err
		}
		if i < len(statements)-1 {
			status |= mysql.SERVER_MORE_RESULTS_EXISTS
		}
		if r.columns == nil {
			c.WriteOK(r.affected, status)
		} else {
			c.WriteRows(r.columns, r.rows, status)
		}
		if c.Flush() != nil {
			return mysql.ErrBadConn
		}
	}
	return nil
}
