package mysqltest

import (
	"fmt"
	"testing"
)

// Follow makes the server a replica of another, by GTIDs.
func (s *Server) Follow(t testing.TB, source *Server) {
	t.Helper()
	change := "CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_PORT=%d, SOURCE_USER='%s', SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1"
	if s.Flavor == MariaDB {
		change = "CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='%s', MASTER_USE_GTID=slave_pos, MASTER_SSL=0"
	}
	s.Exec(t, fmt.Sprintf(change, source.Host, source.Port, source.User), "START REPLICA")
}

// CatchUp waits until a replica has all that its source has now.
func (s *Server) CatchUp(t testing.TB, source *Server) {
	t.Helper()
	end, wait := "SELECT @@GLOBAL.gtid_executed", "SELECT WAIT_FOR_EXECUTED_GTID_SET(?, 60)"
	if s.Flavor == MariaDB {
		end, wait = "SELECT @@GLOBAL.gtid_binlog_pos", "SELECT MASTER_GTID_WAIT(?, 60)"
	}
	var set, late string
	if err := source.DB(t).QueryRowContext(t.Context(), end).Scan(&set); err != nil {
		t.Fatal(err)
	}
	if err := s.DB(t).QueryRowContext(t.Context(), wait, set).Scan(&late); err != nil || late != "0" {
		t.Fatalf("the replica does not get as far as %s: %s, %v", set, late, err)
	}
}
