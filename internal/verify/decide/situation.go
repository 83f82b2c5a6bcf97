package decide

import (
	"slices"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/verify/repair"
)

// Situation holds the result of one output's comparison, and the facts that decide about its repair.
type Situation struct {
	Found Counts
	// Unaddressable is the part of Found whose record keys cannot be mapped to rows, and Unmappable the reason.
	Unaddressable Counts
	Unmappable    string

	Marks     []mark.Mark
	Dismissed mark.Moves // the result of [mark.Recorder.DismissedMoves]
	Topic     Topic
	Request   Request
	Guards    *Guards // nil if an operator confirms the repair
}

// Topic describes an output apart from its findings.
type Topic struct {
	Name     string
	LiveKeys int64
	// Refusal is the reason why the configuration permits no repair, or "". If CanDelete is set, it
	// permits [Request.DeleteExtra].
	Refusal   string
	CanDelete bool
	// KeysOnly means that only the keys without a row were compared.
	KeysOnly bool
	// Irreplaceable means that a repair could not restore the topic after its deletion.
	Irreplaceable bool
	// CascadesToKey means that a foreign key can change a column of the record key.
	CascadesToKey bool
	// OtherTables means that the topic has records of other tables, or of a former name.
	OtherTables bool
	// Collides means that several rows have the same record key.
	Collides bool

	// HiddenKey is a hidden column in the record key, or "".
	HiddenKey string
	// These fields count the retained keys that may contain hidden values: those without a row, and the others.
	HiddenRemoved, HiddenFiltered int64

	// The remaining fields are needed only with [Guards].

	Anonymous  bool // neither the topic's name nor its records identify the table
	TableEmpty bool
	// OtherWriter is the evidence that another producer writes to the topic, or "".
	OtherWriter string
	// These are the earliest timestamps of the records to delete and to overwrite, or zero.
	OldestDeleted, OldestOverwritten time.Time
}

// Request is the scope that an operator has chosen.
type Request struct {
	All         bool // everything that differs, and not only what the marks require
	Marked      bool // also the omitted rows, if the cause of a mark can lose rows
	DeleteExtra bool // also the retained keys
}

// Guards holds the facts that restrict a repair which no operator sees.
type Guards struct {
	Policy repair.Policy
	// These fields count the deletes and writes that the last 24 hours have used of the limits.
	RecentDeletes, RecentWrites int64
	// OtherConnector is the result of [repair.Writers.ExplainShared].
	OtherConnector string
	// Unproven is the result of [mark.Recorder.Unproven].
	Unproven mark.Serial
	// A record may come from another database if it precedes one of these. The first applies to extra keys.
	DoubtedKeys, DoubtedValues time.Time
	Exclusive                  bool   // no other table is known to have had keys in the topic
	Waiting                    string // the reason why an earlier repair still waits, or ""
	Held                       bool   // that repair may run only with an approval
	Approval                   Approval
}

// Approval permits one repair. It is stored.
type Approval struct {
	// Deletes and Writes are the remaining ones.
	Deletes int64       `json:"deletes"`
	Writes  int64       `json:"writes,omitempty"`
	Through mark.Serial `json:"through,omitempty"` // covers Guards.Unproven
	// Exempt is the part of Deletes and Writes that covers no key with a limit.
	Exempt Exempt `json:"exempt,omitzero"`
	// Complete means that the operator has accepted all deletes that waited. The origin of further keys
	// is then not checked, because a recurring cause adds some before every run.
	Complete bool `json:"complete,omitempty"`
	// Absent means that the operator has accepted the rows that may have expired or been omitted.
	Absent bool `json:"absent,omitempty"`
}

// Exempt counts the keys of a plan that no limit applies to. It is stored.
type Exempt struct {
	Deletes int64 `json:"deletes,omitempty"`
	Writes  int64 `json:"writes,omitempty"`
}

func (s *Situation) hasMark(match func(mark.Mark) bool) bool {
	return slices.ContainsFunc(s.Marks, match)
}

// movesKeys reports whether the cause of m can have given rows other keys.
func (s *Situation) movesKeys(m mark.Mark) bool {
	return m.KeyChanged || (m.MayMoveKeys() && s.Topic.CascadesToKey)
}

// mayHaveMoved reports whether rows may have other keys than their records.
func (s *Situation) mayHaveMoved() bool {
	return s.Dismissed.Keys || (s.Dismissed.Cascade && s.Topic.CascadesToKey) || s.hasMark(s.movesKeys) || s.hasMark(isAltered)
}

// keepsFormerName reports whether the topic may have the table's rows under the keys of a former name.
func (s *Situation) keepsFormerName() bool {
	return s.Topic.OtherTables && s.hasMark(func(m mark.Mark) bool { return m.KeyChanged && m.Reason == mark.Incomplete })
}

// MayStrandKeys reports whether [Stranded] rows must be counted for m. Each cause that can lose rows can
// also hide a change of the keys, and so can unlisted DDL.
func MayStrandKeys(m mark.Mark) bool { return m.MayLackRows() || isAltered(m) }

func (s *Situation) mayLackRows(m mark.Mark) bool { return m.MayLackRows() || s.movesKeys(m) }

// mayKeepKeys reports whether the cause of m can leave a key without a row.
func mayKeepKeys(m mark.Mark) bool {
	return !m.KeepsKeysValid() && m.Reason != mark.Verify && m.Reason.IsDamage()
}

func isUnverified(m mark.Mark) bool { return m.Reason == mark.Unverified }

// isAltered reports whether m stands for DDL with unknown effects.
func isAltered(m mark.Mark) bool { return isUnverified(m) && m.Altered }

// explains returns the writes of which the cause of m explains any number.
func (s *Situation) explains(m mark.Mark) Set {
	switch m.Reason {
	case mark.Values:
		return Overwrites
	case mark.Incomplete:
		return Adds
	case mark.Target, mark.Skipped, mark.Replaced:
		return Overwrites | Adds
	case mark.Cascade:
		if s.movesKeys(m) {
			return SetOf(Cascaded) | Adds
		}
		return SetOf(Cascaded)
	case mark.Unverified:
		if m.Altered {
			return Overwrites
		}
	case mark.Removed, mark.Source, mark.Verify:
	}
	return 0
}

// reports returns the differences that m already states, so that they need no mark [mark.Verify].
func (s *Situation) reports(m mark.Mark) Set {
	switch {
	case m.Reason == mark.Verify, !m.Reason.IsDamage(), m.Snapshot != "": // the snapshot may have passed the rows
		return 0
	case m.Reason == mark.Source, m.KeyChanged:
		return ^Set(0)
	}
	set := s.explains(m)
	if mayKeepKeys(m) {
		set |= Deletes
	}
	if MayStrandKeys(m) {
		set |= SetOf(Stranded)
	}
	if m.Cause == frozen.HidingEdit && !m.SnapshotRepairs() {
		set |= SetOf(Revealing)
	}
	return set
}

// proves returns the classes that need a mark. Outdated records do if the output is unverified, and
// stranded rows if DDL is the reason.
func (s *Situation) proves() Set {
	set := Differences
	if s.hasMark(isUnverified) {
		set |= SetOf(Outdated)
	}
	if s.hasMark(isAltered) {
		set |= SetOf(Stranded)
	}
	return set
}

// CountUnreported returns the number of differing keys that need the mark [mark.Verify], because no
// other mark can have caused them.
func (s *Situation) CountUnreported() int64 {
	set := s.proves()
	for _, m := range s.Marks {
		set &^= s.reports(m)
	}
	return s.Found.Sum(set)
}

// ListReporting returns the marks that state some differences, and the number of all differing keys.
func (s *Situation) ListReporting() (reasons []mark.Reason, keys int64) {
	for _, m := range s.Marks {
		if s.Found.Sum(s.proves()&s.reports(m)) > 0 {
			reasons = append(reasons, m.Reason)
		}
	}
	return reasons, s.Found.Sum(s.proves())
}

// concerns returns the classes whose keys may be an effect of m's cause, although they prove no difference.
func (s *Situation) concerns(m mark.Mark) Set {
	set := SetOf(Unsettled)
	doubts := isUnverified(m) || (m.Reason == mark.Verify && s.hasMark(isUnverified))
	if s.explains(m).Has(Outdated) || m.Reason == mark.Source || doubts {
		set |= SetOf(Outdated)
	}
	if m.Reason != mark.Removed && m.Reason != mark.Incomplete {
		set |= SetOf(Incomparable, Partial)
	}
	if doubts { // the connector's notice covers them, and the next update would undo their repair
		set &^= SetOf(Partial)
	}
	if s.mayLackRows(m) {
		set |= Absent
	}
	if MayStrandKeys(m) || (m.Reason == mark.Verify && s.hasMark(isAltered)) {
		set |= SetOf(Stranded)
	}
	if mayKeepKeys(m) {
		set |= SetOf(Unattributed, Keyless)
	}
	return set
}

// count returns the keys in a set of classes that a repair can write.
func (s *Situation) count(set Set) int64 { return s.Found.Sum(set) - s.Unaddressable.Sum(set) }
