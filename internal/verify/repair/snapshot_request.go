package repair

import "cdcd/schema"

// ReceiptPrefix starts the ID of an execute-snapshot signal that gets an [event.Receipt]. A connector
// accepts such a signal for all its tables or for none, and ignores a repetition while it has the receipt.
const ReceiptPrefix = "cdcd.request."

// SnapshotState is the state of a [SnapshotRequest].
type SnapshotState string

// The states of a [SnapshotRequest].
const (
	SnapshotUnknown    SnapshotState = "unknown" // the connector has no receipt, or has not loaded its state
	SnapshotRunning    SnapshotState = "running"
	SnapshotComplete   SnapshotState = "complete"
	SnapshotIncomplete SnapshotState = "incomplete"
)

// SnapshotRequest is the committed progress of a signal with a receipt.
type SnapshotRequest struct {
	State     SnapshotState `json:"state"`
	Paused    bool          `json:"paused,omitempty"`
	Rows      int64         `json:"rows"`
	Remaining []schema.ID   `json:"remaining,omitempty"`
	Failure   string        `json:"failure,omitempty"`

	Table         schema.ID `json:"table,omitzero"` // the first unfinished table
	TableRows     int64     `json:"tableRows,omitempty"`
	TableExpected int64     `json:"tableExpected,omitempty"` // the server's estimate, or 0
	// SnapshotLetters counts the dead letters of all snapshots that the connector has ever taken.
	SnapshotLetters int64 `json:"snapshotLetters,omitempty"`
	// WithheldRows counts the snapshot rows that the connector has withheld since it started on its node.
	WithheldRows int64 `json:"withheldRows,omitempty"`
	// Delay is the error that the connector is retrying.
	Delay string `json:"delay,omitempty"`
	// LockWait describes the database lock that a healthy connector waits for.
	LockWait string `json:"lockWait,omitempty"`
}
