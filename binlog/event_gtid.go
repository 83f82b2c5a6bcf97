package binlog

import (
	"encoding/binary"
	"fmt"

	"cdcd/binlog/internal/fields"
	"cdcd/internal/position/gtid"
)

// gtidEvent is a decoded MySQL or MariaDB GTID event.
type gtidEvent struct {
	gtid         gtid.ID    // nil for an anonymous transaction
	mysql        gtid.MySQL // MySQL: storage that the gtid field points to
	commitMicros int64
	standalone   bool // MariaDB: a single statement without COMMIT follows
	preparesXA   bool // MariaDB: an XA branch that ends in XA PREPARE follows
	resolvesXA   bool // MariaDB: XA COMMIT or XA ROLLBACK follows
	// noOpAlter is true for the START ALTER and ROLLBACK ALTER steps of MariaDB's two-phase
	// ALTER. They log the statement but do not change the table.
	noOpAlter bool
	// readOnly means that a MariaDB transaction changed no transactional table.
	readOnly bool
	// anonymousMicros is the commit time of an anonymous transaction, which records do not use.
	anonymousMicros int64
}

// originalFollows is a flag bit in a GTID event's immediate_commit_timestamp. It is set if an
// original_commit_timestamp field follows. Source: MySQL control_events.h, Gtid_event.
const originalFollows = 1 << 55

// parse decodes a GTID event of any type.
func (e *gtidEvent) parse(h *header, body []byte) error {
	*e = gtidEvent{}
	if h.Type == typeGTIDTagged {
		return e.parseTagged(body)
	}
	if h.Type == typeMariaGTID {
		return e.parseMaria(body, h.ServerID)
	}
	return e.parseMySQL(body, h.Type == typeAnonymousGTID)
}

// parseMySQL decodes GTID_LOG_EVENT and ANONYMOUS_GTID_LOG_EVENT. Servers
// before 8.0.1 send no commit timestamps.
func (e *gtidEvent) parseMySQL(body []byte, anonymous bool) error {
	const uuid, number, clock, times = 1, 17, 25, 42 // byte offsets of the fields in body
	if len(body) < clock {
		return fmt.Errorf("GTID event: %w", fields.ErrTruncated)
	}
	if anonymous {
		if len(body) >= times+7 {
			e.anonymousMicros = commitMicros(&fields.Reader{Data: body[times:]})
		}
		return nil
	}
	e.mysql.SID.UUID, e.mysql.GNO = [16]byte(body[uuid:]), binary.LittleEndian.Uint64(body[number:])
	e.gtid = &e.mysql
	if len(body) < times+7 {
		return nil
	}
	f := fields.Reader{Data: body[times:]}
	e.commitMicros = commitMicros(&f)
	return f.Err
}

func commitMicros(f *fields.Reader) int64 {
	immediate := f.Uint(7)
	if immediate&originalFollows == 0 {
		return int64(immediate)
	}
	return int64(f.Uint(7))
}

// Field ids of GTID_TAGGED_LOG_EVENT. Later fields are ignored. Source: MySQL control_events.h,
// Gtid_event::define_fields.
const (
	taggedFlags = iota
	taggedUUID
	taggedGNO
	taggedTag
	taggedLastCommitted
	taggedSequence
	taggedImmediate
	taggedOriginal
)

// parseTagged decodes GTID_TAGGED_LOG_EVENT (MySQL 8.3), which uses the mysql::serialization
// format. The body starts with three integers: the format version, the size and the id of the
// last required field. Each field then follows as an id and a value.
func (e *gtidEvent) parseTagged(body []byte) error {
	f := fields.Reader{Data: body}
	f.Serial()
	f.Serial()
	f.Serial()
	g := &e.mysql
	for len(f.Data) > 0 && f.Err == nil {
		id := f.Serial()
		if id > taggedOriginal {
			break
		}
		switch id {
		case taggedUUID:
			for i := range g.SID.UUID {
				g.SID.UUID[i] = byte(f.Serial())
			}
		case taggedGNO:
			g.GNO = f.Serial() >> 1 // drop the low bit, which encodes the sign
		case taggedTag:
			g.SID.Tag = string(f.Bytes(int(min(f.Serial(), 1<<20))))
		case taggedImmediate, taggedOriginal:
			e.commitMicros = int64(f.Serial())
		default:
			f.Serial()
		}
	}
	if f.Err != nil || g.GNO == 0 {
		return fmt.Errorf("tagged GTID event: %w", fields.ErrTruncated)
	}
	e.gtid = g
	return nil
}

// Flags of MariaDB's GTID event. Source: MariaDB sql/log_event.h, Gtid_log_event.
const (
	mariaStandalone    = 1
	mariaCommitID      = 2
	mariaTransactional = 4 // with binlog_direct_non_transactional_updates, other tables may have changed too
	mariaPreparedXA    = 64
	mariaDecidedXA     = 128

	// mariaEngineCount is a bit of the second flags byte. If it is set, the next byte is the number
	// of changed transactional engines minus one, so mariaNoEngine means none.
	mariaEngineCount = 1
	mariaNoEngine    = 0xff

	// Bits of the GTID event's second flags byte. A two-phase ALTER (binlog_alter_two_phase) is
	// logged twice: as START ALTER, and later as COMMIT ALTER or ROLLBACK ALTER. Only COMMIT
	// ALTER changes the table.
	mariaStartAlter    = 2
	mariaCommitAlter   = 4
	mariaRollbackAlter = 8
)

// parseMaria decodes MariaDB's GTID_EVENT. The event has two flags bytes. The first indicates
// whether a group commit id and an XID are stored between them. The server pads short events
// with zeros, which read as an empty second flags byte. Source: MariaDB
// sql/log_event_server.cc, Gtid_log_event::write.
func (e *gtidEvent) parseMaria(body []byte, serverID uint32) error {
	f := fields.Reader{Data: body}
	g := gtid.MariaDB{Seq: f.U64(), Domain: f.U32(), Server: serverID}
	flags := f.U8()
	if flags&mariaCommitID != 0 {
		f.Skip(8)
	}
	if flags&(mariaPreparedXA|mariaDecidedXA) != 0 {
		f.Skip(4)
		f.Skip(int(f.U8()) + int(f.U8()))
	}
	if f.Err != nil {
		return fmt.Errorf("MariaDB GTID event: %w", f.Err)
	}
	e.gtid, e.standalone, e.preparesXA, e.resolvesXA = g, flags&mariaStandalone != 0, flags&mariaPreparedXA != 0, flags&mariaDecidedXA != 0
	if len(f.Data) > 0 {
		extra := f.U8()
		e.noOpAlter = extra&(mariaStartAlter|mariaRollbackAlter) != 0
		e.readOnly = flags&(mariaTransactional|mariaPreparedXA) == mariaTransactional && extra&mariaEngineCount != 0 && f.U8() == mariaNoEngine
	}
	return nil
}
