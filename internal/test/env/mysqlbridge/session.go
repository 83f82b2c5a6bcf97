package mysqlbridge

import (
	"context"
	"database/sql"
	"net"

	"github.com/go-mysql-org/go-mysql/client"
)

// Session is a session of the application. It does not use the simulated network.
type Session struct {
	pipe     net.Conn
	client   *client.Conn
	loginErr error
	ended    chan struct{} // closed when the server has released the session's locks
}

// Session opens a session.
func (s *Server) Session() *Session {
	pipe, frontend := net.Pipe()
	session := &Session{pipe: pipe, ended: make(chan struct{})}
	s.goroutines.Go(func() {
		defer close(session.ended)
		s.serve(frontend)
	})
	session.client, session.loginErr = logIn(pipe)
	return session
}

// Query runs one statement. A server error is a *mysql.MyError. Virtual time passes while the
// statement waits for a lock. If ctx ends first, the session is closed.
func (s *Session) Query(ctx context.Context, statement string) ([][]sql.NullString, error) {
	if s.loginErr != nil {
		return nil, s.loginErr
	}
	if ctx.Err() == nil {
		stop := context.AfterFunc(ctx, s.Close)
		r, err := execute(s.client, statement)
		if stop() {
			return r.rows, err
		}
	}
	s.Close()
	return nil, ctx.Err()
}

// Close rolls back the open transaction. A prepared XA branch survives.
func (s *Session) Close() {
	s.pipe.Close()
	<-s.ended
}
