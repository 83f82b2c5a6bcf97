package decide

import (
	"cdcd/internal/health/humanize"
	"cdcd/internal/mark"
	"cdcd/internal/problem/frozen"
)

// Keeps returns the reason why the comparison does not clear m, and the next step, or [Clear]. d is the result of Decide.
func (s *Situation) Keeps(m mark.Mark, d Decision) (string, Remedy) {
	open := Differences | s.concerns(m)
	has := func(set Set) bool { return s.Found.Sum(open&set) > 0 }
	switch {
	case s.Topic.KeysOnly && m.Reason != mark.Removed && m.Reason != mark.Verify:
		return s.Topic.Refusal, OtherMeans
	case !has(open):
		return s.keepsHidden(m)
	case s.Topic.Refusal != "" && s.endsByDeletes(m, open):
		return s.Topic.Refusal, DeleteExtra
	case s.Topic.Refusal != "" && has(^SetOf(Unsettled)):
		return s.Topic.Refusal, OtherMeans
	case d.Action == Refuse:
		return d.Reason, d.Remedy
	case s.keepsFormerName() && has(Absent):
		return newKeys, Rebuild
	case s.Topic.Collides && has(SetOf(Unsettled)):
		return Collision, OtherMeans
	case has(SetOf(Stranded)):
		return "later changes will not replace the records of " + humanize.Plural(int(s.Found[Stranded]), "row") + ", whose key bytes or partition have changed", Rebuild
	case has(SetOf(Duplicate, FormerKey)):
		return "the topic has old keys that no repair can delete", Rebuild
	case has(SetOf(Keyless, Unattributed)):
		return "the records whose keys cannot be compared may belong to deleted rows", Rebuild
	case s.Unaddressable.Sum(open) > 0 && m.SnapshotRepairs() && !has(Deletes):
		return s.Unmappable, OtherMeans
	case s.Unaddressable.Sum(open) > 0:
		return s.Unmappable, Rebuild
	case has(Differences):
		return "some keys differ", Repair
	case has(Overwrites):
		return "some keys are outdated or unknown", Repair
	case has(Absent):
		return "some rows have no record, and their records may have been lost", RepairAll
	}
	return "some keys are unknown", Inspect
}

// endsByDeletes reports whether deletes alone end m, without being half of a move.
func (s *Situation) endsByDeletes(m mark.Mark, open Set) bool {
	if !s.Topic.CanDelete || s.mayLackNewKeys() {
		return false
	}
	return (m.Reason == mark.Removed || m.Reason == mark.Verify) && s.count(open&Deletes) == s.Found.Sum(open)
}

// keepsHidden is like Keeps for the hidden values that no ordinary repair removes.
func (s *Situation) keepsHidden(m mark.Mark) (string, Remedy) {
	keeps := func(keys int64, kind string) string {
		return "the topic keeps " + humanize.Plural(int(keys), kind) + " whose records may contain hidden values"
	}
	switch t := &s.Topic; {
	case m.Cause != frozen.HidingEdit:
	case t.HiddenKey != "":
		return "the record keys contain the hidden column " + t.HiddenKey + ", which message.key.columns must omit", Rebuild
	case t.HiddenFiltered > 0:
		return keeps(t.HiddenFiltered, "filtered row"), Rebuild
	case s.Found[StrandedDelete] > 0:
		return "old deletes in other partitions or encodings may contain hidden values", Rebuild
	case s.Found[Keyless] > 0:
		return "records without a usable key may contain hidden values", Rebuild
	case t.HiddenRemoved > 0 && t.CanDelete && (t.Refusal == "" || !s.mayLackNewKeys()):
		return keeps(t.HiddenRemoved, "removed row"), DeleteExtra
	case t.HiddenRemoved > 0:
		return keeps(t.HiddenRemoved, "removed row"), Rebuild
	}
	return "", Clear
}

// Obstacle returns the [mark.Obstacle] for a result of Keeps. It is zero if an ordinary repair can succeed.
func (s *Situation) Obstacle(reason string, r Remedy) mark.Obstacle {
	switch r {
	case DeleteExtra:
		return mark.Obstacle{Reason: reason, Remedy: mark.ByDeletes}
	case Rebuild:
		return mark.NeedsRebuild(reason, s.Topic.Irreplaceable)
	case OtherMeans:
		return mark.Obstacle{Reason: reason}
	case Inspect, Repair, RepairAll, Clear:
	}
	return mark.Obstacle{}
}
