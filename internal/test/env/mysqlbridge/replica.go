package mysqlbridge

import (
	"fmt"
	"time"
)

// replicaState describes a server's replication channel.
type replicaState struct {
	configured  bool
	source      *Server   // nil once the source is closed
	applied     position  // the end of the source's binlog when the replica last caught up
	busy        bool      // the applier is running and has not applied the whole relay log
	behindSince time.Time // zero if the whole relay log is applied
}

// lagSeconds replaces Seconds_Behind_Source, for which the process uses the real clock.
func (r replicaState) lagSeconds() int {
	if r.behindSince.IsZero() {
		return 0
	}
	return int(time.Now().Unix() - r.behindSince.Unix())
}

// Follow replicates from source by GTID, starting after the transactions that s has executed. A nil
// source ends replication.
func (s *Server) Follow(source *Server) {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.removeChannel()
	if source != nil && s.check("follow a server", source.err) {
		if s.isMariaDB() {
			s.exec("SET GLOBAL gtid_slave_pos = @@GLOBAL.gtid_binlog_pos")
		}
		s.exec(fmt.Sprintf(s.dialect.changeSource, source.process.Host, source.process.Port), "START REPLICA")
		s.replica = replicaState{configured: true, source: source}
	}
	s.settle()
}

// SetApplying starts or stops the applier of a replica. The receiver keeps running. If the applier
// waits for a lock, it is killed, which the replica status may show as an error.
func (s *Server) SetApplying(on bool) {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	switch {
	case !s.replica.configured:
	case on:
		s.exec("START REPLICA SQL_THREAD")
	default:
		s.stopApplier()
	}
	s.settle()
}

func (s *Server) stopApplier() {
	// STOP REPLICA would wait until a blocked applier has finished its transaction.
	if s.replica.busy {
		s.kill("QUERY", findApplier(s.listWaits()))
	}
	s.exec("STOP REPLICA SQL_THREAD")
}

func (s *Server) removeChannel() {
	if s.replica.configured {
		s.stopApplier()
		s.stopReceiver()
		s.exec("RESET REPLICA ALL")
		s.replica = replicaState{}
	}
}

func (s *Server) stopReceiver() {
	s.exec("STOP REPLICA IO_THREAD")
	s.replica.applied = position{}
}

func (s *Server) listFollowers() (followers []*Server) {
	for _, other := range s.pool.servers {
		if other.replica.source == s {
			followers = append(followers, other)
		}
	}
	return followers
}

// disconnectFollowers stops the receivers of the server's replicas, and returns those replicas.
// Otherwise they would reconnect after a real delay.
func (s *Server) disconnectFollowers() []*Server {
	followers := s.listFollowers()
	for _, follower := range followers {
		follower.stopReceiver()
	}
	s.await("the dumps to end", func() bool {
		dumps := s.query("SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'").rows
		for _, row := range dumps {
			s.kill("CONNECTION", parseNumber(row[0].String))
		}
		return len(dumps) == 0
	})
	return followers
}

// pollReplica updates s.replica. It returns false if the receiver has more to read.
func (s *Server) pollReplica() bool {
	r := &s.replica
	if !r.configured || (r.source != nil && r.applied == r.source.end) {
		return true
	}
	status := s.query("SHOW REPLICA STATUS")
	received := position{
		status.first("Source_Log_File", "Master_Log_File"),
		parseNumber(status.first("Read_Source_Log_Pos", "Read_Master_Log_Pos")),
	}
	receiving := r.source != nil && r.source.err == nil && status.first("Replica_IO_Running", "Slave_IO_Running") != "No"
	if receiving && received != r.source.readEnd() {
		return false
	}
	if s.hasApplied(status, received) {
		r.applied, r.busy, r.behindSince = received, false, time.Time{}
		return true
	}
	r.applied, r.busy = position{}, status.first("Replica_SQL_Running", "Slave_SQL_Running") == "Yes"
	if r.behindSince.IsZero() {
		r.behindSince = time.Now()
	}
	return true
}

// hasApplied reports whether the whole relay log is applied. MySQL updates the applier's position
// only periodically, and MariaDB's GTIDs are not ordered after a write on the replica.
func (s *Server) hasApplied(status result, received position) bool {
	if s.isMariaDB() {
		applied := position{status.first("Relay_Master_Log_File"), parseNumber(status.first("Exec_Master_Log_Pos"))}
		return applied.reaches(received)
	}
	retrieved := s.query("SHOW REPLICA STATUS").first("Retrieved_Gtid_Set") // the set in status may be older than its position
	return s.query(fmt.Sprintf("SELECT GTID_SUBSET('%s', @@GLOBAL.gtid_executed) AS v", retrieved)).first("v") == "1"
}
