package event

import (
	"cmp"
	"strconv"

	"cdcd/schema"
)

// Item is one element of a source's stream. Its only implementations are Begin, *Rows, DDL,
// Commit, Rollback, Heartbeat, Notification and, from a [Poller], *Transaction.
type Item interface{ isItem() }

// Txn is the metadata shared by all events of one source transaction. It is immutable once its
// Begin was emitted.
type Txn struct {
	GTID string // "" when the server has GTIDs off
	// CommitMicros is the original commit time in microseconds since the
	// epoch, 0 when the server does not log one (MariaDB, MySQL before 8.0.1,
	// GTIDs off); then events carry their own header time, in whole seconds.
	CommitMicros int64
	Thread       uint32 // connection id; valid when HasThread
	HasThread    bool
	File         string // File and Pos are the start of the transaction in the binlog
	Pos          uint64
}

// ID returns an identifier that stays the same if the transaction is read again: the GTID, or
// "file:pos" without one. It appears in published records.
func (t *Txn) ID() string {
	if t.GTID != "" {
		return t.GTID
	}
	return t.File + ":" + strconv.FormatUint(t.Pos, 10)
}

// Begin opens a source transaction. An XA branch is delivered when its XA COMMIT is read, but
// its Txn describes the earlier transaction that ended in XA PREPARE.
type Begin struct {
	Txn    *Txn
	Pos    uint64 // binlog offset of the BEGIN event; may be after Txn.Pos
	Micros int64  // transaction time, in microseconds since the epoch
	Branch bool   // true for an XA branch; Pos and Micros are then unset
	// Decided is the [Txn.ID] of the XA COMMIT or XA ROLLBACK statement that ended an XA
	// branch. It is "" for other transactions.
	Decided string
}

// Group returns the [Txn.ID] under which the rows were committed: that of the XA COMMIT for an
// XA branch, and otherwise that of the transaction itself.
func (b Begin) Group() string { return cmp.Or(b.Decided, b.Txn.ID()) }

// DDL is a statement that changed table definitions, or that changed none but is published as a
// schema change record. It occurs outside transactions, except for CREATE TABLE ... SELECT.
type DDL struct {
	Meta     Meta
	Database string // default database of the session
	Text     string // the SQL; must not be logged, as it may contain literals
	Changes  []schema.Change
	Parts    []schema.Part // one entry per schema change record; nil unless enabled
}

// Commit ends a source transaction; Position is just after it. A Commit also occurs without a
// Begin: for a transaction that changed no captured rows, and between snapshot rows. During a
// snapshot, Position is the point at which binlog streaming will start.
type Commit struct {
	Position Position
	Micros   int64     // commit time, in microseconds since the epoch
	Snapshot *Progress // snapshot progress to store; nil once no longer needed
	Signals  *Signals  // updated pending signal requests; nil if unchanged
}

// Transaction combines the Begin, Rows and Commit of a small source transaction in one item.
// The source reuses the struct on its next read, but the Txn and Rows values that it points to
// stay valid.
type Transaction struct {
	Begin  Begin
	Rows   []*Rows
	Commit Commit
}

// Items returns the transaction as separate items.
func (t *Transaction) Items() []Item {
	items := append(make([]Item, 0, len(t.Rows)+2), t.Begin)
	for _, r := range t.Rows {
		items = append(items, r)
	}
	return append(items, t.Commit)
}

// Rollback retracts the rows of the open transaction, although changes to non-transactional
// tables may persist. It occurs only after at least one row of a transactional table was
// emitted.
type Rollback struct {
	// Group is the ID of the transaction, which must be read again without the rolled-back
	// rows. It is "" if the server crashed while logging the transaction; the server has then
	// discarded it and may reuse its GTID.
	Group    string
	Position Position
}

// Heartbeat reports that the server is alive. Position is the reader's position between
// transactions, and may be committed. File and Offset are the server's own position, which is
// not safe to resume from. A heartbeat does not prove that the server is idle: it also sends
// one after it skips transactions by GTID (MySQL sql/rpl_binlog_sender.cc,
// Binlog_sender::send_events).
type Heartbeat struct {
	Position Position
	File     string
	Offset   uint64
}

func (Begin) isItem()        {}
func (*Rows) isItem()        {}
func (DDL) isItem()          {}
func (Commit) isItem()       {}
func (*Transaction) isItem() {}
func (Rollback) isItem()     {}
func (Heartbeat) isItem()    {}

// TableVersion is an alias that lets sinks use schema versions without importing package
// schema.
type TableVersion = schema.Version

// State is the progress from which a connector resumes. It is committed together with the
// records produced up to that point.
type State struct {
	N        uint64       `json:"n"`      // sequence number of the commit, from 1
	Position Position     `json:"pos"`    // the position to resume from
	Schema   TableVersion `json:"schema"` // newest version of the table definitions in use
	// Split records how much of the transaction after Position is already committed, if that
	// transaction was too large for one commit. It is nil otherwise.
	Split *Split `json:"split,omitempty"`
	// Snapshot is the snapshot progress. It is nil once it is no longer needed to resume the
	// snapshot or to skip binlog changes that the snapshot rows already reflect.
	Snapshot *Progress `json:"snapshot,omitempty"`
	// Signals holds the pending signal requests. It is nil if no signal was ever received.
	Signals *Signals `json:"signals,omitempty"`
	// Revision is the counter from which the optional revision header of each record is
	// assigned. It is 0 if revisions are not counted, as in release 0.1.
	Revision int64 `json:"revision,omitempty"`
	// Keys records whether the connector writes record keys as release 0.2 did or as Debezium
	// does. It is empty if release 0.1 or 0.2 wrote the state, and until the upgrade from them
	// is finalized. Code that stores a State must preserve it.
	Keys KeyVersion `json:"keys,omitempty"`
	// Boundary numbers the positions that this process has read, in order, and holds the number
	// of Position. It exists only in memory.
	Boundary uint64 `json:"-"`
}

// KeyVersion selects whether a connector's record keys, partitioning and wire format follow
// cdcd 0.2 or Debezium. The two differ only in some configurations.
type KeyVersion string

// The key versions, which are also values of cdcd.key.compatibility.
const (
	LegacyKeys   KeyVersion = "0.2"
	DebeziumKeys KeyVersion = "debezium"
)

// Split is a position inside a source transaction that is too large for one sink commit and is
// therefore committed in parts. It is immutable.
type Split struct {
	Group  string `json:"group"`  // Txn.ID of the transaction
	Part   int    `json:"part"`   // number of the last committed part, starting at 1
	Events int    `json:"events"` // number of rows events committed so far
	Rows   int64  `json:"rows"`   // number of rows committed so far
	// Counts holds the number of committed change events per table, in order of first
	// appearance. It is nil if events are not counted.
	Counts []TableCount `json:"counts,omitempty"`
}

// TableCount is the number of change events for one table in a transaction. A row counts as one
// event, or two if its key changed.
type TableCount struct {
	Table  schema.ID `json:"table"`
	Events int64     `json:"events"`
}
