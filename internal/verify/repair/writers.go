package repair

import (
	"fmt"
	"net/url"
	"slices"

	"cdcd/offsets"
)

// Writers holds the topics that the connectors of a cluster have written to.
type Writers []writer

type writer struct {
	connector string
	topics    []string // sorted
}

// ListWriters returns the writers in s. The result does not change with s.
func ListWriters(s *offsets.State) (all Writers) {
	for _, name := range s.Connectors() {
		all = append(all, writer{name, s.Topics(name)})
	}
	return all
}

// ExplainShared returns the reason why a connector must not repair a topic, or "". The keys of another
// connector in that topic would appear to be extra.
func (all Writers) ExplainShared(connector, topic string) string {
	for _, w := range all {
		if _, writes := slices.BinarySearch(w.topics, topic); writes && w.connector != connector {
			return fmt.Sprintf("connector %s also writes to topic %s; if it no longer does, send PUT /connectors/%s/topics/reset", w.connector, topic, url.PathEscape(w.connector))
		}
	}
	return ""
}
