package mark

import (
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/internal/problem/frozen"
	"cdcd/schema"
)

// routes gives each table a topic and traits.
type routes map[string]struct {
	topic string
	Traits
}

func (routes) Outputs(t *schema.Table, _ Reason) []Output { return []Output{{Table: t.ID}} }
func (r routes) Traits(t *schema.Table, _ Output) Traits  { return r[t.ID.Name].Traits }
func (r routes) Topic(t *schema.Table, _ Output) string   { return r[t.ID.Name].topic }

func (r routes) newRecorder(finalized bool) *Recorder {
	recorder := NewRecorder(Config{Scope: r, Logger: zap.NewNop(), Position: func() string { return "" }, HasLevel5: func() bool { return finalized }})
	var tables []*schema.Table
	for name := range r {
		tables = append(tables, &schema.Table{ID: tableID(name)})
	}
	recorder.SetTables(tables, nil, nil)
	return recorder
}

func TestRemedy_IsKnownFromTheStart(t *testing.T) {
	scope := routes{
		"plain": {topic: "plain"}, "archive": {"archive", Traits{RetainsKeys: true}}, "masked": {"masked", Traits{Unmappable: "masked"}},
		"merged1": {topic: "merged"}, "merged2": {topic: "merged"},
		"shard1": {"shards", Traits{KeySpace: "1"}}, "shard2": {"shards", Traits{KeySpace: "2"}}, "shard3": {"shards", Traits{KeySpace: "2"}},
		"skips": {"skips", Traits{Unverifiable: "skips updates", CanDelete: true}}, "unknown": {"", Traits{Unverifiable: frozen.UnknownDefinition}},
	}
	f := func(table string, c Cause, want, beforeFinalize Remedy) {
		t.Helper()
		for finalized, want := range map[bool]Remedy{true: want, false: beforeFinalize} {
			r := scope.newRecorder(finalized)
			c.Tables = []schema.ID{tableID(table)}
			r.Add(c, "cause")
			r.Add(Of(c.Reason, tableID(table)), "a later cause")
			if m := r.List()[0]; m.Remedy() != want || (!finalized && m.Obstacle != (Obstacle{})) {
				t.Errorf("%s, finalized %t: got %s for %+v, want %s", table, finalized, m.Remedy(), m, want)
			}
		}
	}
	values, removed, rekeys := Cause{Reason: Values}, Cause{Reason: Removed}, Cause{Reason: Values, Rekeys: true}
	f("plain", Cause{Reason: Values, KeyChanged: true}, ByRepair, ByRepair)
	f("plain", rekeys, ByRebuild, ByRepair)
	f("archive", rekeys, ByDismissal, ByRepair)
	f("shard1", rekeys, ByDismissal, ByRepair)
	f("masked", values, BySnapshot, ByRepair)
	f("merged1", values, BySnapshot, ByRepair)
	f("merged1", removed, ByDismissal, ByRepair)
	f("shard1", removed, ByRepair, ByRepair)
	f("shard2", values, BySnapshot, ByRepair)
	f("skips", removed, ByDeletes, ByDismissal)
	f("skips", values, BySnapshot, BySnapshot)
	f("unknown", values, ByRestart, ByRestart)
}

func TestSetObstacles_KeepsLaterCause(t *testing.T) {
	r, o := routes{"a": {topic: "a"}}.newRecorder(true), Output{Table: tableID("a")}
	r.Add(Cause{Reason: Values, Outputs: []Output{o}, Rekeys: true}, "cause")
	serial := r.List()[0].Serial
	for _, c := range []struct {
		through Serial
		found   Obstacle
		want    Remedy
	}{{serial - 1, Obstacle{}, ByRebuild}, {serial, Obstacle{}, ByRepair}, {serial, NeedsRebuild("reason", false), ByRebuild}} {
		r.SetObstacles(o, c.through, map[Reason]Obstacle{Values: c.found})
		if m := r.List()[0]; m.Remedy() != c.want || m.Serial != serial {
			t.Errorf("got %+v, want %s", m, c.want)
		}
	}
}

func TestFixCommand_BlocksForUnorderedTable(t *testing.T) {
	o := Output{Table: tableID("a")}
	for _, unordered := range []bool{false, true} {
		r := routes{"a": {"a", Traits{Unordered: unordered}}}.newRecorder(true)
		r.Add(Of(Values, o.Table), "cause")
		r.SetObstacles(o, r.set.serial, map[Reason]Obstacle{Values: {Reason: "unmappable"}})
		if got := r.List()[0].FixCommand("shop"); !strings.HasPrefix(got, "cdcd snapshot ") || strings.Contains(got, "--blocking") != unordered {
			t.Errorf("unordered %t: got %q", unordered, got)
		}
	}
}

func TestSetTables_KeepsObstacleOfSameConfiguration(t *testing.T) {
	o := Output{Table: tableID("a")}
	for verified, want := range map[bool]Remedy{true: BySnapshot, false: ByRepair} {
		r := routes{"a": {topic: "a"}}.newRecorder(true)
		r.Add(Of(Values, o.Table), "cause")
		r.SetObstacles(o, r.set.serial, map[Reason]Obstacle{Values: {Reason: "unmappable"}})
		r.EndSession()
		r.SetTables([]*schema.Table{{ID: o.Table}}, nil, map[Output]bool{o: verified})
		if got := r.List()[0].Remedy(); got != want {
			t.Errorf("verified %t: got %s, want %s", verified, got, want)
		}
	}
}

func TestRemedy_DeletesNoOldKeysAlone(t *testing.T) {
	id := tableID("skips")
	removed, moved := Of(Removed, id), Cause{Reason: Values, Tables: []schema.ID{id}, KeyChanged: true}
	cascade := Of(Cascade, id)
	for _, causes := range [][]Cause{{removed, moved}, {moved, removed}, {removed, cascade}, {cascade, removed}} {
		r := routes{"skips": {"skips", Traits{Unverifiable: "skips updates", CanDelete: true}}}.newRecorder(true)
		for _, c := range causes {
			r.Add(c, "cause")
		}
		for _, m := range r.List() {
			if m.Remedy() != ByDismissal {
				t.Errorf("got %s for %+v, want a dismissal", m.Remedy(), m)
			}
		}
	}
}

func TestRemedy_DeletesAfterUnlistedDDL(t *testing.T) {
	id := tableID("a")
	removed, altered := Of(Removed, id), Cause{Reason: Unverified, Tables: []schema.ID{id}, Alters: true}
	for isComparable, want := range map[bool]Remedy{true: ByDeletes, false: ByDismissal} {
		for _, causes := range [][]Cause{{removed, altered}, {altered, removed}} {
			r := routes{"a": {"a", Traits{Unverifiable: "filtered", CanDelete: true, Comparable: isComparable}}}.newRecorder(true)
			for _, c := range causes {
				r.Add(c, "cause")
			}
			key := Key{Output{Table: id}, Removed}
			if got := r.set.marks[key].Remedy(); got != want {
				t.Errorf("comparable %t: got %s, want %s", isComparable, got, want)
			}
			if _, err := r.Clear(t.Context(), Selector{Reason: Unverified, Through: r.set.serial}, Dismissal); err != nil {
				t.Fatal(err)
			}
			if got := r.set.marks[key].Remedy(); got != ByDismissal || !r.DismissedMoves(key.Output).Keys {
				t.Errorf("comparable %t: got %s and %+v after a dismissal, want a guard", isComparable, got, r.DismissedMoves(key.Output))
			}
		}
	}
}

func TestFixCommand_RepairsIncomparableRecords(t *testing.T) {
	r, o := routes{"a": {topic: "a"}}.newRecorder(true), Output{Table: tableID("a")}
	r.Add(Cause{Reason: Unverified, Outputs: []Output{o}, Alters: true}, "cause")
	r.SetObstacles(o, r.set.serial, map[Reason]Obstacle{Unverified: {Remedy: ByRepair}})
	if got, want := r.List()[0].FixCommand("shop"), "cdcd verify shop d.a --unverified --repair"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRemedy_NewDoubtNeedsVerification(t *testing.T) {
	r, o := routes{"a": {topic: "a"}}.newRecorder(true), Output{Table: tableID("a")}
	doubt := Cause{Reason: Unverified, Outputs: []Output{o}, Alters: true}
	r.Add(doubt, "cause")
	r.SetObstacles(o, r.set.serial, map[Reason]Obstacle{Unverified: {Reason: "reason", Remedy: ByDismissal}})
	first := r.List()[0].Remedy()
	r.Add(doubt, "cause")
	if second := r.List()[0].Remedy(); first != ByDismissal || second != ByVerification {
		t.Errorf("got %s and then %s, want a dismissal and then a verification", first, second)
	}
}

func TestRemedy_KeepsObstacleAfterKeyChange(t *testing.T) {
	for found, want := range map[Obstacle]Remedy{NeedsRebuild("reason", false): ByRebuild, {Reason: frozen.ExcludedSources, Remedy: ByDeletes}: ByDismissal} {
		r, o := routes{"a": {"a", Traits{CanDelete: true}}}.newRecorder(true), Output{Table: tableID("a")}
		r.Add(Cause{Reason: Removed, Outputs: []Output{o}, KeyChanged: true}, "cause")
		r.SetObstacles(o, r.set.serial, map[Reason]Obstacle{Removed: found})
		if m := r.List()[0]; m.Remedy() != want {
			t.Errorf("got %s for %+v, want %s", m.Remedy(), m, want)
		}
	}
}
