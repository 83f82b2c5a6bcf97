package mysqlsim

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// Options configures a server.
type Options struct {
	Flavor       event.Flavor // MySQL 9.7 or MariaDB 10.11
	GTIDs        bool         // gtid_mode on MySQL; MariaDB always has GTIDs
	FullMetadata bool         // binlog_row_metadata=FULL; otherwise the flavor's default
	ServerID     uint32
	OnError      func(error) // reports an unknown statement or command, or an internal fault

	// Only the simulated server supports these options.
	TLS *tls.Config      // offers TLS, over which any password is accepted
	Now func() time.Time // the result of SQL's time functions; defaults to the start of the statement
	// NativeForeignKeys sets innodb_native_foreign_keys, with which MySQL does not log cascades.
	NativeForeignKeys bool
}

// Server is a simulated server. Its methods may be called concurrently, except Follow, Restore and
// Close.
type Server struct {
	config     eventlog.Config
	dialect    catalog.Dialect
	onError    func(error)
	listener   net.Listener
	tls        *tls.Config
	now        func() time.Time
	goroutines sync.WaitGroup

	mu       sync.Mutex
	changed  sync.Cond // signals a change of locks, commits or sessions
	appended sync.Cond // signals new events in the binlog or the relay log
	stopping bool      // Close or Restore is ending all sessions
	closed   bool

	sessions map[uint32]*Session
	// The IDs of application sessions do not depend on the number of connections.
	lastSessionID, lastConnectionID uint32
	parsed                          map[string][]syntax.Statement
	variables                       map[string]variable

	databases   map[string]catalog.Charset
	tables      map[catalog.Name]*table
	lastTableID int
	locks       []*metadataLock
	branches    []*transaction // XA

	log         *eventlog.Log
	commitDelay time.Duration
	rowsDelay   time.Duration
	lastCommit  int
	pending     []*pendingCommit // in binlog order
	draining    int              // the number of sessions that wait for pending to become empty
	replica     *replica
	lastApplied eventlog.GTID
}

// Start serves an empty server on l. Its user is root, without a password.
func Start(l net.Listener, o Options) *Server {
	d := catalog.Dialect{MariaDB: o.Flavor == event.MariaDB}
	s := &Server{
		config:  eventlog.Config{Dialect: d, ServerID: cmp.Or(o.ServerID, 1), GTIDs: o.GTIDs || d.MariaDB, FullMetadata: o.FullMetadata, LogsCascades: !d.MariaDB && !o.NativeForeignKeys},
		dialect: d, onError: o.OnError, listener: l, tls: o.TLS, now: o.Now, lastConnectionID: 1_000_000,
		sessions: map[uint32]*Session{}, parsed: map[string][]syntax.Statement{},
		databases: map[string]catalog.Charset{}, tables: map[catalog.Name]*table{},
	}
	s.changed.L, s.appended.L = &s.mu, &s.mu
	s.log = eventlog.New(s.config, eventlog.State{}, time.Now())
	s.defineVariables()
	s.goroutines.Go(s.acceptConnections)
	return s
}

// Close closes the listener, ends all sessions, and waits for the server's goroutines.
func (s *Server) Close() {
	s.listener.Close()
	s.stopSessions(func() { s.closed = true })
	s.Follow(nil)
	s.goroutines.Wait()
}

// stopSessions ends all sessions, and calls f with the mutex held before a new one can start.
func (s *Server) stopSessions(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopping = true
	for _, session := range s.sessions {
		session.kill()
	}
	for len(s.sessions) > 0 {
		s.changed.Wait()
	}
	f()
	s.stopping = false
	s.changed.Broadcast()
}

// SetCommitDelay makes later transactions visible only d after they are in the binlog, as with
// semisynchronous replication. It does not delay replicated transactions.
func (s *Server) SetCommitDelay(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.commitDelay = d
}

// SetRowsDelay makes binlog dumps pause after each row event.
func (s *Server) SetRowsDelay(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rowsDelay = d
}

func (s *Server) reportFault(err error) {
	if s.onError != nil {
		s.onError(fmt.Errorf("simulated server %d: %w", s.config.ServerID, err))
	}
}

func (s *Server) parse(text string) []syntax.Statement {
	const maxCached = 4096
	statements, ok := s.parsed[text]
	if !ok {
		if len(s.parsed) == maxCached {
			clear(s.parsed)
		}
		statements = syntax.Parse(s.dialect, text)
		s.parsed[text] = statements
	}
	return statements
}
