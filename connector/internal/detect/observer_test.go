package detect

import (
	"testing"

	"go.uber.org/zap"

	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
)

func TestTakeover_MarksUnreadableNote(t *testing.T) {
	marks := mark.NewRecorder(mark.Config{Logger: zap.NewNop()})
	marks.WriteNote(note.FormerPosition.Name, `{"offset":"4"}`)
	if err := New(t.Context(), Config{Marks: marks}).Takeover(t.Context(), func() (Fenced, error) { return Fenced{}, nil }); err != nil {
		t.Fatal(err)
	}
	if !marks.Has(mark.Key{Reason: mark.Source}) || marks.ReadNote(note.FormerPosition.Name) != "" {
		t.Errorf("got the marks %v and the notes %v", marks.List(), marks.ListNotes())
	}
}
