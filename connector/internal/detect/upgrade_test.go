package detect

import (
	"testing"

	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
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
