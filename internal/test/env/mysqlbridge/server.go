package mysqlbridge

import (
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/go-mysql-org/go-mysql/client"

	"cdcd/event"
	"cdcd/internal/test/env/mysqlsim"
	"cdcd/internal/test/env/mysqltest"
)

// Server is a real server that is attached to a bubble.
type Server struct {
	pool       *Pool
	options    mysqlsim.Options
	dialect    dialect
	listener   net.Listener
	goroutines sync.WaitGroup

	process *mysqltest.Server
	admin   *client.Conn // the bridge's own session, which writes no binlog
	err     error        // the first failure, or net.ErrClosed; the server does nothing once it is set
	conns   []*conn
	end     position // the end of the binlog when the server last settled
	replica replicaState
}

// Start returns an empty server that accepts connections from l. Call it inside the bubble. It
// reports failures to o.OnError, which must not block or call the server.
func (p *Pool) Start(l net.Listener, o mysqlsim.Options) *Server {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &Server{pool: p, options: o, dialect: dialectOf(o.Flavor), listener: l}
	p.servers = append(p.servers, s)
	var err error
	if s.process, err = p.acquireProcess(o.Flavor); s.check("start", err) {
		s.connectAdmin()
		s.applyOptions()
		s.resetBinlog("")
		s.settle()
	}
	s.goroutines.Go(s.acceptConns)
	return s
}

// Close closes the listener and all connections, and returns the process to the pool.
func (s *Server) Close() {
	s.listener.Close()
	defer s.goroutines.Wait()
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	i := slices.Index(s.pool.servers, s)
	if i < 0 {
		return
	}
	for _, follower := range s.disconnectFollowers() {
		follower.replica.source = nil
	}
	s.removeData()
	s.closeAdmin()
	s.pool.releaseProcess(s)
	s.pool.servers = slices.Delete(s.pool.servers, i, i+1)
	s.err = net.ErrClosed
}

// SetCommitDelay does nothing, because a real server's delay cannot be set.
func (*Server) SetCommitDelay(time.Duration) {}

func (s *Server) acceptConns() {
	for {
		frontend, err := s.listener.Accept()
		if err != nil {
			return
		}
		s.goroutines.Go(func() { s.serve(frontend) })
	}
}

// check records and reports err if it is the first failure. It returns false once the server has
// failed.
func (s *Server) check(action string, err error) bool {
	if err != nil && s.err == nil {
		s.err = fmt.Errorf("mysqlbridge: server %d: %s: %w", s.options.ServerID, action, err)
		s.options.OnError(s.err)
		for _, c := range s.conns {
			c.frontend.Close()
		}
	}
	return s.err == nil
}

func (s *Server) isMariaDB() bool { return s.options.Flavor == event.MariaDB }
