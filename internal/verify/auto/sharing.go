package auto

import (
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// A table or a connector that has left a rerouted topic leaves keys that look extra. If the records do not
// name their table, only the surveys of that time can have noticed it.

// maxFormerAge limits the notes of an absent table, and that of a formerly shared topic that has no output
// and none of the connector's records.
const maxFormerAge = 30 * 24 * time.Hour

// NoteFirstStart records that the connector has not written to its topics yet.
func (s *Scheduler) NoteFirstStart() {
	if s.watchesSharing() {
		note.SharingWatched.Set(s.cfg.Marks, time.Time{})
	}
}

func (s *Scheduler) watchesSharing() bool { return s.cfg.Reroutes && s.cfg.Policy.IsEnabled() }

// noteSharing updates the [note.TopicWriter] of each topic.
func (s *Scheduler) noteSharing(now time.Time) {
	former := note.TopicWriter.Keys(s.cfg.Marks)
	if !s.watchesSharing() {
		note.SharingWatched.Delete(s.cfg.Marks)
		for topic := range former {
			note.TopicWriter.Of(topic).Delete(s.cfg.Marks)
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
		delete(former, topic)
	}
	for topic := range former {
		writer := note.TopicWriter.Of(topic)
		if !s.cfg.Marks.HasTopic(topic) && now.Sub(writer.Get(s.cfg.Marks).Since) > maxFormerAge {
			writer.Delete(s.cfg.Marks)
		}
	}
	if _, watched := note.SharingWatched.Lookup(s.cfg.Marks); !watched {
		note.SharingWatched.Set(s.cfg.Marks, now)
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
	w, known := note.TopicWriter.Of(topic).Lookup(s.cfg.Marks)
	if known && w.Output == sole {
		return
	}
	w.Output = sole
	if known || sole.IsAll() {
		w.Since = now.UTC()
	}
	note.TopicWriter.Of(topic).Set(s.cfg.Marks, w)
}

// isExclusive reports whether the topic of an output is known to contain no other table's keys.
func (s *Scheduler) isExclusive(o mark.Output, topic string) bool {
	w := note.TopicWriter.Of(topic).Get(s.cfg.Marks)
	since, watched := note.SharingWatched.Lookup(s.cfg.Marks)
	return watched && w.Output == o && !s.load(o).Proven.Before(latest(since, w.Since))
}
