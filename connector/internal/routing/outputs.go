package routing

import (
	"context"
	"slices"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// IsAuxiliary reports whether a topic receives other records than those of rows.
func IsAuxiliary(cfg *config.Config, topic string) bool {
	f := &cfg.Format
	return topic == f.DeadLetterTopic || topic == cfg.Notifications.Topic || topic == cfg.Heartbeat.Topic ||
		(cfg.SchemaChanges.Publish && topic == f.TopicPrefix) ||
		(cfg.TransactionTopic != "" && topic == f.TopicPrefix+f.TopicDelimiter+cfg.TransactionTopic)
}

// Topics relates outputs to their topics. It is not safe for concurrent use.
type Topics struct {
	cfg       *config.Config
	describer *layout.Describer
	routes    map[schema.ID]route
}

// route describes the topics of a table's change records.
type route struct {
	table  *schema.Table
	topics []string
	open   bool // rows may go to further topics
	shared bool // those may be the topics of other tables
	keyed  bool // records have a key, which selects their partition
}

// NewTopics returns the topics of a configuration.
func NewTopics(ctx context.Context, cfg *config.Config) (*Topics, error) {
	describer, err := layout.New(ctx, cfg.Format)
	return &Topics{cfg: cfg, describer: describer, routes: map[schema.ID]route{}}, err
}

// KeepsTopic reports whether the records of t go to its change topic, and to no other.
func (x *Topics) KeepsTopic(t *schema.Table) bool {
	r := x.findRoute(t)
	return !r.open && len(r.topics) == 1 && x.describer.Encoder.Feeds(t, r.topics[0])
}

// ListFixed returns all topics of an output of t, or nil if they depend on its rows.
func (x *Topics) ListFixed(t *schema.Table, o mark.Output) []string {
	if o.Contract != "" {
		return []string{o.Contract}
	}
	if r := x.findRoute(t); !r.open {
		return r.topics
	}
	return nil
}

// FindOutputs returns the outputs of tables that may have records in one of the topics.
func (x *Topics) FindOutputs(scope mark.Scope, tables []*schema.Table, topics []string) (found []mark.Output) {
	claimed := map[string]bool{}
	for _, topic := range topics {
		claimed[topic] = false
	}
	var open []mark.Output
	for _, t := range tables {
		for _, o := range scope.Outputs(t, mark.Target) {
			r := route{topics: []string{o.Contract}}
			if o.Contract == "" {
				r = x.findRoute(t)
			}
			matches := r.shared
			for _, topic := range r.topics {
				if _, ok := claimed[topic]; ok {
					claimed[topic], matches = claimed[topic] || !r.open, true
				}
			}
			if matches {
				found = append(found, o)
			} else if r.open {
				open = append(open, o)
			}
		}
	}
	if slices.ContainsFunc(topics, func(topic string) bool { return !claimed[topic] }) {
		return append(found, open...)
	}
	return found
}

// FindKeyed is like FindOutputs, but returns only the outputs that mirror their table by key.
func (x *Topics) FindKeyed(scope mark.Scope, tables []*schema.Table, topics []string) []mark.Output {
	keyed := map[mark.Output]bool{}
	for _, t := range tables {
		for _, o := range scope.Outputs(t, mark.Values) {
			keyed[o] = o.Contract != "" || x.findRoute(t).keyed
		}
	}
	return slices.DeleteFunc(x.FindOutputs(scope, tables, topics), func(o mark.Output) bool { return !keyed[o] })
}

func (x *Topics) findRoute(t *schema.Table) route {
	if x.routes[t.ID].table != t {
		x.routes[t.ID] = x.explore(t)
	}
	return x.routes[t.ID]
}

func (x *Topics) explore(t *schema.Table) route {
	if len(x.cfg.Format.Transforms) == 0 {
		topic, _ := x.describer.Encoder.Topic(t) // a table without a valid topic has no records
		return route{table: t, topics: []string{topic}, keyed: x.describer.Encoder.Keyed(t)}
	}
	records, err := x.describer.Describe(t)
	if err != nil {
		return route{table: t, open: true, keyed: x.describer.Encoder.Keyed(t)}
	}
	r, failed := route{table: t}, false
	for _, kind := range records.Kinds {
		r.open, failed = r.open || kind.Incomplete || kind.Outbox || kind.Routes, failed || len(kind.Errors) > 0
		for _, branch := range kind.Branches {
			r.open, r.shared = r.open || branch.RowTopic, r.shared || (branch.RowTopic && kind.Routes)
			r.keyed = r.keyed || (branch.Key != nil && !branch.Key.IsNull() && (branch.Partition == nil || branch.Partition.IsNull()))
			if !slices.Contains(r.topics, branch.Topic) {
				r.topics = append(r.topics, branch.Topic)
			}
		}
	}
	if failed && len(r.topics) == 0 {
		r.open, r.keyed = true, x.describer.Encoder.Keyed(t)
	}
	return r
}
