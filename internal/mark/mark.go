package mark

import (
	"cmp"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/mark/note"
	"cdcd/internal/problem/frozen"
	"cdcd/schema"
)

// Reason is a class of causes. The values are stored, and label a metric.
type Reason string

// The reasons for a mark.
const (
	Incomplete Reason = "incomplete" // existing rows were not published
	Values     Reason = "values"     // DDL or an edit changed existing values
	Removed    Reason = "removed"    // DDL removed rows
	Replaced   Reason = "replaced"   // another table took the name
	Cascade    Reason = "cascade"    // a foreign key changed rows without row events
	Skipped    Reason = "skipped"    // changes in the binlog were not published
	Source     Reason = "source"     // the database lost published transactions
	Target     Reason = "target"     // Kafka lost or reordered committed records
	Verify     Reason = "verify"     // a verification found a difference

	// Unverified means that something has happened that cdcd cannot prove harmless. It needs level 5.
	Unverified Reason = "unverified"
)

// IsDamage reports whether a difference is known or likely. Users know only such marks as marks.
func (r Reason) IsDamage() bool { return r != Unverified }

// Reasons returns all reasons.
func Reasons() []Reason {
	return []Reason{Incomplete, Values, Removed, Replaced, Cascade, Skipped, Source, Target, Verify, Unverified}
}

// Output is a table's change topic, or one of its contracts. Package note declares it, because notes
// are named after outputs too.
type Output = note.Output

// Key identifies a mark. The causes of one output and reason share a mark.
type Key struct {
	Output Output `json:"output,omitzero"`
	Reason Reason `json:"reason"`
}

func (k Key) compare(o Key) int {
	return cmp.Or(k.Output.Compare(o.Output), cmp.Compare(k.Reason, o.Reason))
}

// Serial orders the causes of a connector's marks. It is at least the time in microseconds, so that it
// also increases after the loss of raft.
type Serial uint64

func (s Serial) next(now time.Time) Serial { return max(s+1, Serial(max(0, now.UnixMicro()))) }

// Mark states that an output may differ from its table. It describes the newest cause, and contains no
// row values.
type Mark struct {
	Key
	Cause    string    `json:"cause"`
	Position string    `json:"position,omitempty"`
	Time     time.Time `json:"time"`
	Serial   Serial    `json:"serial"`

	KeyChanged bool `json:"keyChanged,omitempty"` // some cause may have changed the record keys
	Truncated  bool `json:"truncated,omitempty"`  // the newest cause is TRUNCATE TABLE
	Altered    bool `json:"altered,omitempty"`    // some cause of an [Unverified] mark is DDL
	// OnlyRemoves means that no cause of a [Cascade] mark has updated rows. Storing it needs level 5.
	OnlyRemoves bool `json:"onlyRemoves,omitempty"`
	// Unverifiable explains why cdcd verify cannot repair the output, or is "". Only the sentences of package
	// frozen affect the remedy.
	Unverifiable string `json:"unverifiable,omitempty"`
	// Obstacle explains why an ordinary repair cannot end the mark, although the output may be verifiable.
	Obstacle Obstacle `json:"obstacle,omitzero"`
	// Topic is the output's topic after transforms. It is "" if that is unknown, or if Unverifiable is set.
	Topic string `json:"topic,omitempty"`
	// Dropped is the time since which no table has the name.
	Dropped time.Time `json:"dropped,omitzero"`
	// Snapshot identifies a snapshot that began after the newest cause, and clears the mark if it completes.
	Snapshot string `json:"snapshot,omitempty"`
	// Schema is set in a mark of all outputs. That mark also covers the tables that were dropped after
	// this version of the schema history.
	Schema schema.Version `json:"schema,omitempty"`
}

// After returns a mark whose cause follows a state. Unlike a [Cause], it does not depend on a session's tables.
func After(state event.State, o Output, reason Reason, cause string) Mark {
	m := Mark{Key: Key{o, reason}, Cause: cause, Time: time.Now().UTC()}
	if !state.Position.IsZero() {
		m.Position = Clip(state.Position.String())
	}
	if o.IsAll() {
		m.Schema = state.Schema
	}
	return m
}

// NeedsLevel5 reports whether m has a field or a reason that release 0.4 lacks.
func (m Mark) NeedsLevel5() bool {
	return m.Obstacle != Obstacle{} || m.OnlyRemoves || m.Reason == Unverified
}

// SnapshotRepairs reports whether a snapshot, which publishes no deletes, can clear the mark.
func (m Mark) SnapshotRepairs() bool {
	// A snapshot replaces neither the records of removed rows nor those without a key.
	keepsHidden := m.Cause == frozen.HidingEdit && (m.Refusal() == "" || m.Obstacle.Remedy != "" || m.Unverifiable == frozen.Keyless)
	return m.KeepsKeysValid() && !keepsHidden
}

// KeepsKeysValid reports whether the causes of m leave no key without a row.
func (m Mark) KeepsKeysValid() bool {
	return (m.Reason == Incomplete || m.Reason == Values) && !m.KeyChanged
}

// MayLackRows reports whether the causes of m can leave a row without any record.
func (m Mark) MayLackRows() bool {
	return m.KeyChanged || !slices.Contains([]Reason{Values, Removed, Cascade, Verify, Unverified}, m.Reason)
}

// MayMoveKeys reports whether m is a cascade that has changed record keys, if a foreign key is part of them.
func (m Mark) MayMoveKeys() bool { return m.Reason == Cascade && !m.OnlyRemoves }

// merge returns the mark that covers the causes of both m and other. m wins if their serials are equal.
func (m Mark) merge(other Mark) Mark {
	if other.Serial > m.Serial {
		m, other = other, m
	}
	m.KeyChanged, m.Schema = m.KeyChanged || other.KeyChanged, min(m.Schema, other.Schema)
	m.OnlyRemoves, m.Altered = m.OnlyRemoves && other.OnlyRemoves, m.Altered || other.Altered
	return m
}
