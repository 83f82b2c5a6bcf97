package mysqlbridge

import (
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"time"
)

// position is a position in a server's binlog.
type position struct {
	file   string
	offset int
}

func (p position) reaches(end position) bool { return p.file == end.file && p.offset >= end.offset }

// settle waits in real time until the server and its replicas can make no progress without a command
// or a timeout.
func (s *Server) settle() {
	s.await("statements and replication", s.isSettled)
	if s.updateEnd() {
		for _, follower := range s.listFollowers() {
			follower.settle()
		}
	}
	for _, c := range slices.Clone(s.conns) {
		c.relayEvents()
	}
}

// isSettled relays responses, and reports whether all remaining work is blocked.
func (s *Server) isSettled() bool {
	for _, c := range slices.Clone(s.conns) {
		c.readResponse()
	}
	if !s.pollReplica() {
		return false
	}
	if !s.hasWaiters() {
		return true
	}
	waits := s.listWaits()
	if !s.isBlockedBy(waits) {
		return false
	}
	// A thread that was granted its lock is listed as waiting until it gets a CPU.
	s.awaitScheduled()
	if !maps.Equal(waits, s.listWaits()) {
		return false
	}
	for _, c := range s.conns {
		if r := c.request; r != nil && r.wait != waits[c.thread] {
			r.wait, r.waitStart = waits[c.thread], time.Now()
			c.notify()
		}
	}
	return true
}

// hasWaiters reports whether a statement or the running applier has unfinished work.
func (s *Server) hasWaiters() bool {
	return s.replica.busy || slices.ContainsFunc(s.conns, func(c *conn) bool { return c.request != nil })
}

// isBlockedBy reports whether waits contains every thread that has unfinished work.
func (s *Server) isBlockedBy(waits map[int]threadWait) bool {
	for _, c := range s.conns {
		if c.request != nil && waits[c.thread].kind == notWaiting {
			return false
		}
	}
	return !s.replica.busy || findApplier(waits) != 0
}

// updateEnd reads the end of the binlog, and reports whether it has moved.
func (s *Server) updateEnd() bool {
	previous := s.end
	if s.end = s.readEnd(); s.isMariaDB() && s.end.file != previous.file {
		s.await("the binlog checkpoint", s.hasCheckpoint)
		s.end = s.readEnd()
	}
	return s.end != previous
}

func (s *Server) readEnd() position {
	status := s.query(s.dialect.showBinlogEnd)
	return position{status.first("File"), parseNumber(status.first("Position"))}
}

// hasCheckpoint reports whether MariaDB has completed a rotation. It writes the checkpoint event in
// the background, and does not purge the previous file until then.
func (s *Server) hasCheckpoint() bool {
	s.exec("FLUSH ENGINE LOGS") // otherwise the checkpoint takes up to a second
	events := s.query(fmt.Sprintf("SHOW BINLOG EVENTS IN '%s'", s.end.file))
	return slices.ContainsFunc(events.rows, func(row []sql.NullString) bool {
		kind, info := row[2].String, row[5].String
		return kind == "Binlog_checkpoint" && info == s.end.file
	})
}
