package mysqlbridge

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"time"

	"cdcd/internal/test/env/virtual"
)

// backupLockTimeout limits the virtual time that Backup waits for blocked DDL.
const backupLockTimeout = time.Hour

// Backup holds a server's committed rows, GTIDs and binlog files.
type Backup struct {
	statements []string
	gtids      string
	prepared   []string // XIDs
	files      []binlogFile
}

// Backup copies the server's data into memory. If DDL waits for a metadata lock, its table cannot be
// read, so Backup also waits, in virtual time.
func (s *Server) Backup() Backup {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	for deadline := time.Now().Add(backupLockTimeout); s.hasMetadataLockWait(); {
		if time.Now().After(deadline) {
			s.check("back up", errors.New("a statement still waits for a metadata lock"))
		}
		s.pool.mu.Unlock()
		virtual.Sleep(time.Second)
		s.pool.mu.Lock()
	}
	b := Backup{statements: s.dumpTables(), gtids: s.readVariable(s.dialect.executedGTIDs), prepared: s.listPrepared()}
	if s.err == nil {
		var err error
		b.files, err = readBinlogFiles(s.process)
		s.check("back up the binlog", err)
	}
	return b
}

func (s *Server) hasMetadataLockWait() bool {
	for _, wait := range s.listWaits() {
		if wait.kind == metadataLockWait {
			return true
		}
	}
	return false
}

// dumpTables returns the statements that recreate the user databases.
func (s *Server) dumpTables() (statements []string) {
	for _, database := range s.listDatabases() {
		statements = append(statements, s.query("SHOW CREATE DATABASE "+database).first("Create Database"), "USE "+database)
		for _, row := range s.query("SHOW TABLES FROM " + database).rows {
			table := database + "." + quoteName(row[0].String)
			statements = append(statements, s.query("SHOW CREATE TABLE "+table).first("Create Table"))
			if rows := s.query("SELECT * FROM " + table).rows; len(rows) > 0 {
				statements = append(statements, insertStatement(table, rows))
			}
		}
	}
	return statements
}

func insertStatement(table string, rows [][]sql.NullString) string {
	var tuples []string
	for _, row := range rows {
		var values []string
		for _, value := range row {
			values = append(values, quoteValue(value))
		}
		tuples = append(tuples, "("+strings.Join(values, ",")+")")
	}
	return "INSERT INTO " + table + " VALUES " + strings.Join(tuples, ",")
}

// Restore drops all connections, ends replication and loads the backup's tables. A logical restore
// resets the binlog and marks the backup's GTIDs as purged. A physical restore restarts the process
// on the backup's binlog files, which must contain the rows of its prepared XA branches.
func (s *Server) Restore(b Backup, physical bool) {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	followers := s.disconnectFollowers()
	s.removeData()
	s.exec(b.statements...)
	s.resetBinlog(b.gtids)
	if physical && s.err == nil {
		s.restorePrepared(b)
		s.restartOn(b.files)
	}
	s.updateEnd()
	for _, follower := range followers {
		follower.exec("START REPLICA IO_THREAD")
		follower.settle()
	}
}

// restartOn kills the process, and restarts it on other binlog files.
func (s *Server) restartOn(files []binlogFile) {
	s.exec("FLUSH ENGINE LOGS")
	s.closeAdmin()
	err := s.pool.callOutside(func(ctx context.Context) error {
		if err := errors.Join(s.process.Kill(), replaceBinlogFiles(s.process, files)); err != nil {
			return err
		}
		return s.process.Resume(ctx, s.optionFlags()...)
	})
	if s.check("restart", err) {
		s.connectAdmin()
		s.updateEnd()
		s.check("set the time of the new binlog file", retimeBinlogFile(s.process, s.end.file, time.Now()))
	}
}
