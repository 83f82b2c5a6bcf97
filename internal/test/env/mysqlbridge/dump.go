package mysqlbridge

import (
	"encoding/binary"
	"hash/crc32"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
)

// realHeartbeat is the heartbeat period that the process uses. Its heartbeats reveal that a dump is
// idle if the positions of the events do not, for example after a reset of the binlog.
const realHeartbeat = 100 * time.Millisecond

// The offsets of the fields in an event's header, which starts with the timestamp.
const (
	typeField     = 4
	serverIDField = 5
	sizeField     = 9
	endField      = 13
	flagsField    = 17
	headerSize    = 19
)

// dump tracks the progress of a binlog dump.
type dump struct {
	at          position
	described   bool // the current file's format description was sent
	checksums   bool // false for the first rotate event
	nonBlocking bool // the process ends the dump at the end of the binlog
	lastSent    time.Time
}

func (c *conn) startDump(command packet) {
	fields := command[1:]
	if command[0] == mysql.COM_BINLOG_DUMP {
		fields = fields[4:] // after the offset
	}
	flags, serverID := binary.LittleEndian.Uint16(fields), binary.LittleEndian.Uint32(fields[2:])
	c.dump = &dump{nonBlocking: serverID == 0 || flags&replication.BINLOG_DUMP_NON_BLOCK != 0}
	c.send(command, 0)
	c.relayEvents() // first, because the new dump ends an older one of the same replica
}

// relayEvents relays the dump, if there is one, until it ends or is idle.
func (c *conn) relayEvents() {
	for idleBeats := 0; c.dump != nil && c.server.err == nil; {
		buffered := c.canReceive(0)
		// The first heartbeat may have been sent before the last write.
		if !buffered && (c.dump.reaches(c.server.end) || idleBeats > 1) {
			return
		}
		switch p, ok := c.receive(); {
		case !ok:
		case !p.isOK():
			c.reply(p)
			c.endSession()
		case c.dump.advance(p[1:]):
			c.sendEvent(p)
		case !buffered:
			idleBeats++
		}
	}
}

func (d *dump) reaches(end position) bool { return !d.nonBlocking && d.described && d.at.reaches(end) }

// advance consumes an event. It returns false for an idle heartbeat, which depends on real time.
// Other heartbeats report skipped transactions.
func (d *dump) advance(event []byte) bool {
	end := int(binary.LittleEndian.Uint32(event[endField:]))
	switch replication.EventType(event[typeField]) {
	case replication.ROTATE_EVENT:
		body := event[headerSize:]
		if d.checksums {
			body = body[:len(body)-crc32.Size]
		}
		d.at, d.described = position{string(body[8:]), int(binary.LittleEndian.Uint64(body))}, false
		return true
	case replication.FORMAT_DESCRIPTION_EVENT:
		d.described, d.checksums = true, true
	case replication.HEARTBEAT_EVENT:
		if end <= d.at.offset {
			return false
		}
	}
	d.at.offset = max(d.at.offset, end)
	return true
}

func (c *conn) sendEvent(p packet) {
	c.dump.lastSent = time.Now()
	c.reply(p)
}

func (c *conn) sendHeartbeat() {
	le, at := binary.LittleEndian, c.dump.at
	event := make([]byte, headerSize+len(at.file)+crc32.Size)
	event[typeField] = byte(replication.HEARTBEAT_EVENT)
	le.PutUint32(event[serverIDField:], c.server.options.ServerID)
	le.PutUint32(event[sizeField:], uint32(len(event)))
	le.PutUint32(event[endField:], uint32(at.offset))
	copy(event[headerSize:], at.file)
	updateChecksum(event)
	c.sendEvent(append(packet{mysql.OK_HEADER}, event...))
}

// updateChecksum sets an event's checksum, which does not cover the flag for an open file.
func updateChecksum(event []byte) {
	flags, end := event[flagsField], len(event)-crc32.Size
	event[flagsField] &^= byte(replication.LOG_EVENT_BINLOG_IN_USE_F)
	binary.LittleEndian.PutUint32(event[end:], crc32.ChecksumIEEE(event[:end]))
	event[flagsField] = flags
}
