package detect

import (
	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
)

// The schema history has no lists below level 3, and release 0.3 recorded no routing. Only a start adds
// them, but an edit may precede the first start after finalize. A note then has the configuration that
// the edit replaces. A running connector writes it at finalize, and the edit writes it for any other.

const maxNotedBytes = 64 << 10

// encodeNote returns the value of [note.PreviousConfig].
func encodeNote(recorder routing.Recorder) string {
	cfg := *recorder.Config
	cfg.Snapshot.NewTables = false // Encode then stores digests instead of failing
	recorder.Config, recorder.MaxBytes = &cfg, maxNotedBytes
	encoded, _ := recorder.Encode(new(recorder.NewRecord(routing.Record{})))
	return encoded
}

// NoteConfig stores the current lists and routing, if the cluster's level keeps them out of the schema history.
func (s *Start) NoteConfig() { note.PreviousConfig.Set(s.marks, encodeNote(s.Recorder)) }

// NoteReplaced returns the update that must precede an edit of the lists or routing. recorded is their entry
// in the schema history. The update is empty, and parseReplaced is not called, if the next start can already
// detect the edit.
func NoteReplaced(marks *mark.Set, recorder routing.Recorder, recorded string, parseReplaced func() (config.Config, error)) mark.Update {
	if note.PreviousConfig.Get(marks) != "" || recorder.Decode(recorded).IsComplete() {
		return mark.Update{}
	}
	encoded := routing.UnknownChange
	if replaced, err := parseReplaced(); err == nil {
		recorder.Config = &replaced
		encoded = encodeNote(recorder)
	}
	notes := note.Map{}
	note.PreviousConfig.Set(notes, encoded)
	return mark.Update{Topics: notes}
}

// CompleteRecord adds the parts that a record of the schema history lacks.
func (s *Start) CompleteRecord(recorded routing.Record) routing.Record {
	if recorded.IsComplete() {
		if !s.Reconfigured { // otherwise the record may not be committed yet
			note.PreviousConfig.Delete(s.marks)
		}
		return recorded
	}
	stored, exists := note.PreviousConfig.Lookup(s.marks)
	noted := s.Recorder.Decode(stored)
	if exists && !noted.IsComplete() { // it is damaged, or its lists need an earlier cluster.secret
		s.marks.Evict(note.PreviousConfig.Name)
	}
	if recorded.Lists != "" && recorded.Lists != routing.UnknownLists {
		noted.Lists, noted.ListsDigest = recorded.Lists, ""
	}
	return noted
}
