package decide

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/verify/repair"
)

// option changes a situation of a topic with 1,000 keys, whose repair is unattended and has the default limits.
type option func(*Situation)

func newSituation(found Counts, options ...option) *Situation {
	limit := parseLimit(repair.DefaultLimit)
	s := &Situation{Found: found, Topic: Topic{LiveKeys: 1000}, Guards: &Guards{Policy: repair.Policy{MaxDeletes: limit, MaxWrites: limit}}}
	for _, o := range options {
		o(s)
	}
	return s
}

func parseLimit(text string) repair.Limit {
	limit, _ := repair.ParseLimit(text)
	return limit
}

func with(m mark.Mark) option { return func(s *Situation) { s.Marks = append(s.Marks, m) } }

func marked(reason mark.Reason) option {
	return with(mark.Mark{Key: mark.Key{Reason: reason}, Serial: 9})
}

func rekeyed(reason mark.Reason) option {
	return with(mark.Mark{Key: mark.Key{Reason: reason}, KeyChanged: true})
}

func altered() option {
	return with(mark.Mark{Key: mark.Key{Reason: mark.Unverified}, Altered: true})
}

func removals() option {
	return with(mark.Mark{Key: mark.Key{Reason: mark.Cascade}, OnlyRemoves: true})
}

func manual(r Request) option    { return func(s *Situation) { s.Guards, s.Request = nil, r } }
func approved(a Approval) option { return func(s *Situation) { s.Guards.Approval = a } }
func live(keys int64) option     { return func(s *Situation) { s.Topic.LiveKeys = keys } }

func unaddressable(c Counts) option {
	return func(s *Situation) { s.Unaddressable, s.Unmappable = c, "unmappable" }
}

func dismissed(s *Situation)   { s.Dismissed.Cascade = true }
func inKey(s *Situation)       { s.Topic.CascadesToKey = true }
func empty(s *Situation)       { s.Topic.TableEmpty = true }
func unproven(s *Situation)    { s.Guards.Unproven = 9 }
func waiting(s *Situation)     { s.Guards.Waiting = "earlier reason" }
func allowed(s *Situation)     { s.Guards.Policy.AllowsExplained = true }
func requested(s *Situation)   { s.Request.All = true }
func anonymous(s *Situation)   { s.Topic.Anonymous = true }
func collides(s *Situation)    { s.Topic.Collides = true }
func otherWriter(s *Situation) { s.Topic.OtherWriter = "evidence" }
func keysOnly(s *Situation)    { s.Topic.KeysOnly = true }
func overridden(s *Situation)  { s.Topic.Refusal, s.Topic.CanDelete = "override", true }
func oldRecords(s *Situation) {
	s.Guards.DoubtedKeys, s.Guards.DoubtedValues = time.Unix(1, 0), time.Unix(1, 0)
}

// describe returns the action, the deletes, adds and overwrites, and the reason.
func describe(d Decision) string {
	return fmt.Sprintf("%s %d %d %d: %s", [...]string{"run", "wait", "refuse"}[d.Action], d.Plan.Deletes, d.Plan.Adds, d.Plan.Overwrites, d.Reason)
}

func TestDecide(t *testing.T) {
	f := func(name, want, reason string, found Counts, options ...option) {
		t.Helper()
		if got := describe(newSituation(found, options...).Decide()); !strings.HasPrefix(got, want+":") || !strings.Contains(got, reason) {
			t.Errorf("%s: got %q, want %q with %q", name, got, want, reason)
		}
	}
	truncate := with(mark.Mark{Key: mark.Key{Reason: mark.Removed}, Truncated: true})
	byMarks, byName := manual(Request{Marked: true}), manual(Request{All: true})

	f("equal", "run 0 0 0", "", Counts{}, overridden, unproven, otherWriter)
	f("override", "refuse 0 0 0", "override", Counts{Different: 1, Extra: 1}, overridden, byName)
	f("override, only deletes", "run 1 0 0", "", Counts{Different: 1, Extra: 1}, overridden, manual(Request{DeleteExtra: true}))
	f("retained keys", "run 0 0 1", "", Counts{Different: 1, Retained: 500})
	f("collision", "refuse 0 0 0", "same record key", Counts{Different: 1}, collides)
	f("collision, manual", "run 0 0 1", "", Counts{Different: 1}, collides, byName)
	f("other writer", "refuse 0 0 0", "another producer", Counts{Extra: 1}, otherWriter)
	f("other writer, manual", "run 1 0 0", "", Counts{Extra: 1}, otherWriter, byName)

	// A repair never writes half of a key's move.
	f("other key columns", "refuse 0 0 0", "keys have changed", Counts{FormerKey: 5, Missing: 5}, byMarks)
	f("other key bytes", "refuse 0 0 0", "keys have changed", Counts{Stranded: 5, Outdated: 5}, rekeyed(mark.Values))
	f("first key", "refuse 0 0 0", "keys have changed", Counts{Keyless: 5, Missing: 5}, rekeyed(mark.Values))
	f("dismissed key change", "run 0 0 1", "", Counts{FormerKey: 5, Duplicate: 1, Different: 1})
	f("converted keys", "run 5 5 0", "", Counts{Extra: 5, Missing: 5}, rekeyed(mark.Values))
	f("old key is unaddressable", "refuse 0 0 0", "keys have changed", Counts{Extra: 1, Missing: 1}, unaddressable(Counts{Extra: 1}), marked(mark.Cascade), inKey)
	f("other unaddressable key", "run 1 1 0", "", Counts{Extra: 2, Missing: 1}, unaddressable(Counts{Extra: 1}), marked(mark.Skipped))
	f("moved among expired", "wait 3 50 0", "moved", Counts{Extra: 3, Expired: 50}, marked(mark.Cascade), inKey)
	f("moved among omitted, approved", "run 3 500 0", "", Counts{Extra: 3, Omitted: 500}, marked(mark.Cascade), inKey, approved(Approval{Deletes: 3, Writes: 500, Absent: true}))
	f("moved among omitted, by name", "refuse 0 0 0", "only delete", Counts{Extra: 3, Omitted: 50}, marked(mark.Cascade), inKey, byName)
	f("moved among omitted, by marks", "run 3 50 0", "", Counts{Extra: 3, Omitted: 50}, marked(mark.Cascade), inKey, byMarks)
	f("more omitted than approved", "wait 3 500 0", "max.writes", Counts{Extra: 3, Omitted: 500}, marked(mark.Cascade), inKey, approved(Approval{Deletes: 3, Writes: 3, Absent: true}))
	f("unexplained beside approved", "wait 0 500 500", "max.writes", Counts{Missing: 500, Different: 500}, marked(mark.Values), approved(Approval{Writes: 500, Exempt: Exempt{Writes: 500}}))
	f("more explained than approved", "run 0 500 900", "", Counts{Missing: 500, Different: 900}, marked(mark.Values), approved(Approval{Writes: 600, Exempt: Exempt{Writes: 100}}))
	f("moved and dismissed", "wait 3 50 0", "moved", Counts{Extra: 3, Omitted: 50}, inKey, dismissed)
	f("moved and dismissed, by marks", "run 3 50 0", "", Counts{Extra: 3, Omitted: 50}, inKey, dismissed, byMarks)
	f("moved and dismissed, by name", "refuse 0 0 0", "only delete", Counts{Extra: 3, Omitted: 50}, inKey, dismissed, byName)
	f("dismissed and unaddressable", "refuse 0 0 0", "keys have changed", Counts{Extra: 1, Missing: 1}, unaddressable(Counts{Extra: 1}), inKey, dismissed)
	deleteMarked := manual(Request{Marked: true, DeleteExtra: true})
	f("moved behind an override", "refuse 0 0 0", "omit --marked", Counts{Extra: 3, Omitted: 3}, marked(mark.Cascade), inKey, overridden, deleteMarked)
	f("moved behind a filter", "refuse 0 0 0", "omit --marked", Counts{Extra: 3}, dismissed, inKey, overridden, keysOnly, deleteMarked)
	f("not moved behind an override", "run 3 0 0", "", Counts{Extra: 3}, marked(mark.Cascade), inKey, overridden, deleteMarked)
	f("altered behind an override", "refuse 0 0 0", "omit --marked", Counts{Extra: 3, Omitted: 3}, altered(), overridden, deleteMarked)
	f("altered behind a filter", "refuse 0 0 0", "omit --marked", Counts{Extra: 3}, altered(), overridden, keysOnly, deleteMarked)
	f("moved, last resort", "run 3 0 0", "", Counts{Extra: 3, Omitted: 3}, marked(mark.Cascade), inKey, overridden, manual(Request{All: true, DeleteExtra: true}))
	f("new keys, dismissed", "wait 3 3 0", "moved", Counts{Extra: 3, Omitted: 3}, func(s *Situation) { s.Dismissed.Keys = true })
	f("renamed within a topic", "refuse 0 0 0", "keys have changed", Counts{Missing: 3}, rekeyed(mark.Incomplete), func(s *Situation) { s.Topic.OtherTables = true })
	f("deleted among omitted", "run 3 0 0", "", Counts{Extra: 3, Omitted: 50}, removals(), inKey)
	f("updated outside the key", "run 3 0 0", "", Counts{Extra: 3, Omitted: 50}, marked(mark.Cascade))

	// The cause explains the writes.
	for reason, want := range map[mark.Reason][3]string{
		mark.Values: {"run", "wait", "run"}, mark.Incomplete: {"wait", "run", "wait"}, mark.Cascade: {"wait", "wait", "run"},
		mark.Target: {"run", "run", "run"}, mark.Skipped: {"run", "run", "run"}, mark.Replaced: {"run", "run", "run"},
		mark.Removed: {"wait", "wait", "wait"}, mark.Verify: {"wait", "wait", "wait"}, mark.Source: {"wait", "wait", "wait"},
		mark.Unverified: {"wait", "wait", "wait"},
	} {
		f(string(reason)+" overwrites", want[0]+" 0 0 101", "", Counts{Different: 101}, marked(reason))
		f(string(reason)+" adds", want[1]+" 0 101 0", "", Counts{Missing: 101}, marked(reason))
		f(string(reason)+" foreign keys", want[2]+" 0 0 101", "", Counts{Cascaded: 101}, marked(reason))
	}
	f("unmappable keys after DDL", "refuse 0 0 0", newKeys, Counts{Extra: 5, Missing: 5}, unaddressable(Counts{Extra: 5}), altered())
	f("unverified after DDL", "run 0 0 900", "", Counts{Different: 450, Outdated: 450}, altered(), marked(mark.Verify))
	f("expected placeholders after DDL", "run 0 0 0", "", Counts{Partial: 900}, altered())
	f("moved keys and expired records after DDL", "wait 2 5 0", "expired", Counts{Extra: 2, Expired: 5}, altered())
	f("adds after DDL", "wait 0 101 0", "max.writes", Counts{Missing: 101}, altered())
	f("cascaded keys", "run 50 500 0", "", Counts{Extra: 50, Missing: 500}, marked(mark.Cascade), inKey)
	f("at the write limit", "run 0 40 60", "", Counts{Missing: 40, Different: 60})
	f("earlier writes", "wait 0 0 41", "max.writes, which allows 100 unexplained writes in 24 hours, of which 60", Counts{Different: 41}, func(s *Situation) { s.Guards.RecentWrites = 60 })
	f("approved writes", "run 0 0 600", "", Counts{Different: 600}, approved(Approval{Writes: 500}))
	f("writes exceed the approval", "wait 0 0 601", "max.writes", Counts{Different: 601}, approved(Approval{Writes: 500}))
	f("manual writes", "run 0 0 900", "", Counts{Different: 900}, byName)
	f("outdated beside a cascade", "run 1 0 0", "", Counts{Extra: 1, Outdated: 900}, marked(mark.Cascade))
	f("outdated beside a cascade, by marks", "run 1 0 0", "", Counts{Extra: 1, Outdated: 900}, marked(mark.Cascade), byMarks)
	f("outdated after DDL", "run 0 0 900", "", Counts{Outdated: 900}, marked(mark.Values))
	f("outdated, requested", "wait 0 0 900", "max.writes", Counts{Outdated: 900}, requested)
	f("earlier format", "run 1 0 0", "", Counts{Extra: 1, Incomparable: 900}, marked(mark.Removed))
	f("hidden deletes", "run 0 0 900", "", Counts{Revealing: 900})

	// A repair respects the operator.
	f("omitted and expired", "run 0 1 0", "", Counts{Missing: 1, Omitted: 2, Expired: 4}, marked(mark.Incomplete), requested)
	f("omitted, by name", "run 0 5 0", "", Counts{Missing: 1, Omitted: 2, Expired: 4}, marked(mark.Incomplete), byName)
	f("omitted, by marks", "run 0 7 0", "", Counts{Missing: 1, Omitted: 2, Expired: 4}, marked(mark.Incomplete), byMarks)
	f("omitted, by another mark", "run 0 5 0", "", Counts{Missing: 1, Omitted: 2, Expired: 4}, marked(mark.Values), byMarks)

	// Deletes have a limit, and need a known origin.
	f("at the percentage", "run 100 0 0", "", Counts{Extra: 100})
	f("above the percentage", "wait 101 0 0", "allows 100 deletes", Counts{Extra: 101})
	f("at the minimum", "run 10 0 0", "", Counts{Extra: 10}, live(20))
	f("above the minimum", "wait 11 0 0", "allows 10 deletes", Counts{Extra: 11}, live(20))
	noDeletes := func(s *Situation) { s.Guards.Policy.MaxDeletes = parseLimit("0%") }
	f("no deletes allowed", "wait 1 0 0", "allows 0 deletes", Counts{Extra: 1}, noDeletes)
	f("only writes", "run 0 0 1", "", Counts{Different: 1}, noDeletes)
	f("earlier deletes", "wait 41 0 0", "of which 60 are used", Counts{Extra: 41}, live(940), func(s *Situation) { s.Guards.RecentDeletes = 60 })
	f("empty table", "wait 5 0 0", "empty", Counts{Extra: 5}, empty, allowed)
	f("truncate", "run 5 0 0", "", Counts{Extra: 5}, empty, truncate)
	f("large truncate", "wait 1000 0 0", "max.deletes", Counts{Truncated: 1000}, empty, truncate)
	f("allowed truncate", "run 1100 0 0", "", Counts{Truncated: 1000, Extra: 100}, truncate, allowed)
	f("deletes after the truncate", "wait 1101 0 0", "max.deletes", Counts{Truncated: 1000, Extra: 101}, truncate, allowed)
	f("truncate ends a wait", "run 1000 0 0", "", Counts{Truncated: 1000}, empty, truncate, allowed, waiting)
	f("truncate in another database", "wait 1000 0 0", "another database", Counts{Truncated: 1000}, empty, truncate, allowed, oldRecords)
	f("published truncate", "run 5 0 0", "", Counts{Truncated: 5}, empty)
	f("older truncate", "wait 5 0 0", "empty", Counts{Truncated: 4, Extra: 1}, empty)
	f("anonymous", "wait 1 0 0", "shared the topic", Counts{Extra: 1}, anonymous)
	f("anonymous, exclusive", "run 1 0 0", "", Counts{Extra: 1}, anonymous, func(s *Situation) { s.Guards.Exclusive = true })
	f("old values", "wait 0 0 1", "another database", Counts{Different: 1}, marked(mark.Skipped), oldRecords)
	f("old values, approved", "run 0 0 1", "", Counts{Different: 1}, oldRecords, approved(Approval{Writes: 1}))
	f("source, only writes", "wait 0 1 0", "lacks transactions", Counts{Missing: 1}, marked(mark.Source), unproven)
	f("lost note", "wait 0 1 0", frozen.LostNote, Counts{Missing: 1}, marked(mark.Source), unproven, func(s *Situation) { s.Marks[0].Cause = frozen.LostNote })
	f("source dismissed", "wait 0 0 1", "another database", Counts{Different: 1}, marked(mark.Skipped), unproven)
	f("source approved", "run 20 0 0", "", Counts{Extra: 20}, live(20), empty, marked(mark.Source), unproven, approved(Approval{Deletes: 20, Through: 9}))
	f("source after approval", "wait 1 0 0", "lacks transactions", Counts{Extra: 1}, marked(mark.Source), unproven, approved(Approval{Deletes: 20, Through: 8}))
	f("grown after approval", "run 60 0 0", "", Counts{Extra: 60}, live(100), approved(Approval{Deletes: 50}))
	f("exceeded after approval", "wait 61 0 0", "allows 10", Counts{Extra: 61}, live(100), approved(Approval{Deletes: 50}))
	f("emptied after approval", "wait 51 0 0", "empty", Counts{Extra: 51}, empty, approved(Approval{Deletes: 50}))
	f("waiting, now within", "wait 1 0 0", "earlier reason (when the wait began; an edit does not end it)", Counts{Extra: 1}, waiting)
	f("waiting, no more deletes", "run 0 0 1", "", Counts{Different: 1}, waiting)
	f("waiting in manual mode", "wait 0 0 1", "earlier reason", Counts{Different: 1}, waiting, func(s *Situation) { s.Guards.Held = true })
}

func TestKeeps_ClearsOnlyRefutedMarks(t *testing.T) {
	const all = "[incomplete values removed replaced cascade skipped source target verify unverified]"
	f := func(name, want string, m mark.Mark, found Counts, options ...option) {
		t.Helper()
		var cleared []mark.Reason
		for _, m.Reason = range mark.Reasons() {
			s := newSituation(found, append(options, with(m))...)
			if reason, _ := s.Keeps(m, s.Decide()); reason == "" {
				cleared = append(cleared, m.Reason)
			}
		}
		if fmt.Sprint(cleared) != want {
			t.Errorf("%s: cleared %v, want %s", name, cleared, want)
		}
	}
	plain, newKeys := mark.Mark{}, mark.Mark{KeyChanged: true}
	f("equal", all, plain, Counts{})
	f("difference", "[]", plain, Counts{Different: 1})
	f("unsettled", "[]", plain, Counts{Unsettled: 1})
	f("outdated", "[incomplete removed cascade verify]", plain, Counts{Outdated: 1})
	f("earlier format", "[incomplete removed]", plain, Counts{Incomparable: 1})
	f("expected placeholder", "[incomplete removed unverified]", plain, Counts{Partial: 1})
	f("retention", "[values removed cascade verify unverified]", plain, Counts{Expired: 1})
	f("no_data", "[values removed cascade verify unverified]", plain, Counts{Omitted: 1})
	f("no_data, new keys", "[]", newKeys, Counts{Omitted: 1}, inKey)
	f("no_data, foreign key in the key", "[values removed verify unverified]", plain, Counts{Omitted: 1}, inKey)
	f("filtered or retained", all, newKeys, Counts{Retained: 1, Released: 1})
	f("anonymous tombstones", "[incomplete values verify unverified]", plain, Counts{Unattributed: 1})
	f("null key", "[incomplete values verify unverified]", plain, Counts{Keyless: 1})
	f("null key, new keys", "[verify unverified]", newKeys, Counts{Keyless: 1})
	f("only keys", "[removed verify]", plain, Counts{}, overridden, keysOnly)
}

func TestKeeps_NamesRemedyThatWorks(t *testing.T) {
	f := func(name string, want mark.Remedy, found Counts, options ...option) {
		t.Helper()
		s := newSituation(found, options...)
		m := s.Marks[0]
		reason, remedy := s.Keeps(m, s.Decide())
		m.Obstacle = s.Obstacle(reason, remedy)
		if reason == "" || m.Remedy() != want {
			t.Errorf("%s: got %s because of %q, want %s", name, m.Remedy(), reason, want)
		}
	}
	hiding := with(mark.Mark{Key: mark.Key{Reason: mark.Values}, Cause: frozen.HidingEdit})
	f("other key bytes after DDL", mark.ByRebuild, Counts{Stranded: 1}, marked(mark.Verify), altered())
	f("difference", mark.ByRepair, Counts{Extra: 1}, marked(mark.Removed))
	f("omitted rows", mark.ByRepair, Counts{Omitted: 1}, marked(mark.Target))
	f("other writer", mark.ByRepair, Counts{Extra: 1}, marked(mark.Removed), otherWriter)
	f("key change", mark.ByRebuild, Counts{FormerKey: 1, Missing: 1}, rekeyed(mark.Values))
	f("key change, irreplaceable", mark.ByDismissal, Counts{FormerKey: 1}, rekeyed(mark.Values), func(s *Situation) { s.Topic.Irreplaceable = true })
	f("duplicate", mark.ByRebuild, Counts{Duplicate: 1}, marked(mark.Verify))
	f("unmappable rows", mark.BySnapshot, Counts{Outdated: 1}, unaddressable(Counts{Outdated: 1}), marked(mark.Values))
	f("unmappable keys", mark.ByRebuild, Counts{Extra: 1}, unaddressable(Counts{Extra: 1}), marked(mark.Removed))
	f("refused values", mark.BySnapshot, Counts{Outdated: 1}, marked(mark.Values), overridden)
	f("refused deletes", mark.ByDeletes, Counts{Extra: 1, Omitted: 1}, marked(mark.Removed), overridden)
	f("refused move", mark.ByDismissal, Counts{Extra: 1}, marked(mark.Removed), dismissed, inKey, overridden, keysOnly)
	f("refused cascade", mark.ByDismissal, Counts{Extra: 1, Cascaded: 1}, marked(mark.Cascade), overridden)
	f("refused deletes", mark.ByDeletes, Counts{Extra: 1}, marked(mark.Verify), overridden)
	f("renamed within a topic", mark.ByRebuild, Counts{Omitted: 3}, rekeyed(mark.Incomplete), func(s *Situation) { s.Topic.OtherTables = true })
	f("hidden in retained keys", mark.ByDeletes, Counts{Retained: 1}, hiding, func(s *Situation) { s.Topic.HiddenRemoved, s.Topic.CanDelete = 1, true })
	f("hidden among moved keys", mark.ByRebuild, Counts{Retained: 1, Omitted: 1}, hiding, dismissed, inKey, overridden, func(s *Situation) { s.Topic.HiddenRemoved = 1 })
	f("hidden in old deletes", mark.ByRebuild, Counts{StrandedDelete: 1}, hiding)
}

func TestCountUnreported_OneCauseHasOneMark(t *testing.T) {
	f := func(name string, want int64, found Counts, options ...option) {
		t.Helper()
		if got := newSituation(found, options...).CountUnreported(); got != want {
			t.Errorf("%s: got %d, want %d", name, got, want)
		}
	}
	f("no mark", 3, Counts{Extra: 1, Different: 2, Outdated: 4})
	f("earlier verification", 1, Counts{Extra: 1}, marked(mark.Verify))
	f("truncate", 0, Counts{Truncated: 1, Extra: 2}, marked(mark.Removed))
	f("truncate and a lost insert", 4, Counts{Truncated: 1, Missing: 4}, marked(mark.Removed))
	f("cascade", 0, Counts{Extra: 1, Cascaded: 2}, marked(mark.Cascade))
	f("a snapshot would hide the keys", 1, Counts{Extra: 1, Different: 2}, marked(mark.Values))
	f("new keys", 0, Counts{FormerKey: 1, Missing: 1}, rekeyed(mark.Values))
	f("unverified", 6, Counts{Different: 2, Outdated: 4, Incomparable: 8}, altered())
	f("other key bytes after DDL", 3, Counts{Stranded: 3}, altered())
	f("other key bytes beside a mark", 0, Counts{Stranded: 3}, altered(), marked(mark.Target))
	f("unverified beside a mark", 0, Counts{Different: 2, Outdated: 4}, altered(), marked(mark.Values))
}
