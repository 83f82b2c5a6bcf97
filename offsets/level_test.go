package offsets

import (
	"errors"
	"testing"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// TestLevel_OnlyRises: a snapshot of the first level has nothing that release 0.1 does not
// read, and one of a later level says that it is of a later release.
func TestLevel_OnlyRises(t *testing.T) {
	s := play(t, PutConnector{"c", []byte("{}"), nil})
	first, err := s.Snapshot()
	if err != nil || first[0] != frameVersion || s.Level() != Level1 {
		t.Fatalf("a new state has level %d and format %d: %v", s.Level(), first[0], err)
	}
	if err := errors.Join(s.Apply(2, SetLevel{Level2}), s.Apply(3, SetLevel{Level2})); err != nil || s.Level() != Level2 {
		t.Fatalf("level %d: %v", s.Level(), err)
	}
	second, err := s.Snapshot()
	if err != nil || second[0] != frameLevelBase+byte(Level2) {
		t.Fatalf("format %d: %v", second[0], err)
	}
	if s, err = Restore(second); err != nil || s.Level() != Level2 || s.Clone().Level() != Level2 {
		t.Fatalf("restored: level %d, %v", s.Level(), err)
	}
	if _, err := Encode(SetLevel{Newest + 1}); !errors.Is(err, ErrInvalid) {
		t.Errorf("a level that this release does not know: %v", err)
	}
}

// TestLevel_EveryUpgrade raises each earlier level to the newest one, through the stored forms.
func TestLevel_EveryUpgrade(t *testing.T) {
	for _, before := range [][]Command{{put("c")}, {SetLevel{Level2}, put("c")}, {SetLevel{Level3}, put("c")}, {SetLevel{Level4}, put("c")}} {
		snapshot, err := play(t, append(before, SetLevel{Newest}, SetLevel{Level2})...).Snapshot()
		if err != nil || snapshot[0] != frameNewest {
			t.Fatalf("format %d: %v", snapshot[0], err)
		}
		if s, err := Restore(snapshot); err != nil || s.Level() != Newest || s.Config("c") == nil {
			t.Errorf("after %v: %v", before, err)
		}
	}
}

// Release 0.2 rejects an offset with a key version as corrupt.
func TestNeeds_Keys(t *testing.T) {
	o := Offset{N: 1, Revision: 1, Keys: event.DebeziumKeys}
	for _, c := range []Command{Mirror{Entries: []Entry{{Offset: o}, {Offset: Offset{Revision: 1}}}}, Reset{Offset: o}} {
		if got := Needs(c); got != Level3 {
			t.Errorf("%T needs level %d, want 3", c, got)
		}
	}
}

func TestNeeds_DeduplicatingSink(t *testing.T) {
	for _, o := range []Offset{{MessageEpoch: "e"}, {Marks: "m"}, {Snapshot: &event.Progress{Replay: true}}} {
		if got := Needs(Mirror{Entries: []Entry{{Offset: o}}}); got != Level3 {
			t.Errorf("%+v: got level %d, want 3", o, got)
		}
	}
}

func TestNeeds_Obstacle(t *testing.T) {
	for want, m := range map[Level]mark.Mark{Level4: {}, Level5: {Obstacle: mark.Obstacle{Reason: "r"}}} {
		if got := Needs(UpdateMarks{Update: mark.Update{Put: []mark.Mark{m}}}); got != want {
			t.Errorf("got level %d, want %d", got, want)
		}
	}
}

func TestNeeds_DeadLetters(t *testing.T) {
	o := Offset{N: 1, DeadLetters: []event.TableCount{{Events: 1}}}
	if got := Needs(Mirror{Entries: []Entry{{Offset: o}}}); got != Level3 {
		t.Errorf("got level %d, want 3", got)
	}
}

func TestNeeds_ContractCounters(t *testing.T) {
	for _, o := range []Offset{{ContractRevision: 1}, {Split: &event.Split{ContractRows: []event.TableCount{{Events: 1}}}}} {
		if got := Needs(Reset{Offset: o}); got != Level3 {
			t.Errorf("%+v needs level %d, want 3", o, got)
		}
	}
}

func TestNeeds_SplitChecksum(t *testing.T) {
	for checksum, want := range map[uint32]Level{0: Level1, 7: Level3} {
		if got := Needs(Reset{Offset: Offset{Split: &event.Split{Checksum: checksum}}}); got != want {
			t.Errorf("checksum %d needs level %d, want %d", checksum, got, want)
		}
	}
}

// TestNeeds_Revision: release 0.1 takes an offset with a revision for damage.
func TestNeeds_Revision(t *testing.T) {
	for revision, want := range map[int64]Level{0: Level1, 1: Level2} {
		o := Offset{N: 1, Revision: revision}
		for _, c := range []Command{Mirror{Entries: []Entry{{}, {Offset: o}}}, Reset{Offset: o}} {
			if got := Needs(c); got != want {
				t.Errorf("%T with revision %d needs level %d, want %d", c, revision, got, want)
			}
		}
	}
}

// Release 0.3 can resume a snapshot whose view has lost its level 4 fields.
func TestProject_ViewAtLevel3(t *testing.T) {
	withView := func(v event.View) Offset { return Offset{Snapshot: &event.Progress{Views: []event.View{v}}} }
	want := marshalOffset(t, withView(event.View{Window: "w"}))
	for _, v := range []event.View{{Window: "w", Omitted: []schema.ID{{Name: "t"}}}, {Window: "w", Drops: "d"}} {
		if got := Needs(Reset{Offset: withView(v)}); got != Level4 {
			t.Errorf("%+v needs level %d, want 4", v, got)
		}
		if got, err := Project(withView(v), Level3); err != nil || marshalOffset(t, got) != want {
			t.Errorf("%+v: got %s, %v", v, marshalOffset(t, got), err)
		}
	}
}
