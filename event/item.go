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
// Begin was yielded.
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

// ID returns an identifier that is stable across replays: the GTID, or "file:pos" without one.
// It is visible to consumers.
func (t *Txn) ID() string {
	if t.GTID != "" {
		return t.GTID
	}
	return t.File + ":" + strconv.FormatUint(t.Pos, 10)
}

// Begin opens a source transaction. An XA branch is yielded at the position of its XA COMMIT,
// with the Txn of the group that prepared it.
type Begin struct {
	Txn    *Txn
	Pos    uint64 // offset of the BEGIN event, which may follow an anonymous GTID event
	Micros int64  // transaction time, in microseconds since the epoch
	Branch bool   // true for an XA branch; Pos and Micros are then unset
	// Decided is the [Txn.ID] of the group that committed an XA branch.
	Decided string
}

// Group returns the ID of the binlog event group that committed the rows.
func (b Begin) Group() string { return cmp.Or(b.Decided, b.Txn.ID()) }

// DDL is a statement that was applied to the schema tracker, or that is published although it
// changed no table. It occurs outside transactions, except for CREATE TABLE ... SELECT.
type DDL struct {
	Meta     Meta
	Database string // default database of the session
	Text     string // may hold literals: never logged
	Changes  []schema.Change
	Parts    []schema.Part // the parts to publish; set only if the source was configured to provide them
}

// Commit ends a source transaction; Position is just after it. A Commit also occurs without a
// Begin: for a transaction that changed no captured rows, and between snapshot rows, where
// Position is the start of the stream.
type Commit struct {
	Position Position
	Micros   int64     // commit time, in microseconds since the epoch
	Snapshot *Progress // nil if snapshot progress is no longer needed
	Signals  *Signals  // nil if unchanged
}

// Transaction combines the items of a small source transaction. It is valid until the next read
// from its source; the Txn and Rows values that it points to stay valid.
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
// yielded.
type Rollback struct {
	// Group is the ID of the transaction, which must be read again without the rolled-back
	// rows. It is "" if the server crashed while logging the transaction; the server has then
	// discarded it and may reuse its GTID.
	Group    string
	Position Position
}

// Heartbeat reports that the server is alive. Position is the reader's position between
// transactions, and may be committed. File and Offset are the server's own position, which is
// not safe to resume from. A busy server also sends a heartbeat after it skips transactions by
// GTID (MySQL sql/rpl_binlog_sender.cc, Binlog_sender::send_events).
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

// State is the connector state that is committed together with the preceding records.
type State struct {
	N        uint64       `json:"n"`      // sequence number of the commit, from 1
	Position Position     `json:"pos"`    // the position to resume from
	Schema   TableVersion `json:"schema"` // newest table version used
	// Split is the committed part of the transaction after Position. It is usually nil, meaning
	// none.
	Split *Split `json:"split,omitempty"`
	// Snapshot is the snapshot progress, or nil once the stream no longer needs it.
	Snapshot *Progress `json:"snapshot,omitempty"`
	// Signals holds the pending signal requests. It is nil if no signal was ever received.
	Signals *Signals `json:"signals,omitempty"`
	// Revision is the counter for revision headers. It is 0 if revisions are not counted, as in
	// release 0.1.
	Revision int64 `json:"revision,omitempty"`
	// Keys records which keys the connector writes. It is empty in the states of releases 0.1
	// and 0.2, and until the cluster is finalized. A store must keep it.
	Keys KeyVersion `json:"keys,omitempty"`
	// Boundary is the sequence number of Position among those that this process has read. It is
	// not stored.
	Boundary uint64 `json:"-"`
}

// KeyVersion selects the key bytes, partitions and framing of a connector, in the
// configurations in which release 0.2 differs from Debezium.
type KeyVersion string

// The key versions, which are also values of cdcd.key.compatibility.
const (
	LegacyKeys   KeyVersion = "0.2"
	DebeziumKeys KeyVersion = "debezium"
)

// Split is a position inside a source transaction that was too large for one commit. It is
// immutable.
type Split struct {
	Group  string `json:"group"`  // Txn.ID of the transaction
	Part   int    `json:"part"`   // number of the last committed part, starting at 1
	Events int    `json:"events"` // number of committed Rows items
	Rows   int64  `json:"rows"`   // number of rows in those items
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
