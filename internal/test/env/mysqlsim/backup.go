package mysqlsim

import (
	"fmt"
	"maps"
	"time"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Backup is an immutable copy of a server's committed data and binlog.
type Backup struct {
	databases map[string]catalog.Charset
	tables    map[catalog.Name]*table
	log       *eventlog.Log
	prepared  []*eventlog.Group
}

// Backup waits for delayed commits and copies the server.
func (s *Server) Backup() Backup {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drainCommits()
	b := Backup{databases: maps.Clone(s.databases), tables: copyTables(s.tables), log: s.log.Clone()}
	for _, t := range s.branches {
		if t.prepared != nil {
			b.prepared = append(b.prepared, t.prepared)
		}
	}
	return b
}

func copyTables(tables map[catalog.Name]*table) map[catalog.Name]*table {
	copies := make(map[catalog.Name]*table, len(tables))
	for name, t := range tables {
		copies[name] = &table{Table: t.Table, dialect: t.dialect}
		copies[name].load(t, func(row catalog.Row) catalog.Row { return row })
	}
	return copies
}

// Restore ends replication and all sessions, and replaces the data with a backup.
//
// A logical restore resets the binlog and marks the backup's GTIDs as purged. A physical restore
// is a restart on an old data directory: it recovers the backup's binlog files and prepared XA
// branches, and starts a new file.
func (s *Server) Restore(b Backup, physical bool) {
	s.Follow(nil)
	var err error
	s.stopSessions(func() {
		s.databases, s.tables = maps.Clone(b.databases), copyTables(b.tables)
		s.locks, s.branches, s.lastApplied = nil, nil, eventlog.GTID{}
		if physical {
			s.lastTableID = 0
		}
		for _, name := range s.tableNames("") {
			s.install(name, s.tables[name])
		}
		if !physical {
			s.log = eventlog.New(s.config, b.log.State(), time.Now())
			return
		}
		s.log = b.log.Clone()
		s.log.Restart(s.config, time.Now())
		err = sqlerr.Catch(func() { s.recoverBranches(b.prepared) })
	})
	if err != nil {
		s.reportFault(fmt.Errorf("recover XA branches: %w", err))
	}
}

func (s *Server) recoverBranches(prepared []*eventlog.Group) {
	session := &Session{server: s, settings: map[string]catalog.Value{"sql_log_bin": catalog.Bool(false)}}
	for _, g := range prepared {
		session.replay(g)
	}
}
