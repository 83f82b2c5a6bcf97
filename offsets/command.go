package offsets

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"cdcd/event"
)

// Offset is a connector's stored progress.
type Offset = event.State

// Counters used in commands.
type (
	// Generation is a per-connector counter that increases each time the connector is assigned
	// to a node or unassigned.
	Generation uint64
	// SessionID identifies one period in which a node owns a connector. IDs increase, so they
	// fence earlier owners. 0 means no session.
	SessionID uint64
	// TableVersion is the schema version of a connector's table.
	TableVersion uint64
)

// Hash is the SHA-256 of a table definition's content.
type Hash [sha256.Size]byte

// HashOf returns the hash of a definition.
func HashOf(content []byte) Hash { return sha256.Sum256(content) }

// String returns the hash in hexadecimal.
func (h Hash) String() string { return hex.EncodeToString(h[:]) }

// MarshalText encodes the hash in hexadecimal.
func (h Hash) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText is the inverse of MarshalText.
func (h *Hash) UnmarshalText(text []byte) error {
	if len(text) != hex.EncodedLen(len(h)) {
		return fmt.Errorf("%w: a hash must have %d hexadecimal digits", ErrCorrupt, hex.EncodedLen(len(h)))
	}
	_, err := hex.Decode(h[:], text)
	return err
}

// MaxEntry is the maximum size in bytes of the configuration or table definitions in one
// command. A larger raft entry would delay raft heartbeats.
const MaxEntry = 512 << 10

// tableSize is the maximum encoded size of a Table in bytes, excluding its definition.
const tableSize = 160

// maxName is the maximum length in bytes of a connector, node, topic or file name.
const maxName = 1024

// Command is a raft log entry that changes the replicated [State]. Its only implementations are
// PutConnector, DeleteConnector, SetTarget, Place, SetLive, Drain, RemoveNode, Session, Mirror,
// Reset, PutTables, Truncate, SetLevel, Configure, Restart, NoteTopics, UpdateMarks and PruneTables.
type Command interface {
	frameKind() kind
	// validate returns an error if the command must not be written to the log.
	validate() error
}

// PutConnector creates a connector or replaces its configuration.
type PutConnector struct {
	Connector string `json:"connector"`
	Config    []byte `json:"config"`
	// File is the file that Config was loaded from, or nil if not recorded. It may be set only
	// if the cluster's storage format is at least [Level2].
	File *File `json:"file,omitempty"`
}

// DeleteConnector deletes a connector's configuration. As in Kafka Connect, the offset is kept.
// So is the history of table definitions, which is needed to resume from that offset.
type DeleteConnector struct {
	Connector string `json:"connector"`
}

// Target is the desired state of a connector.
type Target string

// Desired states. The leader does not place a paused or stopped connector on any node.
const (
	Running Target = "" // the default
	Paused  Target = "paused"
	Stopped Target = "stopped"
)

// String returns the target's name.
func (t Target) String() string {
	if t == Running {
		return "running"
	}
	return string(t)
}

// SetTarget sets the desired state of a connector.
type SetTarget struct {
	Connector string `json:"connector"`
	Target    Target `json:"target"`
}

// Place assigns connectors to nodes. The leader issues it. Each move succeeds or fails
// independently; see [PartialError].
type Place struct {
	Moves []Move `json:"moves"` // at most one per connector
}

// Move assigns one connector to a node, as part of a [Place] command. For a connector without a
// configuration, Node must be empty.
type Move struct {
	Connector string `json:"connector"`
	// Generation is the sequence number of this assignment. It must be [State.Generation] plus
	// one, so that only one of two concurrent moves succeeds.
	Generation Generation `json:"generation"`
	Node       string     `json:"node"` // "" leaves the connector unassigned
	// HandOver allows the previous node to keep running the connector until the new node has
	// taken over by opening a [Session].
	HandOver bool `json:"handOver,omitempty"`
}

// SetLive records whether nodes are reachable. The leader issues it.
type SetLive struct {
	Nodes map[string]bool `json:"nodes"`
}

// Drain marks a node as drained, so that it runs no connectors, or clears that mark.
type Drain struct {
	Node    string `json:"node"`
	Drained bool   `json:"drained"`
}

// RemoveNode is the command that deletes a node from the replicated [State].
type RemoveNode struct {
	Node string `json:"node"`
}

// Producer identifies the transactional Kafka producer of the node that runs a connector. The
// ID and epoch are for diagnostics only. Any value other than [NoProducer] means that Kafka
// transactions are in use.
type Producer struct {
	ID    int64 `json:"id"`
	Epoch int16 `json:"epoch"`
}

// NoProducer is the Producer value of a connector that runs without Kafka transactions.
var NoProducer = Producer{ID: -1, Epoch: -1}

// IsZero reports whether p is [NoProducer].
func (p Producer) IsZero() bool { return p == NoProducer }

// Session is the command with which a node takes ownership of a connector. Afterwards, only
// commands with this session ID may write the connector's offset and table definitions.
//
// Node and Generation must match the connector's current assignment. If the connector is
// unassigned, any node may open a session, for example for "cdcd offsets reset". See
// [State.Owns].
type Session struct {
	Connector  string     `json:"connector"`
	ID         SessionID  `json:"id"`
	Generation Generation `json:"generation"`
	Node       string     `json:"node"`
	Producer   Producer   `json:"producer"`
}

// Mirror is the command that copies the committed offsets of several connectors to raft. Each
// entry succeeds or fails independently; see [PartialError].
type Mirror struct {
	Entries []Entry `json:"entries"` // at most one per connector
}

// Entry is one connector's offset in a [Mirror].
type Entry struct {
	Connector string    `json:"connector"`
	Session   SessionID `json:"session"`
	Offset    Offset    `json:"offset"`
	// Ends has the changed end offsets of the connector's topics. It requires [Level4].
	Ends map[string]string `json:"ends,omitempty"`
}

// Reset replaces the stored offset, even with an older one. The zero Offset clears the
// connector's progress.
type Reset struct {
	Connector string    `json:"connector"`
	Session   SessionID `json:"session"`
	Offset    Offset    `json:"offset"`
}

// PutTables adds versions to a connector's history of table definitions. Either all are added
// or none.
type PutTables struct {
	Connector string    `json:"connector"`
	Session   SessionID `json:"session"`
	Tables    []Table   `json:"tables"`
}

// Table is one version of a MySQL table's definition. Two tables have the same version number
// if one DDL statement changed both.
type Table struct {
	Version TableVersion `json:"version"`
	// Hash identifies the definition. Definitions with the same hash are stored once.
	Hash Hash `json:"hash"`
	// Definition is the serialized table definition, which this package does not interpret. The
	// bytes must not be modified. A command may omit them if a definition with this Hash is
	// already stored; see [ErrUnknownDefinition].
	Definition []byte `json:"definition,omitempty"`
}

// Size returns the number of bytes that the table counts towards [MaxEntry].
func (t Table) Size() int { return tableSize + len(t.Definition) }

// Truncate deletes the versions of a connector's table definitions that are newer than Version.
type Truncate struct {
	Connector string       `json:"connector"`
	Session   SessionID    `json:"session"`
	Version   TableVersion `json:"version"`
}

func (c PutConnector) validate() error {
	if n := len(c.Config); n == 0 || n > MaxEntry {
		return fmt.Errorf("%w: the configuration of connector %s has %d bytes, must have 1 to %d bytes", ErrInvalid, c.Connector, n, MaxEntry)
	}
	if c.File != nil {
		if err := checkName("file", c.File.Name); err != nil {
			return err
		}
	}
	return checkName("connector", c.Connector)
}

func (c DeleteConnector) validate() error { return checkName("connector", c.Connector) }

func (c SetTarget) validate() error {
	switch c.Target {
	case Running, Paused, Stopped:
		return checkName("connector", c.Connector)
	}
	return fmt.Errorf("%w: unknown target state %.40q for connector %s", ErrInvalid, c.Target, c.Connector)
}

func (c Place) validate() error {
	seen := map[string]bool{}
	for _, m := range c.Moves {
		if err := checkUniqueName(seen, m.Connector); err != nil {
			return err
		}
		if m.Generation == 0 {
			return fmt.Errorf("%w: the move of connector %s has no assignment number; report this as a bug in cdcd", ErrInvalid, m.Connector)
		}
		if m.Node == "" {
			continue
		}
		if err := checkName("node", m.Node); err != nil {
			return err
		}
	}
	return nil
}

func (c SetLive) validate() error {
	for _, name := range slices.Sorted(maps.Keys(c.Nodes)) {
		if err := checkName("node", name); err != nil {
			return err
		}
	}
	return nil
}

func (c Drain) validate() error { return checkName("node", c.Node) }

func (c RemoveNode) validate() error { return checkName("node", c.Node) }

func (c Session) validate() error {
	if c.ID == 0 {
		return fmt.Errorf("%w: the start of connector %s has no run number; report this as a bug in cdcd", ErrInvalid, c.Connector)
	}
	if err := checkName("connector", c.Connector); err != nil {
		return err
	}
	return checkName("node", c.Node)
}

func (c Mirror) validate() error {
	seen := map[string]bool{}
	for _, e := range c.Entries {
		if err := checkUniqueName(seen, e.Connector); err != nil {
			return err
		}
	}
	return nil
}

func (c Reset) validate() error { return checkName("connector", c.Connector) }

func (c PutTables) validate() error {
	size := 0
	for _, t := range c.Tables {
		if t.Hash == (Hash{}) {
			return fmt.Errorf("%w: table version %d of connector %s has no hash; report this as a bug in cdcd", ErrInvalid, t.Version, c.Connector)
		}
		size += t.Size()
	}
	if size > MaxEntry {
		return fmt.Errorf("%w: %d bytes of table definitions for connector %s exceed the limit of %d bytes", ErrInvalid, size, c.Connector, MaxEntry)
	}
	return checkName("connector", c.Connector)
}

func (c Truncate) validate() error { return checkName("connector", c.Connector) }

// checkUniqueName validates a connector name and rejects duplicates. A command with two entries
// for one connector would not be idempotent.
func checkUniqueName(seen map[string]bool, name string) error {
	if seen[name] {
		return fmt.Errorf("%w: connector %s is listed twice; report this as a bug in cdcd", ErrInvalid, name)
	}
	seen[name] = true
	return checkName("connector", name)
}

func checkName(noun, name string) error {
	if name == "" || len(name) > maxName || !utf8.ValidString(name) {
		return fmt.Errorf("%w: a %s name must be 1 to %d bytes of UTF-8, got %.40q", ErrInvalid, noun, maxName, name)
	}
	return nil
}
