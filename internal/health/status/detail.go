package status

import (
	"time"

	"cdcd/internal/problem"
)

// Detail is the status of one connector.
type Detail struct {
	Summary
	Activity

	Time     time.Time // when the data was read
	Stale    string    // why the data may be outdated or incomplete, or ""
	Position string
	File     string   // the name of the connector's file, if known
	Links    []Link   // in the order of the data flow, without those that are not configured
	History  []Sample // the last hour, oldest first

	Setup   Setup
	Topics  []string      // the topics that the connector has written to, sorted
	Archive *ArchiveRange // nil if there is no archive, or its range is unknown

	Marks       *MarkSummary       // nil if there are none
	Unverified  *UnverifiedSummary // likewise
	DeadLetters int64

	Verifications *Verifications // nil until the cluster is finalized
}

// Verifications is a bounded form of a [VerificationList].
type Verifications struct {
	Summary VerificationSummary
	Outputs []Verification // the most urgent first
	Omitted int            // outputs that are not listed
	Error   string         // why Outputs is outdated or empty, or ""
}

// Link is a system that a connector depends on.
type Link struct {
	Name   string // Replica, Binlog, Registry, Target or Archive
	Health Health
	Text   string // the state or the error
	Code   problem.Code
}

// Sample is a point of the charts. An unknown figure is NaN.
type Sample struct {
	Time                      time.Time
	RowsPerSecond, LagSeconds float64
}

// The history of a connector has one sample per interval, unless the node missed it.
const (
	SampleInterval = 10 * time.Second
	HistoryLength  = time.Hour
)

// Activity describes a connector's work on one node. Nodes exchange it as JSON. Every list is
// bounded.
type Activity struct {
	Since         time.Time      `json:"since,omitzero"` // when counting started
	Tables        []TableCounts  `json:"tables,omitempty"`
	Snapshots     []Snapshot     `json:"snapshots,omitempty"`
	SchemaChanges []SchemaChange `json:"schemaChanges,omitempty"` // newest first
	Contracts     []Contract     `json:"contracts,omitempty"`
	Errors        []RecentError  `json:"errors,omitempty"` // newest first
}

// TableCounts counts the changes of a table by operation.
type TableCounts struct {
	Table     string `json:"table"` // "" for the sum of the tables beyond the limit
	Creates   uint64 `json:"creates"`
	Updates   uint64 `json:"updates"`
	Deletes   uint64 `json:"deletes"`
	Reads     uint64 `json:"reads"` // snapshot rows
	Truncates uint64 `json:"truncates"`
}

// Snapshot is the progress of a running snapshot, or of the last one.
type Snapshot struct {
	Progress

	Kind        string          `json:"kind,omitempty"` // "" if Incremental is set, or the node runs an earlier release
	Incremental bool            `json:"incremental,omitempty"`
	Tables      []TableProgress `json:"tables"`            // tables in progress come first
	Omitted     int             `json:"omitted,omitempty"` // tables that are not listed
}

// The values of [Snapshot.Kind].
const (
	InitialSnapshot  = "initial"
	BlockingSnapshot = "blocking"
)

// TableProgress is the snapshot progress of one table.
type TableProgress struct {
	Progress

	Table string `json:"table"`
}

// Progress is the snapshot progress of one table or of all tables.
type Progress struct {
	State       string  `json:"state"` // waiting, running, paused, interrupted or complete
	Rows        int64   `json:"rows"`
	Expected    int64   `json:"expected,omitempty"`    // the server's estimate; 0 if unknown
	Percent     int     `json:"percent"`               // -1 if unknown
	SecondsLeft float64 `json:"secondsLeft,omitempty"` // 0 if unknown
}

// SchemaChange describes DDL on a captured table. It omits the statement, which can contain
// literals.
type SchemaChange struct {
	Time     time.Time `json:"time"`
	Table    string    `json:"table"`
	Change   string    `json:"change"` // such as "added column note"
	Position string    `json:"position"`
}

// Contract is a published topic.
type Contract struct {
	Topic  string `json:"topic"`
	Table  string `json:"table"`
	Health Health `json:"health"`
	Text   string `json:"text"` // the state, such as "backfilling"
}

// RecentError is an error that stopped, restarted or stalled a connector.
type RecentError struct {
	Time    time.Time    `json:"time"` // the last occurrence
	Count   int          `json:"count"`
	Node    string       `json:"node"`
	Message string       `json:"message"`
	Code    problem.Code `json:"code,omitempty"`
}
