package eventlog

import (
	"encoding/binary"
	"hash/crc32"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
)

// FirstOffset is the offset of a file's first event.
const FirstOffset = 4

const overhead = replication.EventHeaderSize + replication.BinlogChecksumLength

// Event is a binlog event.
type Event struct {
	Name, Info string // as in SHOW BINLOG EVENTS
	Server     uint32
	End        int    // the offset of the next event
	Group      *Group // nil outside a transaction

	kind       replication.EventType
	timestamp  int64
	flags      uint16
	body       []byte
	noChecksum bool
}

func (e *Event) size() int {
	if e.noChecksum {
		return replication.EventHeaderSize + len(e.body)
	}
	return overhead + len(e.body)
}

// Start returns the event's offset.
func (e *Event) Start() int { return e.End - e.size() }

// StartsGroup reports whether e is the GTID event of its group.
func (e *Event) StartsGroup() bool {
	return e.kind == replication.GTID_EVENT || e.kind == replication.ANONYMOUS_GTID_EVENT || e.kind == replication.MARIADB_GTID_EVENT
}

// HasRows reports whether e is a row event.
func (e *Event) HasRows() bool {
	return strings.Contains(e.Name, "_rows") && e.kind != replication.MARIADB_ANNOTATE_ROWS_EVENT
}

// Encode returns the event's bytes, reusing the memory of buffer.
func (e *Event) Encode(buffer []byte) []byte {
	b := append(appendInt(buffer[:0], e.timestamp, 4), byte(e.kind))
	b = appendInt(appendInt(appendInt(b, e.Server, 4), e.size(), 4), e.End, 4)
	b = append(appendInt(b, e.flags, 2), e.body...)
	if e.noChecksum {
		return b
	}
	return appendInt(b, crc32.ChecksumIEEE(b), 4)
}

// appendInt appends a little-endian integer of size bytes.
func appendInt[T int | int64 | uint16 | uint32](b []byte, n T, size int) []byte {
	return binary.LittleEndian.AppendUint64(b, uint64(n))[:len(b)+size]
}

func appendPacked(b []byte, n int) []byte { return mysql.AppendLengthEncodedInteger(b, uint64(n)) }

func appendString(b []byte, s string) []byte { return append(appendPacked(b, len(s)), s...) }

func rotateEvent(file string, offset int) *Event {
	return &Event{Name: "Rotate", Info: file + ";pos=4", kind: replication.ROTATE_EVENT, body: append(appendInt(nil, offset, 8), file...)}
}

func checkpointEvent(file string) *Event {
	return &Event{Name: "Binlog_checkpoint", Info: file, kind: replication.MARIADB_BINLOG_CHECKPOINT_EVENT, body: append(appendInt(nil, len(file), 4), file...)}
}

func listEvent(l List) *Event {
	return &Event{Name: "Gtid_list", Info: "[" + l.String() + "]", kind: replication.MARIADB_GTID_LIST_EVENT, body: l.encode()}
}

// formatEvent returns a format description. created is nonzero in the first file after a start.
func formatEvent(d catalog.Dialect, created int64) *Event {
	var version [50]byte
	copy(version[:], d.Version())
	b := append(appendInt(nil, 4, 2), version[:]...)
	b = append(appendInt(b, created, 4), replication.EventHeaderSize)
	postHeaderLengths := catalog.Choose(d,
		[]byte{1: 13, 3: 8, 8: 4, 10: 4, 14: 99, 16: 4, 26, 8, 25: 2, 29: 10, 10, 10, 42, 42, 0, 18, 52, 0, 10, 40, 0, 0},
		[]byte{56, 13, 0, 8, 0, 18, 0, 4, 4, 4, 4, 18, 14: 228, 16: 4, 26, 8, 22: 8, 8, 8, 2, 29: 10, 10, 10, 38: 10, 10, 10, 160: 4, 19, 4, 0, 13, 8, 8, 8, 10, 10, 10})
	b = append(append(b, postHeaderLengths...), byte(replication.BINLOG_CHECKSUM_ALG_CRC32))
	return &Event{Name: "Format_desc", Info: "Server ver: " + d.Version() + ", Binlog ver: 4", kind: replication.FORMAT_DESCRIPTION_EVENT, body: b}
}
