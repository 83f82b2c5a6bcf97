package mysqlsim

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"net"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// Session is a client's session. Only Close may be called concurrently with a query.
type Session struct {
	server *Server
	id     uint32
	conn   net.Conn // nil for a session of the application

	database       string
	settings       map[string]catalog.Value
	defaults, next syntax.SetTransaction // for all transactions, and for the next one
	txn            *transaction
	replaying      *eventlog.Group // the group that the replication applier is executing

	running      bool   // inside run
	statement    string // empty while the session is idle
	started      time.Time
	waiting      *lockWait
	interrupted  bool // KILL QUERY
	killed       bool
	disconnected bool // the client has closed the connection

	dump         *dump
	registration catalog.Row // the row in SHOW REPLICAS
}

// Session opens a session that does not use the network.
func (s *Server) Session() *Session { return s.openSession(&s.lastSessionID, nil) }

func (s *Server) openSession(lastID *uint32, conn net.Conn) *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.stopping {
		s.changed.Wait()
	}
	*lastID++
	session := &Session{server: s, id: *lastID, conn: conn, started: time.Now(), settings: map[string]catalog.Value{}}
	session.settings["binlog_format"] = s.variables["binlog_format"].value
	s.sessions[session.id] = session
	if s.closed {
		session.kill()
	}
	return session
}

// Query runs one statement. A server error is a *mysql.MyError. If ctx ends first, Query closes the
// session.
func (s *Session) Query(ctx context.Context, statement string) ([][]sql.NullString, error) {
	if ctx.Err() != nil {
		s.Close()
	}
	stop := context.AfterFunc(ctx, s.Close)
	var r result
	err := s.run(statement, func() { r = s.execute(s.parse(statement, false)[0]) })
	if !stop() {
		s.Close()
		return nil, ctx.Err()
	}
	var rows [][]sql.NullString
	for _, row := range r.rows {
		texts := make([]sql.NullString, len(row))
		for i, v := range row {
			texts[i] = sql.NullString{String: v.String(), Valid: !v.IsNull()}
		}
		rows = append(rows, texts)
	}
	return rows, err
}

func (s *Session) parse(text string, allowSeveral bool) []syntax.Statement {
	statements := s.server.parse(text)
	if len(statements) > 1 && !allowSeveral {
		raiseSyntaxError()
	}
	return statements
}

// Close ends the session and rolls back its transaction. A prepared XA branch survives.
func (s *Session) Close() {
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	s.kill()
}

// run calls f with the server's mutex held, and returns the error that f raises.
func (s *Session) run(statement string, f func()) error {
	s.server.mu.Lock()
	var err error
	if !s.killed {
		s.statement, s.started, s.interrupted = statement, time.Now(), false
		s.running = true
		err = sqlerr.Catch(f)
		s.running, s.statement = false, ""
	}
	killed := s.killed
	if killed {
		s.release()
	}
	s.server.mu.Unlock()
	if err != nil && sqlerr.Code(err) == 0 {
		s.server.reportFault(fmt.Errorf("%.500s: %w", statement, err))
	}
	if killed {
		return mysql.ErrBadConn
	}
	return err
}

// kill ends an idle session at once, and an active one when its statement returns.
func (s *Session) kill() {
	if s.killed {
		return
	}
	s.killed = true
	if s.conn != nil {
		s.server.goroutines.Go(func() { s.conn.Close() })
	}
	if s.running {
		s.interrupt()
	} else {
		s.release()
	}
}

func (s *Session) interrupt() {
	s.interrupted = true
	s.server.changed.Broadcast()
	s.server.appended.Broadcast()
}

// release frees all that the session holds. It is idempotent.
func (s *Session) release() {
	if s.txn != nil && s.txn.xa == xaPrepared {
		s.detachBranch()
	}
	s.rollback()
	s.server.releaseLocks(func(l *metadataLock) bool { return l.owner == s })
	s.closeDump()
	delete(s.server.sessions, s.id)
	s.server.changed.Broadcast()
}

func (s *Session) killOther(id string, queryOnly bool) {
	switch other := s.server.sessions[uint32(catalog.Text(id).Int())]; {
	case other == nil:
		sqlerr.Raisef(mysql.ER_NO_SUCH_THREAD, "Unknown thread id: %s", id)
	case queryOnly:
		other.interrupt()
	default:
		other.kill()
	}
}

// qualify adds the current database to a table name without one.
func (s *Session) qualify(name catalog.Name) catalog.Name {
	if name.Database = cmp.Or(name.Database, s.database); name.Database == "" {
		sqlerr.Raise(mysql.ER_NO_DB_ERROR)
	}
	return name
}
