package config

import (
	"slices"
	"strings"

	"cdcd/internal/base/topicname"
)

const deadLetterProperty = "cdcd.dead.letter.topic"

// parseDeadLetters reads the limit on dead letters and validates their topic. The encoder
// detects a collision with a table's topic.
func (p *parser) parseDeadLetters(c *Config) {
	const limit = "cdcd.dead.letter.max.consecutive"
	c.MaxDeadLetters = p.v.Int(limit)
	switch topic := c.Format.DeadLetterTopic; {
	case topic == "":
		if p.v.Set(limit) {
			p.warn(limit, "has no effect without "+deadLetterProperty)
		}
	case !topicname.Valid(topic):
		p.fail(deadLetterProperty, "invalid topic name: a name must have 1 to 249 letters, digits, '.', '_' and '-'")
	case strings.HasPrefix(topic, "__"):
		p.fail(deadLetterProperty, reservedTopic)
	case slices.Contains(c.metadataTopics(), topic):
		p.fail(deadLetterProperty, "is also the topic for schema changes, heartbeats, transactions, notifications or signals; choose another name")
	}
}
