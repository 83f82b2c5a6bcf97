package detect

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// A topic is used if it has records that the connector's current history does not explain.

// A first start stores its position even if Kafka is unavailable. After usedCheckTimeout, it leaves
// [note.UsedTopics], and the check precedes the first record instead.
const usedCheckTimeout = 2 * time.Second

func (o *Observer) tryMarkUsed(ctx context.Context, tables []*schema.Table) {
	limited, cancel := context.WithTimeout(ctx, usedCheckTimeout)
	defer cancel()
	if o.markUsed(limited, tables) == nil || ctx.Err() != nil {
		return
	}
	note.UsedTopics.Set(o.marks, true)
	if !o.marks.IsDurable() {
		o.cfg.Logger.Warn("cannot check the topics for older records yet; if they had records, run cdcd verify --repair after the snapshot")
	}
}

// PostponedCheck returns the check that must precede the delivery of any record, or nil if the first start
// has made it.
func (o *Observer) PostponedCheck() func(context.Context) error {
	if !note.UsedTopics.Get(o.marks) {
		return nil
	}
	tables := o.marks.Tables() // the stream changes them
	return func(ctx context.Context) error {
		if err := o.markUsed(ctx, tables); err != nil {
			return err
		}
		return o.marks.Flush(ctx)
	}
}

// markUsed marks the topics that have records from before the connector's first start.
func (o *Observer) markUsed(ctx context.Context, tables []*schema.Table) error {
	outputs, find := o.listOutputs(tables), indexTables(tables)
	if err := o.distrustRerouted(ctx, outputs, find); err != nil {
		return err
	}
	used, err := o.filterUsed(ctx, outputs, find, time.Time{})
	if err == nil {
		o.marks.Add(mark.Cause{Reason: mark.Skipped, Outputs: used}, "the topic had records before the connector's first start, so it may lack later deletes")
		o.marks.Distrust(used)
		note.UsedTopics.Delete(o.marks)
	}
	return err
}

// markCreated is like markUsed for the tables that the stream has created. It ignores the records since
// the start of the history, which a replayed statement also finds.
func (o *Observer) markCreated(ctx context.Context, created []*schema.Table) error {
	start := note.HistoryStart.Get(o.marks)
	if len(created) == 0 || start.IsZero() {
		return nil
	}
	used, err := o.filterUsed(ctx, o.listOutputs(created), indexTables(created), start)
	for topic, outputs := range o.groupByTopic(used) {
		// The connector has already written to it before a rewind, or for a contract whose table is renamed.
		if !o.marks.HasTopic(topic) {
			o.marks.Add(mark.Cause{Reason: mark.Skipped, Outputs: outputs}, "the topic had records before its table was created")
			o.marks.Distrust(outputs)
		}
	}
	return err
}

// tableFinder returns the definition of a table, or nil.
type tableFinder func(schema.ID) *schema.Table

func indexTables(tables []*schema.Table) tableFinder {
	index := map[schema.ID]*schema.Table{}
	for _, t := range tables {
		index[t.ID] = t
	}
	return func(id schema.ID) *schema.Table { return index[id] }
}

// orName returns a table with only an ID if the definition is unknown.
func (find tableFinder) orName(id schema.ID) *schema.Table {
	return cmp.Or(find(id), &schema.Table{ID: id})
}

// groupByTopic groups outputs by their topic before transforms.
func (o *Observer) groupByTopic(outputs []mark.Output) map[string][]mark.Output {
	groups := map[string][]mark.Output{}
	for _, output := range outputs {
		if output.Contract != "" {
			groups[output.Contract] = append(groups[output.Contract], output)
		} else if topic, err := o.session.Encoder.Topic(&schema.Table{ID: output.Table}); err == nil {
			groups[topic] = append(groups[topic], output)
		}
	}
	return groups
}

// findUsedTopics returns the keys of groups that have records. It fails if a successor may have written those.
func (o *Observer) findUsedTopics(ctx context.Context, groups map[string][]mark.Output, before time.Time) ([]string, error) {
	names, err := o.cfg.Watchable.FilterUsed(ctx, slices.Collect(maps.Keys(groups)), before)
	if err == nil && len(names) > 0 {
		err = o.cfg.Confirm(ctx)
	}
	if err != nil {
		return nil, err
	}
	return names, nil
}

// filterUsed returns the outputs whose own topic has records: that of a contract, or a change topic that
// no transform reroutes. Unless before is zero, only the records that precede it count. It returns nothing
// unless the sink is Kafka.
func (o *Observer) filterUsed(ctx context.Context, outputs []mark.Output, find tableFinder, before time.Time) (used []mark.Output, _ error) {
	if o.cfg.Watchable == nil || len(outputs) == 0 {
		return nil, nil
	}
	groups := o.groupByTopic(outputs)
	names, err := o.findUsedTopics(ctx, groups, before)
	if err != nil || len(names) == 0 {
		return nil, err
	}
	topics, err := routing.NewTopics(ctx, o.session.Connector)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		for _, output := range groups[name] {
			if output.Contract != "" || topics.KeepsTopic(find.orName(output.Table)) {
				used = append(used, output)
			}
		}
	}
	return used, nil
}

// distrustRerouted covers the used topics that filterUsed omits, because a transform names them. They are
// only unverified, since several tables or connectors may share them by design.
func (o *Observer) distrustRerouted(ctx context.Context, outputs []mark.Output, find tableFinder) error {
	if o.cfg.Watchable == nil || len(outputs) == 0 || len(o.session.Connector.Format.Transforms) == 0 {
		return nil
	}
	topics, err := routing.NewTopics(ctx, o.session.Connector)
	if err != nil {
		return err
	}
	groups := map[string][]mark.Output{}
	for _, output := range outputs {
		if t := find.orName(output.Table); output.Contract == "" && !topics.KeepsTopic(t) {
			for _, name := range topics.ListFixed(t, output) {
				groups[name] = append(groups[name], output)
			}
		}
	}
	if len(groups) == 0 {
		return nil
	}
	used, err := o.findUsedTopics(ctx, groups, time.Time{})
	for _, name := range used {
		o.marks.Add(mark.Cause{Reason: mark.Unverified, Outputs: groups[name]}, "the topic had records before the connector's first start")
		o.marks.Distrust(groups[name])
	}
	return err
}
