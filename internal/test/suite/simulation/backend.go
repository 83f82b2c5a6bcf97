package simulation

import (
	"context"
	"database/sql"
	"net"
	"time"

	"cdcd/internal/test/env/mysqlsim"
)

// backend starts a simulated or a real database server.
type backend func(net.Listener, mysqlsim.Options) server

type session interface {
	Query(ctx context.Context, statement string) ([][]sql.NullString, error)
	Close()
}

type controls interface {
	SetApplying(on bool)
	SetCommitDelay(time.Duration)
	Close()
}

// server hides the types in which the two backends differ.
type server interface {
	controls
	connect() session
	setRowsDelay(time.Duration) (supported bool)
	follow(source server) // nil ends replication
	backUp() (restore func(to server, physical bool))
}

// typedServer is the Server of package mysqlsim or mysqlbridge.
type typedServer[Server any, Session session, Backup any] interface {
	controls
	Session() Session
	Follow(Server)
	Backup() Backup
	Restore(b Backup, physical bool)
}

func newBackend[S typedServer[S, C, B], C session, B any](start func(net.Listener, mysqlsim.Options) S) backend {
	return func(l net.Listener, o mysqlsim.Options) server {
		s := start(l, o)
		return adapter[S, C, B]{s, s}
	}
}

type adapter[S typedServer[S, C, B], C session, B any] struct {
	controls
	typed S
}

func (a adapter[S, C, B]) connect() session { return a.typed.Session() }

func (a adapter[S, C, B]) setRowsDelay(d time.Duration) bool {
	simulated, ok := a.controls.(*mysqlsim.Server)
	if ok {
		simulated.SetRowsDelay(d)
	}
	return ok
}

func (a adapter[S, C, B]) follow(source server) { a.typed.Follow(a.unwrap(source)) }

func (a adapter[S, C, B]) backUp() func(server, bool) {
	b := a.typed.Backup()
	return func(to server, physical bool) { a.unwrap(to).Restore(b, physical) }
}

func (adapter[S, C, B]) unwrap(s server) S {
	a, _ := s.(adapter[S, C, B])
	return a.typed
}
