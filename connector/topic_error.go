package connector

import (
	"errors"
	"fmt"
	"strings"

	"cdcd/schema"
	"cdcd/sink/target"
)

// maxListedTables limits the number of tables that an error lists for a topic.
const maxListedTables = 5

// annotateTopicError extends an error about a topic that rejected records with the names of the
// tables that are published to that topic.
func (s *session) annotateTopicError(err error, tables []*schema.Table) error {
	rejected, ok := errors.AsType[target.TopicError](err)
	if !ok || rejected.RejectedTopic() == "" {
		return err
	}
	var names []string
	for _, t := range tables {
		if !s.cfg.Filter.HasChangeTopic(t.ID) || !s.encoder.Feeds(t, rejected.RejectedTopic()) {
			continue
		}
		if len(names) == maxListedTables {
			names = append(names, "…")
			break
		}
		name := t.ID.String()
		if !s.encoder.Keyed(t) {
			name += " (without a key)"
		}
		names = append(names, name)
	}
	if names == nil {
		return err
	}
	return fmt.Errorf("%w; the topic receives the records of %s", err, strings.Join(names, ", "))
}
