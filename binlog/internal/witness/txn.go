package witness

import (
	"hash/crc32"
	"strings"
)

// Kind classifies the content of a transaction.
type Kind uint8

// The kinds, in order of preference.
const (
	// Empty has neither rows nor a statement. Servers log such transactions independently under one
	// GTID: view changes, and the transactions that repair an errant GTID. An XA COMMIT or XA ROLLBACK
	// is Empty too, so that it does not replace the witness of its rows, but it has Txn.Seconds.
	Empty      Kind = iota
	Uncaptured      // has a statement, or rows of uncaptured tables
	Captured        // has rows of a captured table
)

// Anonymous replaces the GTID of a transaction that has none.
const Anonymous = "-"

// Txn identifies a transaction.
type Txn struct {
	GTID   string
	Kind   Kind
	Micros int64 // MySQL's original_commit_timestamp; 0 on MariaDB and before MySQL 8.0

	// Seconds and Checksum describe one rows event or statement. A statement has no checksum.
	Seconds uint32
	// Checksum is stored in raft. It has only 8 bits, because a CRC reveals a value of its own size.
	Checksum uint8
}

// checksumBytes limits the cost of a checksum.
const checksumBytes = 256

// SetEvent describes t by an event. rows is the body of a rows event, or nil for a statement. A
// transaction with a commit time needs no checksum.
func (t *Txn) SetEvent(kind Kind, seconds uint32, rows []byte) {
	t.Kind, t.Seconds, t.Checksum = max(t.Kind, kind), seconds, 0
	const skipped = 8 // the table id and the flags differ between servers
	if t.Micros == 0 && len(rows) > skipped {
		t.Checksum = uint8(crc32.ChecksumIEEE(rows[skipped:min(len(rows), checksumBytes)]))
	}
}

// Source returns the argument for a filter of GTID sources: a UUID, or a domain and server id.
func (t *Txn) Source() string {
	if uuid, _, ok := strings.Cut(t.GTID, ":"); ok {
		return uuid
	}
	return t.GTID[:max(0, strings.LastIndexByte(t.GTID, '-'))]
}

// sequence returns the prefix that t shares with the GTIDs of the same counter.
func (t *Txn) sequence() string {
	if i := strings.LastIndexByte(t.GTID, ':'); i >= 0 {
		return t.GTID[:i+1]
	}
	return t.GTID[:strings.IndexByte(t.GTID, '-')+1]
}

// belongsTo reports whether t has the given sequence. A tagged GTID has its own sequence, and a tag
// never starts with a digit.
func (t *Txn) belongsTo(sequence string) bool {
	rest, ok := strings.CutPrefix(t.GTID, sequence)
	return ok && (rest == "" || rest[0] <= '9')
}

// IsComparable reports whether t has rows, a statement, or the outcome of an XA branch.
func (t *Txn) IsComparable() bool { return t.Kind != Empty || t.Seconds != 0 }

// Tolerance selects the differences that two copies of a transaction may have.
type Tolerance uint8

// The tolerances.
const (
	Exact      Tolerance = iota // both copies are from one binlog file
	Replicated                  // a replica may have encoded the rows differently
	Retimed                     // a replica logs its own time, as with secure_timestamp=YES
)

// MatchesEvent reports whether the event that describes other proves that it is t. Any event may
// do so, because a replication filter may have removed the others.
func (t *Txn) MatchesEvent(other *Txn, tolerance Tolerance) bool {
	timed := t.Micros != 0 && other.Micros != 0
	sameTime, sameRows := t.Seconds == other.Seconds, t.Checksum == other.Checksum
	switch {
	case timed && (t.Micros == other.Micros || tolerance == Exact):
		return t.Micros == other.Micros
	case !t.IsComparable() || !other.IsComparable():
		return false
	case t.Seconds == 0 || other.Seconds == 0: // the archive has dropped the rows
		return !timed || tolerance == Retimed
	case (t.Kind == Empty) != (other.Kind == Empty): // only one resolves an XA branch
		return false
	case timed: // each node of Percona XtraDB Cluster logs its own commit time, but the origin's event times
		return sameTime
	case tolerance == Exact:
		return sameTime && sameRows
	default: // a reused GTID is never older, so t's server has logged its own time
		return sameTime || (sameRows && (other.Seconds < t.Seconds || tolerance == Retimed))
	}
}

// SharesEvidence reports whether a match of other rests on a commit time or an event. Otherwise the archive
// has dropped the rows of one copy, and only the GTIDs are equal.
func (t *Txn) SharesEvidence(other *Txn) bool {
	return (t.Micros != 0 && t.Micros == other.Micros) || (t.Seconds != 0 && other.Seconds != 0)
}

// Conflicts reports whether other, which is complete and has no matching event, is a different
// transaction. An empty transaction may replace any that has no captured rows.
func (t *Txn) Conflicts(other *Txn) bool {
	return (t.IsComparable() && other.IsComparable()) || t.Kind == Captured || other.Kind == Captured
}
