package connector

import (
	"errors"
	"fmt"
	"strings"

	"cdcd/schema"
	"cdcd/sink/target"
)

// maxNamed is how many tables of a topic are named at most.
const maxNamed = 5

// ofTables adds to the refusal of a topic's records whose they are.
func (s *session) ofTables(err error, tables []*schema.Table) error {
	rejected, ok := errors.AsType[target.TopicError](err)
	if !ok || rejected.RejectedTopic() == "" {
		return err
	}
	var names []string
	for _, t := range tables {
		if !s.cfg.Filter.Table(t.ID) || !s.json.Feeds(t, rejected.RejectedTopic()) {
			continue
		}
		if len(names) == maxNamed {
			names = append(names, "…")
			break
		}
		name := t.ID.String()
		if !s.json.Keyed(t) {
			name += " (without a key)"
		}
		names = append(names, name)
	}
	if names == nil {
		return err
	}
	return fmt.Errorf("%w; the topic is of table %s", err, strings.Join(names, ", "))
}
