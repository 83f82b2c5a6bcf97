package mysqlbridge

import (
	"fmt"
	"slices"
)

// applyOptions configures a process that another server may have used.
func (s *Server) applyOptions() {
	s.exec(fmt.Sprintf("SET GLOBAL server_id = %d, binlog_row_metadata = %s, binlog_format = 'ROW', binlog_row_image = 'FULL', read_only = OFF",
		s.options.ServerID, s.rowMetadata()))
	if s.isMariaDB() {
		s.exec("SET SESSION server_id = @@GLOBAL.server_id")
		return
	}
	s.setGTIDMode(s.options.GTIDs)
}

// setGTIDMode changes MySQL's gtid_mode, which allows only one step at a time.
func (s *Server) setGTIDMode(on bool) {
	steps := []string{"OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"}
	if !on {
		slices.Reverse(steps)
	}
	for _, mode := range steps[slices.Index(steps, s.readVariable("gtid_mode"))+1:] {
		s.exec("SET GLOBAL gtid_mode = " + mode)
	}
}

// optionFlags returns the flags that keep the options across a restart.
func (s *Server) optionFlags() []string {
	flags := []string{fmt.Sprint("--server-id=", s.options.ServerID), "--binlog-row-metadata=" + s.rowMetadata()}
	if !s.isMariaDB() && !s.options.GTIDs {
		flags = append(flags, "--gtid-mode=OFF")
	}
	return flags
}

func (s *Server) rowMetadata() string {
	if s.options.FullMetadata {
		return "FULL"
	}
	return s.dialect.rowMetadata
}

// removeData removes all connections, the replication channel, prepared branches and user databases.
func (s *Server) removeData() {
	for _, c := range slices.Clone(s.conns) {
		c.frontend.Close()
		c.endSession()
	}
	s.removeChannel()
	if !s.isMariaDB() {
		s.exec("SET GLOBAL super_read_only = OFF")
	}
	s.rollBackPrepared()
	for _, database := range s.listDatabases() {
		s.exec("DROP DATABASE " + database)
	}
}

// listDatabases returns the quoted names of the user databases.
func (s *Server) listDatabases() (names []string) {
	for _, row := range s.query("SHOW DATABASES WHERE `Database` NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')").rows {
		names = append(names, quoteName(row[0].String))
	}
	return names
}

// resetBinlog starts a new binlog from which the given GTIDs are purged.
func (s *Server) resetBinlog(purged string) {
	if s.isMariaDB() {
		// RESET MASTER would wait up to a second for the next flush.
		s.exec("SET GLOBAL gtid_slave_pos = ''", "FLUSH ENGINE LOGS")
	}
	s.exec(s.clockStatement(), s.dialect.resetBinlog)
	if purged != "" {
		s.exec(fmt.Sprintf("SET GLOBAL %s = '%s'", s.dialect.purgedGTIDs, purged))
	}
	s.end = position{}
}
