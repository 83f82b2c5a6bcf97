package daemon

import (
	"math"

	"cdcd/event"
	"cdcd/internal/health/overview"
	"cdcd/snapshot"
)

// Progress is the snapshot progress of one table or of all tables. It appears in /status, and
// cdcd status and cdcd tail display it.
type Progress struct {
	Complete bool  `json:"complete"`
	Percent  int   `json:"percent"`
	Rows     int64 `json:"rows"`
	// Expected is the server's estimate of the row count, or 0 if unknown.
	Expected      int64   `json:"expected,omitempty"`
	Bytes         int64   `json:"bytes"`
	Seconds       float64 `json:"seconds"` // elapsed time
	RowsPerSecond float64 `json:"rowsPerSecond"`
	SecondsLeft   float64 `json:"secondsLeft,omitempty"`
}

// SnapshotProgress is the progress of an initial or blocking snapshot.
type SnapshotProgress struct {
	Progress
	Running    bool            `json:"running"`
	Tables     int             `json:"tables"`
	TablesLeft int             `json:"tablesLeft"`
	OfTables   []TableProgress `json:"ofTables"` // in snapshot order
}

// TableProgress is the snapshot progress of one table.
type TableProgress struct {
	Table string `json:"table"`
	Progress
}

// SnapshotProgressOf converts a snapshot's status. It returns nil if s is nil.
func SnapshotProgressOf(s *snapshot.Status) *SnapshotProgress {
	if s == nil {
		return nil
	}
	out := &SnapshotProgress{Progress: progressFromCount(s.Count), Running: s.Ended.IsZero(), Tables: s.Tables, TablesLeft: s.Remaining, OfTables: []TableProgress{}}
	for _, t := range s.Of {
		out.OfTables = append(out.OfTables, TableProgress{t.ID.String(), progressFromCount(t.Count)})
	}
	return out
}

func progressFromCount(c snapshot.Count) Progress {
	return Progress{
		Complete: c.Complete, Percent: int(100 * c.Share()), Rows: c.Rows, Expected: c.Expected, Bytes: c.Bytes,
		Seconds: math.Round(10*c.Took().Seconds()) / 10, RowsPerSecond: math.Round(c.Speed()), SecondsLeft: c.Left().Seconds(),
	}
}

// IncrementalProgress is the progress of an incremental snapshot.
type IncrementalProgress struct {
	Paused bool               `json:"paused"`
	Tables []IncrementalTable `json:"tables"` // tables in progress come first
}

// IncrementalTable is the incremental snapshot progress of one table.
type IncrementalTable struct {
	Table    string `json:"table"`
	Signal   string `json:"signal"`
	Rows     int64  `json:"rows"`
	Expected int64  `json:"expected,omitempty"` // estimated rows; 0 if the snapshot has a filter
	Waiting  bool   `json:"waiting,omitempty"`  // the table's backfill is not queued yet, or has failed
	Contract string `json:"contract,omitempty"` // the topic of the contract that is backfilled
}

// IncrementalProgressOf returns the incremental snapshot progress, or nil if no table is
// pending.
func IncrementalProgressOf(s *event.Signals) *IncrementalProgress {
	if s == nil || len(s.Tables)+len(s.Backfill) == 0 {
		return nil
	}
	out := &IncrementalProgress{Paused: s.Paused}
	for _, t := range s.Tables {
		out.Tables = append(out.Tables, IncrementalTable{Table: t.ID.String(), Signal: t.Signal, Rows: t.Rows, Expected: overview.ExpectedRows(t), Contract: t.Contract})
	}
	for _, b := range s.Backfill {
		out.Tables = append(out.Tables, IncrementalTable{Table: b.Table.String(), Signal: b.Signal(), Waiting: true, Contract: b.Contract})
	}
	return out
}

// Begun reports whether the snapshot has read any rows or is complete.
func (p Progress) Begun() bool { return p.Rows > 0 || p.Complete }
