package detect

import (
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/test/env/configtest"
)

// A start may apply the configuration twice, and crash before it commits the first result.
func TestCompleteRecord_KeepsNoteUntilCommit(t *testing.T) {
	for uncommitted, want := range map[bool]string{true: "old", false: ""} {
		marks := mark.NewRecorder(mark.Config{})
		note.PreviousConfig.Set(marks, "old")
		New(t.Context(), Config{Marks: marks}).Start(Point{Reconfigured: uncommitted}).CompleteRecord(routing.Record{Routing: "topic.prefix=new"})
		if got := note.PreviousConfig.Get(marks); got != want {
			t.Errorf("uncommitted=%t: got the note %q, want %q", uncommitted, got, want)
		}
	}
}

func TestCompleteRecord_MarksUnreadableNote(t *testing.T) {
	cfg, _, err := config.Parse("shop", configtest.Shop())
	if err != nil {
		t.Fatal(err)
	}
	recorder := routing.Recorder{Config: &cfg, Durable: true}
	for stored, want := range map[string]bool{"": false, encodeNote(recorder): false, routing.UnknownChange: false, "\x00": true} {
		marks := mark.NewRecorder(mark.Config{Logger: zap.NewNop()})
		note.PreviousConfig.Set(marks, stored)
		New(t.Context(), Config{Marks: marks}).Start(Point{Recorder: recorder}).CompleteRecord(routing.Record{})
		if got := marks.Has(mark.Key{Reason: mark.Skipped}); got != want {
			t.Errorf("the note %q sets a mark: %t", stored, got)
		}
	}
}
