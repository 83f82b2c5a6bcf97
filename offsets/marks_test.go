package offsets

import (
	"bytes"
	"errors"
	"maps"
	"reflect"
	"testing"
	"time"

	"cdcd/internal/mark"
	"cdcd/schema"
)

func markCommands() (UpdateMarks, Mirror) {
	key := mark.Key{Output: mark.Output{Table: schema.ID{Database: "d", Name: "t"}, Contract: "orders"}, Reason: mark.Target}
	m := mirror("c", 1, 2)
	m.Entries[0].Ends = map[string]string{"orders": "7", "unknown": "8"}
	return UpdateMarks{Connector: "c", Session: 1, Update: mark.Update{
		Put:    []mark.Mark{{Key: key, Cause: "cause", Position: "1-9", Time: time.Unix(1, 0).UTC(), Serial: 5}},
		Topics: map[string]string{"orders": "id"}, Serial: 6, Backup: 3,
	}}, m
}

func TestUpdateMarks_Codec(t *testing.T) {
	update, ends := markCommands()
	for _, c := range []Command{update, ends} {
		frame, err := Encode(c)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Decode(frame); err != nil || !reflect.DeepEqual(got, c) {
			t.Errorf("decoded %+v, %v; want %+v", got, err, c)
		}
		if Needs(c) != Level4 || frame[0] != frameLevelBase+byte(Level4) {
			t.Errorf("%T has level %d and frame version %d", c, Needs(c), frame[0])
		}
	}
	for _, c := range []UpdateMarks{{}, {Connector: "c", Update: mark.Update{Put: make([]mark.Mark, mark.MaxEntries+1)}}} {
		if _, err := Encode(c); !errors.Is(err, ErrInvalid) {
			t.Errorf("connector %q: %v", c.Connector, err)
		}
	}
}

// At level 4, raft must make the same decisions as the nodes of release 0.4.
func TestUpdateMarks_OutdatedSession(t *testing.T) {
	set := func(id SessionID, entries map[string]string) Command {
		return UpdateMarks{Connector: "c", Session: id, Update: mark.Update{Topics: entries}}
	}
	current := map[string]string{"/verify-since": "new", "/omitted/all": "1", "/damaged/t": "1", "/hiding-rules": "new", "topic": "new"}
	outdated := map[string]string{"/verify-since": "old", "/omitted/all": "", "/damaged/t": "", "/hiding-rules": "old", "topic": "old", "/unproven/all": "7"}
	for level, want := range map[Level]map[string]string{
		Level4: {"/verify-since": "new", "/hiding-rules": "old", "topic": "old"},
		Level5: {"/verify-since": "new", "/omitted/all": "1", "/damaged/t": "1", "/hiding-rules": "new", "topic": "old", "/unproven/all": "7"},
	} {
		s := play(t, SetLevel{level}, session("c", 1, 1), session("c", 2, 1), set(2, current), set(1, outdated))
		if got := s.Marks("c").Export().Topics; !maps.Equal(got, want) {
			t.Errorf("level %d: got %v, want %v", level, got, want)
		}
	}
}

func TestUpdateMarks_State(t *testing.T) {
	update, ends := markCommands()
	refused(t, New(), update, ErrUnknownConnector)
	s := play(t, SetLevel{Level4}, session("c", 1, 1), update, ends, session("c", 2, 1), Reset{Connector: "c", Session: 2})
	ends.Entries[0].Ends["orders"] = "9"
	refused(t, s, ends, ErrStaleSession)
	snapshot, err1 := s.Snapshot()
	restored, err2 := Restore(snapshot)
	clone := s.Clone()
	err3 := s.Apply(9, UpdateMarks{Connector: "c", Update: mark.Update{Delete: s.Marks("c").Select(mark.Selector{Through: 5}), Topics: map[string]string{"orders": ""}}})
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	update.Update.Ends = map[string]string{"orders": "7"}
	for state, want := range map[*State]mark.Update{restored: update.Update, clone: update.Update, s: {Serial: 6, Backup: 3}} {
		if got := state.Marks("c").Export(); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

// Release 0.3 rejects a snapshot with an unknown field.
func TestUpdateMarks_AbsentFromOlderSnapshots(t *testing.T) {
	snapshot, err1 := play(t, SetLevel{Level3}, session("c", 1, 1), mirror("c", 1, 1)).Clone().Snapshot()
	_, body, err2 := decodeFrame(snapshot)
	if err := errors.Join(err1, err2); err != nil || bytes.Contains(body, []byte(`"marks"`)) {
		t.Errorf("snapshot %s: %v", body, err)
	}
}
