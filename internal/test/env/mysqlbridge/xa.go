package mysqlbridge

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
)

func formatXID(data string, gtridSize, format int) string {
	return fmt.Sprintf("x'%x', x'%x', %d", data[:gtridSize], data[gtridSize:], format)
}

// listPrepared returns the XIDs of the prepared branches as SQL.
func (s *Server) listPrepared() (xids []string) {
	for _, row := range s.query("XA RECOVER").rows {
		xids = append(xids, formatXID(row[3].String, parseNumber(row[1].String), parseNumber(row[0].String)))
	}
	return xids
}

// awaitDetached waits until InnoDB has taken the prepared branch, if any, from a closing session.
// MariaDB accepts another session's XA COMMIT before that, but leaves the branch prepared.
func (s *Server) awaitDetached(thread int) {
	if !s.isMariaDB() {
		return
	}
	s.await("a prepared branch to detach", func() bool {
		_, transactions, _ := strings.Cut(s.query("SHOW ENGINE INNODB STATUS").first("Status"), "LIST OF TRANSACTIONS")
		return !strings.Contains(transactions, fmt.Sprintf(" thread id %d,", thread))
	})
}

func (s *Server) rollBackPrepared() {
	for _, xid := range s.listPrepared() {
		if _, err := s.tryQuery("XA ROLLBACK " + xid); !hasCode(err, mysql.ER_XA_RBROLLBACK) { // the result for a branch without changes
			s.check("roll back a prepared branch", err)
		}
	}
}

// restorePrepared prepares the branches of a backup again, by replaying their row events. The caller
// must then restart the process on the backup's binlog.
func (s *Server) restorePrepared(b Backup) {
	branches := findBranches(b.files)
	for _, xid := range b.prepared {
		events, ok := branches[xid]
		if !ok {
			s.check("restore XA branch "+xid, errors.New("it is not in the backup's binlog"))
			return
		}
		s.replayEvents(b.files[0].events()[0]) // the format description
		if !s.isMariaDB() {
			// Crash recovery may roll back an unlogged branch, and a logged one must not use a GTID.
			s.exec("SET gtid_next = 'AUTOMATIC'", "SET sql_log_bin = 1")
			s.setGTIDMode(false)
		}
		s.exec("XA START " + xid)
		s.replayEvents(events)
		s.exec("XA END "+xid, "XA PREPARE "+xid)
		s.closeAdmin()
		s.connectAdmin()
	}
}

func (s *Server) replayEvents(events []byte) {
	if len(events) > 0 {
		s.exec("BINLOG '" + base64.StdEncoding.EncodeToString(events) + "'")
	}
}

// findBranches returns the table maps and row events of the last branch with each XID.
func findBranches(files []binlogFile) map[string][]byte {
	branches := map[string][]byte{}
	var changes []byte
	for _, file := range files {
		for _, event := range file.events() {
			switch replication.EventType(event[typeField]) {
			case replication.GTID_EVENT, replication.ANONYMOUS_GTID_EVENT, replication.MARIADB_GTID_EVENT:
				changes = nil
			case replication.TABLE_MAP_EVENT,
				replication.WRITE_ROWS_EVENTv1, replication.UPDATE_ROWS_EVENTv1, replication.DELETE_ROWS_EVENTv1,
				replication.WRITE_ROWS_EVENTv2, replication.UPDATE_ROWS_EVENTv2, replication.DELETE_ROWS_EVENTv2:
				changes = append(changes, event...)
			case replication.XA_PREPARE_LOG_EVENT:
				branches[parseXID(event[headerSize+1:])] = changes // after the one-phase flag
			}
		}
	}
	return branches
}

func parseXID(b []byte) string {
	le := binary.LittleEndian
	format, gtridSize, bqualSize := le.Uint32(b), le.Uint32(b[4:]), le.Uint32(b[8:])
	return formatXID(string(b[12:][:gtridSize+bqualSize]), int(gtridSize), int(format))
}
