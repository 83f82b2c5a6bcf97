package mysqlsim

import (
	"fmt"
	"strings"
	"time"

	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
)

// pendingCommit is a transaction that is in the binlog, but not yet visible.
//
// Dumps, the offset of SHOW BINARY LOG STATUS, gtid_owned and MariaDB's GTID variables include it.
// Read views, gtid_executed and binlog_snapshot_position do not.
type pendingCommit struct {
	group *eventlog.Group
	start eventlog.Position
}

// commitLocal commits the open transaction, if any. It rejects an XA branch.
func (s *Session) commitLocal() {
	if s.txn != nil {
		s.txn.requireXA(xaNone)
		s.commit(eventlog.Transaction)
	}
}

func (s *Session) commit(kind eventlog.GroupKind) {
	t := s.txn
	t.explicit = false // a failed commit rolls back
	// A MySQL replica logs every GTID. MariaDB omits a transaction that changes nothing.
	if len(t.undo) > 0 || len(t.statements) > 0 || (s.replaying != nil && kind == s.replaying.Kind && !s.server.dialect.MariaDB) {
		s.logGroup(&eventlog.Group{Kind: kind, XID: t.xid, Statements: t.statements, Unchanged: len(t.undo) == 0})
	}
	s.server.endTransaction(t)
}

// logGroup writes a group to the binlog and waits for its turn to become visible. The caller must
// then apply it without releasing the mutex.
func (s *Session) logGroup(g *eventlog.Group) {
	server := s.server
	s.acquire(lockRequest{scope: commitScope, mode: lockWrite})
	if !s.setting("sql_log_bin").IsTrue() {
		return
	}
	s.wait(&server.changed, noTimeout, func() bool { return server.draining == 0 })
	delay := server.commitDelay
	if s.replaying != nil {
		g.Origin, delay = s.replaying.Origin, 0
	} else {
		g.Origin = eventlog.Origin{GTID: server.log.NextGTID(), Thread: s.id, Started: s.started, Committed: time.Now()}
	}
	p := &pendingCommit{g, server.log.End()}
	server.log.Append(g, time.Now())
	server.pending = append(server.pending, p)
	server.appended.Broadcast()

	await(&server.changed, delay, func() bool { return server.stopping || s.interrupted })
	await(&server.changed, noTimeout, func() bool { return server.pending[0] == p })
	server.pending = server.pending[1:]
	server.changed.Broadcast()
}

// drainCommits blocks new commits until all logged transactions are visible.
func (s *Server) drainCommits() {
	s.draining++
	await(&s.changed, noTimeout, func() bool { return len(s.pending) == 0 })
	s.draining--
	s.changed.Broadcast()
}

// visibleEnd returns the binlog position of a new read view.
func (s *Server) visibleEnd() eventlog.Position {
	if len(s.pending) > 0 {
		return s.pending[0].start
	}
	return s.log.End()
}

func (s *Server) executedGTIDs() eventlog.Set {
	set := s.log.State().Set
	for _, p := range s.pending {
		set = set.Subtract(p.group.GTID.Set())
	}
	return set
}

func (s *Server) ownedGTIDs() (text string) {
	var source uint32
	for _, p := range s.pending {
		g := p.group.GTID
		if g.Sequence == 0 {
			continue
		}
		if g.Server != source {
			text, source = text+","+eventlog.ServerUUID(g.Server).String(), g.Server
		}
		text += fmt.Sprintf(":%d#%d", g.Sequence, p.group.Thread)
	}
	return strings.TrimPrefix(text, ",")
}
