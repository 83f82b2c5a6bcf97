package mysqlsim

import (
	"bytes"
	"cmp"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// dump is the state of a session that reads the binlog.
type dump struct {
	cursor      *eventlog.Cursor
	replicaID   uint32
	replicaUUID string
	nonBlocking bool
	heartbeat   time.Duration
	pause       time.Duration // the delay before the next event
	superseded  bool          // a newer dump has the same identity
}

func (s *Session) registerReplica(body []byte) {
	b := bytes.NewBuffer(body)
	text := func() string { return string(b.Next(int(b.Next(1)[0]))) }
	id, host, _, _ := readInt(b, 4), text(), text(), text() // the user and the password are not listed
	s.registration = catalog.NewRow(id, host, readInt(b, 2), s.server.config.ServerID, s.replicaUUID())
}

func (s *Session) replicaUUID() string {
	return cmp.Or(s.setting("@replica_uuid"), s.setting("@slave_uuid")).String()
}

func readInt(b *bytes.Buffer, size int) int { return int(mysql.FixedLengthInt(b.Next(size))) }

func (s *Session) parseDumpRequest(command byte, body []byte) (d *dump, r eventlog.Request) {
	b, mariaDB := bytes.NewBuffer(body), s.server.dialect.MariaDB
	var flags, id int
	switch {
	case command == mysql.COM_BINLOG_DUMP:
		r.Offset, flags, id, r.File = readInt(b, 4), readInt(b, 2), readInt(b, 4), b.String()
	case mariaDB:
		sqlerr.Raise(mysql.ER_UNKNOWN_COM_ERROR)
	default:
		flags, id = readInt(b, 2), readInt(b, 4)
		b.Next(readInt(b, 4) + 8) // the file and the offset
		r.ByGTID, r.Executed = true, eventlog.DecodeSet(b.Next(readInt(b, 4)))
	}
	if state := s.setting("@slave_connect_state"); mariaDB && !state.IsNull() {
		r.ByGTID, r.After, r.Strict = true, eventlog.ParsePosition(state.String()), s.setting("@slave_gtid_strict_mode").IsTrue()
	}
	checksum := cmp.Or(s.setting("@source_binlog_checksum"), s.setting("@master_binlog_checksum"))
	if checksum.IsNull() {
		sqlerr.Raisef(mysql.ER_MASTER_FATAL_ERROR_READING_BINLOG, "Replica can not handle replication events with the checksum that source is configured to log")
	}
	r.Checksum, r.Annotations = checksum.String() == "CRC32", uint16(flags)&replication.BINLOG_SEND_ANNOTATE_ROWS_EVENT != 0
	heartbeat := cmp.Or(s.setting("@source_heartbeat_period"), s.setting("@master_heartbeat_period"))
	return &dump{
		replicaID: uint32(id), replicaUUID: s.replicaUUID(), heartbeat: time.Duration(heartbeat.Int()),
		nonBlocking: id == 0 || uint16(flags)&replication.BINLOG_DUMP_NON_BLOCK != 0,
	}, r
}

// openDump starts a dump, and ends any other dump of the same replica.
func (s *Session) openDump(d *dump, r eventlog.Request) {
	for _, other := range s.server.sessions {
		if other.dump != nil && d.isSameReplica(s.server.dialect, other.dump) {
			other.dump.superseded = true
			s.server.appended.Broadcast()
		}
	}
	d.cursor = s.server.log.Open(r)
	s.dump = d
}

func (d *dump) isSameReplica(dialect catalog.Dialect, other *dump) bool {
	if !dialect.MariaDB && (d.replicaUUID != "" || other.replicaUUID != "") {
		return d.replicaUUID == other.replicaUUID
	}
	return d.replicaID != 0 && d.replicaID == other.replicaID
}

func (s *Session) closeDump() {
	if s.dump != nil {
		s.dump.cursor.Close()
		s.dump = nil
	}
}

// nextEvent returns the dump's next event. At the end of the binlog, it returns nil unless block is set.
func (s *Session) nextEvent(block bool) *eventlog.Event {
	const codeSameID = 4052
	d := s.dump
	if d.pause > 0 {
		if !block {
			return nil
		}
		s.wait(&s.server.appended, d.pause, func() bool { return d.superseded })
		d.pause = 0
	}
	for {
		if d.superseded {
			if s.server.dialect.MariaDB {
				sqlerr.Raisef(codeSameID, "A slave with the same server_id is already connected")
			}
			sqlerr.Raisef(mysql.ER_MASTER_FATAL_ERROR_READING_BINLOG, "A replica with the same server_uuid/server_id as this replica has connected to the source")
		}
		if e := d.cursor.Next(); e != nil || !block || d.nonBlocking {
			return e
		}
		if !s.wait(&s.server.appended, cmp.Or(d.heartbeat, noTimeout), func() bool { return d.superseded || d.cursor.HasMore() }) {
			return d.cursor.Heartbeat()
		}
	}
}

// sendBinlog serves a dump. Like a real server, it detects a disconnect only when it writes.
func (c *connection) sendBinlog(command byte, body []byte) {
	const flushSize = 16 << 10
	s := c.session
	err := c.run("binlog dump", func() { s.openDump(s.parseDumpRequest(command, body)) })
	var encoded []byte
	for err == nil && c.Flush() == nil {
		err = c.run("binlog dump", func() {
			for c.Buffered() < flushSize {
				e := s.nextEvent(c.Buffered() == 0)
				if e == nil {
					return
				}
				if e.HasRows() {
					s.dump.pause = s.server.rowsDelay
				}
				encoded = e.Encode(encoded)
				c.WriteEvent(encoded)
			}
		})
		if err == nil && c.Buffered() == 0 {
			c.WriteEOF(mysql.SERVER_STATUS_AUTOCOMMIT)
			return
		}
	}
}
