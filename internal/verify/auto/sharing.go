package auto

import (
	"encoding/json"
	"strings"
	"time"

	"cdcd/internal/mark"
	"cdcd/schema"
)

// A table or a connector that has left a rerouted topic leaves keys that look extra. If the records do not
// name their table, only the surveys of that time can have noticed it.

const (
	// watchedNote holds the time since which surveys have looked for shared topics, or fromFirstStart.
	watchedNote    = "verify-watched"
	fromFirstStart = "first"
	// writerPrefix and a topic name the note that holds its soleWriter.
	writerPrefix = "verify-writer/"
	// maxFormerAge limits the notes of an absent table, and that of a formerly shared topic that has no output
	// and none of the connector's records.
	maxFormerAge = 30 * 24 * time.Hour
)

// soleWriter is the output that last had a topic to itself. It outlasts that output.
type soleWriter struct {
	Output mark.Output `json:"output,omitzero"` // zero while the topic is shared
	Since  time.Time   `json:"since,omitzero"`  // zero if no survey has seen another writer
}

func (s *Scheduler) loadWriter(topic string) (w soleWriter, known bool) {
	known = json.Unmarshal([]byte(s.cfg.Marks.Note(writerPrefix+topic)), &w) == nil
	return w, known
}

// NoteFirstStart records that the connector has not written to its topics yet.
func (s *Scheduler) NoteFirstStart() {
	if s.watchesSharing() {
		s.cfg.Marks.SetNote(watchedNote, fromFirstStart)
	}
}

func (s *Scheduler) watchesSharing() bool { return s.cfg.Reroutes && s.cfg.Policy.IsEnabled() }

// noteSharing updates the soleWriter of each topic.
func (s *Scheduler) noteSharing(now time.Time) {
	former := s.cfg.Marks.Notes(writerPrefix)
	if !s.watchesSharing() {
		s.cfg.Marks.SetNote(watchedNote, "")
		for name := range former {
			s.cfg.Marks.SetNote(name, "")
		}
		return
	}
	connectors := s.cfg.Node.ListWriters()
	for topic, outputs := range s.cfg.Marks.GroupByTopic(s.cfg.Marks.Tables()...) {
		var sole mark.Output
		if len(outputs) == 1 && connectors.ExplainShared(s.cfg.Connector, topic) == "" {
			sole = outputs[0]
		}
		s.noteWriter(topic, sole, now)
		delete(former, writerPrefix+topic)
	}
	for name := range former {
		topic := strings.TrimPrefix(name, writerPrefix)
		if w, _ := s.loadWriter(topic); !s.cfg.Marks.HasTopic(topic) && now.Sub(w.Since) > maxFormerAge {
			s.cfg.Marks.SetNote(name, "")
		}
	}
	if s.cfg.Marks.Note(watchedNote) == "" {
		writeTime(s.cfg.Marks, watchedNote, now)
	}
}

// NoteCreated records the topics of a new table, which may be gone before the next survey.
func (s *Scheduler) NoteCreated(t *schema.Table) {
	if s.watchesSharing() {
		for topic, outputs := range s.cfg.Marks.GroupByTopic(t) {
			s.noteWriter(topic, outputs[0], time.Now())
		}
	}
}

func (s *Scheduler) noteWriter(topic string, sole mark.Output, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w, known := s.loadWriter(topic)
	if known && w.Output == sole {
		return
	}
	if w.Output = sole; known || sole.IsAll() {
		w.Since = now.UTC()
	}
	data, _ := json.Marshal(w) //nolint:errchkjson // only a time after the year 9999 fails
	s.cfg.Marks.SetNote(writerPrefix+topic, string(data))
}

// isExclusive reports whether the topic of an output is known to contain no other table's keys.
func (s *Scheduler) isExclusive(o mark.Output, topic string) bool {
	w, _ := s.loadWriter(topic)
	note := s.cfg.Marks.Note(watchedNote)
	watched, _ := time.Parse(time.RFC3339Nano, note) // zero for fromFirstStart
	return note != "" && w.Output == o && !s.load(o).Proven.Before(latest(watched, w.Since))
}
