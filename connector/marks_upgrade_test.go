package connector

import (
	"testing"

	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
)

// A start may apply the configuration twice, and crash before it commits the first result.
func TestCompleteRecord_KeepsNoteUntilCommit(t *testing.T) {
	for uncommitted, want := range map[bool]string{true: "old", false: ""} {
		r := reconfiguration{out: &output{marks: mark.NewRecorder(mark.Config{})}, at: &startPoint{reconfigured: uncommitted}}
		note.PreviousConfig.Set(r.out.marks, "old")
		r.completeRecord(routing.Record{Routing: "topic.prefix=new"})
		if got := note.PreviousConfig.Get(r.out.marks); got != want {
			t.Errorf("uncommitted=%t: got the note %q, want %q", uncommitted, got, want)
		}
	}
}
