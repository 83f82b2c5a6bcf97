package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/sink/kafka"
)

const maxTopicPartitions = 100_000

// parseTopicDefaults parses the topic.creation properties. A group inherits the default group's
// partition count and replication factor, but none of its other settings.
// Source: KIP-158; SourceConnectorConfig.enrich and topicCreationOtherConfigs.
func (p *parser) parseTopicDefaults() kafka.TopicDefaults {
	var groups []string
	if !p.v.Wrong("topic.creation.groups") {
		groups = p.v.List("topic.creation.groups")
	}
	base := p.parseTopicGroup("default", groups)
	t := kafka.TopicDefaults{
		AutoCreate: p.v.Bool("topic.creation.enable"), Partitions: base.Partitions, Replication: base.Replication, Configs: base.Configs,
	}
	for _, name := range groups {
		if name == "default" {
			p.warn("topic.creation.groups", "listing the group default has no effect: it always exists and is tried last")
			continue
		}
		g := p.parseTopicGroup(name, groups)
		g.Partitions, g.Replication = cmp.Or(g.Partitions, base.Partitions), cmp.Or(g.Replication, base.Replication)
		if g.Matches = p.parseTopicFilter(name); g.Matches != nil {
			t.Groups = append(t.Groups, g)
		}
	}
	return t
}

// parseCompaction parses cdcd.topic.compaction. It refuses the features whose records compaction would
// reject or lose, and exempts the topics in which a key does not identify a row.
func (p *parser) parseCompaction(c *Config) {
	const name = "cdcd.topic.compaction"
	switch {
	case !p.v.Bool(name):
		return
	case !slices.Contains(c.Format.Skip, event.Truncate) && !p.v.Wrong("skipped.operations"):
		p.fail(name, "a compacted topic rejects truncate events, which have no key; add t to skipped.operations")
	case c.Large.Mode == LargeChunk:
		p.fail(name, "compaction would keep only the last part of a large value; set cdcd.large.values=store")
	case p.countTransforms("EventRouter") > 0:
		p.fail(name, "compaction would keep only the last outbox event of each aggregate; select the compacted topics with topic.creation.groups instead")
	case !c.Format.Tombstones:
		p.warn(name, "compaction will never remove deleted rows, because tombstones.on.delete is off; enable it")
	}
	if c.Format.KeyColumns != nil || c.Format.Naming.OnlyTable || c.Format.Naming.Rename != nil ||
		p.countTransforms("ValueToKey", "ExtractField$Key", "MaskField$Key", "ReplaceField$Key", "RegexRouter", "ByLogicalTableRouter", "ContentBasedRouter") > 0 {
		p.warn(name, "keys or topics are customized; if two rows have the same key in one topic, compaction keeps only one, so check that the keys are unique")
	}
	if n := c.Format.Naming; !n.Distinct && !n.Escape {
		p.warn(name, "tables whose names differ only in special characters share a topic, and replace each other's rows; set cdcd.topic.escape.names=true")
	}
	exempt := append(c.metadataTopics(), c.Format.DeadLetterTopic)
	c.Topics.Compacts = func(topic string) bool { return !slices.Contains(exempt, topic) }
}

// parseTopicGroup parses the settings with which a group creates topics. If groups contains both a
// and a.b, the properties of a.b are not topic settings of a.
func (p *parser) parseTopicGroup(name string, groups []string) kafka.TopicGroup {
	prefix := "topic.creation." + name + "."
	g := kafka.TopicGroup{
		Name:        name,
		Partitions:  int32(p.parseTopicCount(prefix+"partitions", maxTopicPartitions)),
		Replication: int16(p.parseTopicCount(prefix+"replication.factor", math.MaxInt16)),
		Configs:     p.v.Under(prefix),
	}
	for _, option := range []string{"partitions", "replication.factor", "include", "exclude"} {
		delete(g.Configs, option)
	}
	for _, other := range groups {
		if nested, ok := strings.CutPrefix(other+".", name+"."); ok && nested != "" {
			maps.DeleteFunc(g.Configs, func(option, _ string) bool { return strings.HasPrefix(option, nested) })
		}
	}
	return g
}

// parseTopicCount parses a partition count or replication factor. It returns 0 if it is unset.
func (p *parser) parseTopicCount(name string, limit int64) int64 {
	n := p.v.Int(name)
	if p.v.Set(name) && n != -1 && (n < 1 || n > limit) {
		p.fail(name, "want a positive number up to %d, or -1 for the broker's default", limit)
	}
	return n
}

// parseTopicFilter returns a function that reports whether a topic belongs to a group, or nil if
// no topic can.
func (p *parser) parseTopicFilter(group string) func(string) (bool, error) {
	prefix := "topic.creation." + group + "."
	if name := prefix + "include"; !p.isConfigured(name) {
		p.warn("topic.creation.groups", fmt.Sprintf("group %q matches no topic; set %q", group, name))
	}
	include, exclude := p.parseTopicPatterns(prefix+"include"), p.parseTopicPatterns(prefix+"exclude")
	if include == nil {
		return nil
	}
	return func(topic string) (bool, error) {
		if exclude != nil {
			if excluded, err := exclude.Matches(topic); excluded || err != nil {
				return false, err
			}
		}
		return include.Matches(topic)
	}
}

// parseTopicPatterns compiles an include or exclude list, or returns nil if it is empty or invalid.
// Unlike Debezium's lists, it is case-sensitive and has no escape for commas. The items form one
// alternation, so a flag such as (?i) also applies to the later items.
// Source: TopicCreationGroup; TopicCreationConfig.REGEX_VALIDATOR.
func (p *parser) parseTopicPatterns(name string) (re *java.Regexp) {
	patterns := p.v.List(name)
	if len(patterns) > 1 { // each item must also be valid by itself
		patterns = append(patterns, strings.Join(patterns, "|"))
	}
	for _, pattern := range patterns {
		var err error
		switch re, err = p.patterns.CompileRegexp(pattern); {
		case errors.Is(err, java.ErrOpenRepetition):
			p.fail(name, "a repetition is not closed; every comma in this list separates two regular expressions, so write x{1,3} as x(?:x?){2}, and x{2,} as x{2}x*")
			return nil
		case err != nil:
			p.fail(name, "%v", err)
			return nil
		}
	}
	return re
}

const reservedTopic = "names that start with __ are reserved for state topics and other internal topics"

// metadataTopics returns the topics for schema changes, heartbeats, notifications, signals and
// transactions.
func (c Config) metadataTopics() []string {
	used := []string{c.Format.TopicPrefix, c.Heartbeat.Topic, c.Notifications.Topic, c.Signals.Kafka.Name}
	if c.TransactionTopic != "" {
		used = append(used, c.Format.TopicPrefix+c.Format.TopicDelimiter+c.TransactionTopic)
	}
	return used
}
