package advice

import (
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/internal/large"
	"cdcd/internal/problem"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/target"
)

// destinationTopic returns the topic of a table's records, and reports whether the records have
// a key. The topic is "" if it depends on row values.
func (f *CompatChecker) destinationTopic(t *schema.Table) (topic string, keyed bool) {
	if len(f.transforms) > 0 {
		r, _ := f.describeRecords(t)
		return r.topic, r.key != nil
	}
	topic, err := f.records.Encoder.Topic(t)
	if err != nil { // reported later, when a row of the table is encoded
		return "", false
	}
	return topic, f.records.Encoder.Keyed(t)
}

// IsKeyless reports whether the records of a table have no key after the transforms.
func (f *CompatChecker) IsKeyless(t *schema.Table) bool {
	topic, keyed := f.destinationTopic(t)
	return topic != "" && !keyed
}

// TargetNeeds returns the topics and features that a connector with these tables requires of
// Kafka.
func TargetNeeds(ctx context.Context, cfg config.Config, tables []*schema.Table) (target.Needs, error) {
	n := target.Needs{
		Plain: cfg.Delivery == config.Disabled, Requested: cfg.Delivery == config.Requested && cfg.Large.Mode != config.LargeChunk,
		Tombstones: cfg.Format.Tombstones, LargeValues: cfg.Large.Mode != "",
	}
	f, err := NewCompatChecker(ctx, cfg, nil, zap.NewNop())
	if err != nil {
		return n, err
	}
	at := map[string]int{}
	add := func(topic, keyless string) {
		i, known := at[topic]
		switch {
		case topic == "":
		case !known:
			at[topic] = len(n.Topics)
			n.Topics = append(n.Topics, target.Destination{Name: topic, Keyless: keyless, Chunked: large.IsChunked(&cfg, topic)})
		case n.Topics[i].Keyless == "":
			n.Topics[i].Keyless = keyless
		}
	}
	for _, t := range tables {
		if !cfg.Filter.HasChangeTopic(t.ID) {
			continue
		}
		topic, keyed := f.destinationTopic(t)
		if topic != "" && topic == cfg.Format.DeadLetterTopic {
			return n, problem.Errorf("dead-letter.shared-topic", "table %s: topic %s is also the dead letter topic; change cdcd.dead.letter.topic", t.ID, topic)
		}
		if keyed {
			add(topic, "")
		} else {
			add(topic, t.ID.String())
		}
	}
	for _, c := range cfg.Format.Contracts {
		if _, known := at[c.Topic]; known {
			return n, fmt.Errorf("contract %s: the topic is also a change topic; rename the contract's topic", c.Topic)
		}
		add(c.Topic, "")
		n.Topics[at[c.Topic]].Contract = true
	}
	if cfg.SchemaChanges.Publish {
		add(cfg.Format.TopicPrefix, "")
	}
	if cfg.Heartbeat.Interval > 0 {
		add(cfg.Heartbeat.Topic, "")
	}
	if cfg.TransactionTopic != "" {
		add(cfg.Format.TopicPrefix+cfg.Format.TopicDelimiter+cfg.TransactionTopic, "")
	}
	add(cfg.Notifications.Topic, "")
	add(cfg.Format.DeadLetterTopic, "")
	return n, nil
}

// targetCheckTimeout limits the duration of the background check of Kafka's settings.
const targetCheckTimeout = time.Minute

// CheckTarget checks the sink's destination, usually Kafka, after a delay and logs any problems. The
// check completes once in the connector's lifetime.
func (a *Advisor) CheckTarget(ctx context.Context, out target.Examiner, tables []*schema.Table, after time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, targetCheckTimeout)
	defer cancel()
	if a.targetAdvised || retry.Sleep(ctx, after) != nil {
		return
	}
	n, err := TargetNeeds(ctx, *a.Config, tables)
	if err != nil {
		return // streaming fails with the same error and reports it
	}
	r := out.Examine(ctx, n)
	if a.targetAdvised = ctx.Err() == nil; a.targetAdvised {
		for _, f := range r.Found {
			a.log.Warn(f.Text, zap.String("fix", f.Fix))
		}
	}
}
