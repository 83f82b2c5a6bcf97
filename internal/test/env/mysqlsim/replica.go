package mysqlsim

import (
	"context"
	"errors"
	"sync"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// replica is a replication channel. The mutex of the replicating server guards it.
type replica struct {
	source     *Server
	applier    *Session
	cancel     context.CancelFunc
	goroutines sync.WaitGroup

	relayLog             []*eventlog.Group
	paused               bool
	receiveErr, applyErr error
}

func (r *replica) isApplying() bool { return !r.paused && r.applyErr == nil }

// Follow replicates from source by GTID, starting after the transactions that s has executed. It
// first ends any previous replication and discards its relay log. source may be nil.
func (s *Server) Follow(source *Server) {
	s.mu.Lock()
	previous := s.replica
	s.replica = nil
	s.mu.Unlock()
	if previous != nil {
		previous.cancel()
		previous.goroutines.Wait()
	}
	if source == nil {
		return
	}
	if !s.config.GTIDs || s.dialect != source.dialect {
		s.reportFault(sqlerr.Unsupported("replication without GTIDs or between flavors"))
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &replica{source: source, applier: s.openSession(&s.lastConnectionID, nil), cancel: cancel}
	s.mu.Lock()
	defer s.mu.Unlock()
	executed := s.log.State()
	s.replica, s.lastApplied = r, executed.List.Last()
	r.goroutines.Go(func() { s.runReceiver(ctx, r, executed) })
	r.goroutines.Go(func() { s.runApplier(ctx, r) })
}

// SetApplying starts the applier, even after an error, or stops it, even during a lock wait.
// The replica continues to receive transactions.
func (s *Server) SetApplying(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.replica; r != nil {
		r.paused = !on
		if on {
			r.applyErr = nil
		} else {
			r.applier.interrupt()
		}
		s.appended.Broadcast()
	}
}

// runReceiver fills the relay log, and reconnects if the source ends its session.
func (s *Server) runReceiver(ctx context.Context, r *replica, received eventlog.State) {
	err := mysql.ErrBadConn
	for errors.Is(err, mysql.ErrBadConn) && ctx.Err() == nil && !r.source.isClosed() {
		err = s.receive(ctx, r, &received)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r.receiveErr = err
}

func (s *Server) isClosed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closed
}

// receive runs one dump. It never holds the mutexes of both servers.
func (s *Server) receive(ctx context.Context, r *replica, received *eventlog.State) error {
	session := r.source.openSession(&r.source.lastConnectionID, nil)
	defer session.Close()
	defer context.AfterFunc(ctx, session.Close)()
	d := &dump{replicaID: s.config.ServerID, replicaUUID: eventlog.ServerUUID(s.config.ServerID).String()}
	err := session.run("binlog dump", func() {
		session.registration = catalog.NewRow(d.replicaID, "", 0, r.source.config.ServerID, d.replicaUUID)
		session.openDump(d, eventlog.Request{ByGTID: true, Executed: received.Set, After: received.List.Last()})
	})
	for err == nil {
		var e *eventlog.Event
		if err = session.run("binlog dump", func() { e = session.nextEvent(true) }); err == nil && e.StartsGroup() {
			*received = received.With(e.Group.GTID)
			s.mu.Lock()
			r.relayLog = append(r.relayLog, e.Group)
			s.appended.Broadcast()
			s.mu.Unlock()
		}
	}
	return err
}

func (s *Server) runApplier(ctx context.Context, r *replica) {
	const retries = 10 // replica_transaction_retries
	session := r.applier
	defer session.Close()
	defer context.AfterFunc(ctx, session.Close)()
	for failures := 0; ; {
		err := session.run("apply the relay log", func() {
			session.wait(&s.appended, noTimeout, func() bool { return r.isApplying() && len(r.relayLog) > 0 })
			g := r.relayLog[0]
			if g.GTID.Server != s.config.ServerID {
				session.replay(g)
			}
			r.relayLog, s.lastApplied = r.relayLog[1:], g.GTID
		})
		code := sqlerr.Code(err)
		if code == mysql.ER_QUERY_INTERRUPTED { // by SetApplying
			continue
		}
		if (code == mysql.ER_LOCK_WAIT_TIMEOUT || code == mysql.ER_LOCK_DEADLOCK) && failures < retries {
			failures++
			continue
		}
		s.mu.Lock()
		r.applyErr, failures = err, 0
		s.mu.Unlock()
		if errors.Is(err, mysql.ErrBadConn) {
			return
		}
	}
}
