package connector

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

// NoteReplaced returns an update of the connector's marks that must be stored before an edit of its lists
// or routing, at level 4. The update is empty, and parseReplaced is not called, if the next start can
// already detect the edit. It uses only History, Key, Stored and the name of Config.
func (c TopicChange) NoteReplaced(marks *mark.Set, parseReplaced func() (config.Config, error)) mark.Update {
	recorder := routing.Recorder{Config: &c.Config, Key: c.Key, Durable: true}
	if note.PreviousConfig.Get(marks) != "" || recorder.Decode(recordedAt(c.History, c.Stored.Schema).lists).IsComplete() {
		return mark.Update{}
	}
	encoded := routing.UnknownChange
	if replaced, err := parseReplaced(); err == nil {
		recorder.Config = &replaced
		encoded = encodeNote(recorder)
	}
	var u mark.Update
	note.PreviousConfig.Set(&u, encoded)
	return u
}

// completeRecord adds the parts that a record of the schema history lacks.
func (r *reconfiguration) completeRecord(recorded routing.Record) routing.Record {
	if recorded.IsComplete() {
		if !r.at.reconfigured { // otherwise the record may not be committed yet
			note.PreviousConfig.Delete(r.out.marks)
		}
		return recorded
	}
	noted := r.recorder.Decode(note.PreviousConfig.Get(r.out.marks))
	if recorded.Lists != "" && recorded.Lists != routing.UnknownLists {
		noted.Lists, noted.ListsDigest = recorded.Lists, ""
	}
	return noted
}
