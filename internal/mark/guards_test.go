package mark

import (
	"math"
	"testing"

	"go.uber.org/zap"

	"cdcd/internal/mark/note"
	"cdcd/schema"
)

func TestUnproven_OutlastsDismissalAndRename(t *testing.T) {
	from, to := Output{Table: schema.ID{Name: "a"}, Contract: "c"}, Output{Table: schema.ID{Name: "b"}, Contract: "c"}
	r := NewRecorder(Config{Logger: zap.NewNop()})
	r.Put(Mark{Key: Key{from, Source}})
	note.Verification.Of(from).Set(r, []byte("{}"))
	serial := r.Unproven(from)
	if _, err := r.Clear(t.Context(), Selector{Through: math.MaxUint64}, "dismissal"); err != nil {
		t.Fatal(err)
	}
	r.Move(from, to)
	r.Trust(to, serial-1)
	if serial == 0 || r.Unproven(to) != serial || note.Verification.Of(to).Get(r) == nil {
		t.Errorf("got the notes %v, want the serial %d", r.ListNotes(), serial)
	}
	r.Complete(to, serial-1)
	if r.Omitted(to) != serial {
		t.Errorf("got the notes %v, want the dismissal", r.ListNotes())
	}
	r.Complete(to, serial)
	r.Trust(to, serial)
	if len(r.ListNotes()) != 1 {
		t.Errorf("got the notes %v, want only the record", r.ListNotes())
	}
	r = NewRecorder(Config{})
	r.Distrust([]Output{to})
	if r.Unproven(to) == 0 {
		t.Error("Distrust has no effect without a mark")
	}
}

func TestUnproven_OutlastsDismissalBeforeStart(t *testing.T) {
	all := Mark{Key: Key{Reason: Source}, Schema: 5}
	for name, put := range map[string]func(*rig){
		"failure": func(g *rig) { g.Put(all) },
		"reset": func(g *rig) {
			g.check(g.raft.UpdateMarks(t.Context(), NewUpdate(all)))
		},
	} {
		g := newRig(t)
		put(g)
		_, err := g.Clear(t.Context(), Selector{Through: math.MaxUint64}, "dismissal")
		g.check(err)
		g.crash()
		g.expect("")
		for table, want := range map[string]bool{"a": true, "late": true, "early": false} {
			if got := g.Unproven(Output{Table: tableID(table)}) > 0; got != want || g.ReadNote(note.Unproven.Of(Output{}).Name) != "" {
				t.Errorf("%s: table %s is unproven: %t; notes: %v", name, table, got, g.ListNotes())
			}
		}
	}
}

func TestDismissal_KeepsNewestGuard(t *testing.T) {
	r, o := routes{"a": {topic: "a"}}.newRecorder(true), Output{Table: tableID("a")}
	r.Add(Cause{Reason: Unverified, Outputs: []Output{o}, Alters: true}, "cause")
	between := r.set.serial
	r.Add(Cause{Reason: Values, Outputs: []Output{o}, KeyChanged: true}, "cause")
	for _, reason := range []Reason{Values, Unverified} {
		if _, err := r.Clear(t.Context(), Selector{Reason: reason, Through: math.MaxUint64}, Dismissal); err != nil {
			t.Fatal(err)
		}
	}
	r.TrustKeys(o, between)
	if !r.DismissedMoves(o).Keys {
		t.Error("a result from before the key change has lifted its guard")
	}
}
