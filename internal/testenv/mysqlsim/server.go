package mysqlsim

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"time"

	"cdcd/event"
)

// Options configures a server.
type Options struct {
	Flavor       event.Flavor // MySQL 9.7 or MariaDB 10.11
	GTIDs        bool         // gtid_mode on MySQL; MariaDB always has GTIDs
	FullMetadata bool         // binlog_row_metadata=FULL; otherwise the flavor's default
	ServerID     uint32
	OnError      func(error) // reports an unknown statement or command, or an internal fault
}

type Server struct{}
type Session struct{}
type Backup struct{}

func Start(net.Listener, Options) *Server    { return &Server{} }
func (*Server) Close()                       {}
func (*Server) Session() *Session            { return &Session{} }
func (*Server) Follow(*Server)               {}
func (*Server) SetApplying(bool)             {}
func (*Server) SetCommitDelay(time.Duration) {}
func (*Server) Backup() Backup               { return Backup{} }
func (*Server) Restore(Backup, bool)         {}
func (*Session) Close()                      {}
func (*Session) Query(context.Context, string) ([][]sql.NullString, error) {
	return nil, errors.ErrUnsupported
}
