package event

import (
	"cmp"
	"slices"

	"cdcd/schema"
)

// The signal IDs of backfills are the properties that request them.
const (
	BackfillSignal = "cdcd.snapshot.new.tables"
	contractSignal = "cdcd.contracts"
)

// Backfill identifies the automatic snapshot of one table into one topic.
type Backfill struct {
	Table    schema.ID `json:"table"`
	Contract string    `json:"contract,omitempty"` // the contract's topic, or "" for the change topic
}

// Signal returns the signal ID of the snapshot.
func (b Backfill) Signal() string {
	if b.Contract != "" {
		return contractSignal
	}
	return BackfillSignal
}

// Output returns the [Rows.Output] of the snapshot's rows.
func (b Backfill) Output() string { return cmp.Or(b.Contract, ChangeTopicOnly) }

// String returns the table name, followed by the contract's topic if there is one.
func (b Backfill) String() string {
	if b.Contract != "" {
		return b.Table.String() + " into " + b.Contract
	}
	return b.Table.String()
}

// Backfilling returns the backfills that are waiting, queued or running. s may be nil.
func (s *Signals) Backfilling() []Backfill {
	if s == nil {
		return nil
	}
	all := slices.Clone(s.Backfill)
	for _, t := range s.Tables {
		if b, ok := t.Backfills(); ok {
			all = append(all, b)
		}
	}
	for _, request := range s.Blocking {
		if b, ok := request.Backfills(); ok {
			all = append(all, b)
		}
	}
	return all
}

// Backfills returns the backfill that t performs, if it performs one.
func (t *Incremental) Backfills() (Backfill, bool) {
	b := Backfill{t.ID, t.Contract}
	return b, t.Signal == b.Signal()
}

// Backfills returns the backfill that b performs, if it performs one.
func (b *Blocking) Backfills() (Backfill, bool) {
	if len(b.Tables) != 1 {
		return Backfill{}, false
	}
	backfill := Backfill{b.Tables[0].ID, b.Contract}
	return backfill, b.Signal == backfill.Signal()
}

// WithBackfill returns a copy of s in which the given backfills also wait. s may be nil.
func (s *Signals) WithBackfill(more ...Backfill) *Signals {
	var next Signals
	if s != nil {
		next = *s
	}
	seen := map[Backfill]bool{}
	next.Backfill = slices.DeleteFunc(slices.Concat(next.Backfill, more), func(b Backfill) bool {
		repeated := seen[b]
		seen[b] = true
		return repeated
	})
	return &next
}
