package mysqltest

import (
	"fmt"
	"testing"
)

// Follow makes s a replica of source, using GTID positioning.
func (s *Server) Follow(t testing.TB, source *Server) {
	t.Helper()
	if c, ok := s.instance.(*container); ok && !c.Image.Native {
		t.Skip("a replica in a container needs a native Docker engine to reach its source")
	}
	change := "CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_PORT=%d, SOURCE_USER='%s', SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1"
	if s.Flavor == MariaDB {
		change = "CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='%s', MASTER_USE_GTID=slave_pos, MASTER_SSL=0"
	}
	s.Exec(t, fmt.Sprintf(change, source.Host, source.Port, source.User), "START REPLICA")
}

// CatchUp waits until the replica s has applied all transactions that source has executed so
// far.
func (s *Server) CatchUp(t testing.TB, source *Server) {
	t.Helper()
	end, wait := "SELECT @@GLOBAL.gtid_executed", "SELECT WAIT_FOR_EXECUTED_GTID_SET(?, 60)"
	if s.Flavor == MariaDB {
		end, wait = "SELECT @@GLOBAL.gtid_binlog_pos", "SELECT MASTER_GTID_WAIT(?, 60)"
	}
	var set, result string
	if err := source.DB(t).QueryRowContext(t.Context(), end).Scan(&set); err != nil {
		t.Fatal(err)
	}
	if err := s.DB(t).QueryRowContext(t.Context(), wait, set).Scan(&result); err != nil || result != "0" {
		t.Fatalf("the replica did not reach %s: %s, %v", set, result, err)
	}
}
