package impact

import (
	"slices"

	"cdcd/schema"
	"cdcd/sink/contract"
)

// contractTopics returns the topics of the contracts that read a table.
func (c *connector) contractTopics(id schema.ID) (topics []string) {
	for _, ct := range c.cfg.Format.Contracts {
		if slices.ContainsFunc(ct.Sources, func(s *contract.Source) bool { return slices.Contains(s.Tables, id) }) {
			topics = append(topics, ct.Topic)
		}
	}
	return topics
}
