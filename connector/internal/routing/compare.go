package routing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/schema"
)

// SnapshotsChangeTopic reports whether a snapshot would write a table to a change topic.
func SnapshotsChangeTopic(cfg *config.Config, id schema.ID) bool {
	return hasChangeTopic(cfg, id) && cfg.Snapshot.Table(id)
}

func hasChangeTopic(cfg *config.Config, id schema.ID) bool {
	return PublishesRows(cfg.Filter.WithoutContracts(), id)
}

// SelectAdded returns the tables among ids that have a change topic in cfg, and that the previous lists
// excluded. skipped holds those that cfg excludes from snapshots. Both are in the order of the include list.
func SelectAdded(cfg *config.Config, wasCaptured func(schema.ID) bool, ids []schema.ID) (added, skipped []schema.ID) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id schema.ID) bool { return !hasChangeTopic(cfg, id) || wasCaptured(id) })
	cfg.Filter.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if cfg.Snapshot.Table(id) {
			added = append(added, id)
		} else {
			skipped = append(skipped, id)
		}
	}
	return added, skipped
}

// SelectPublished returns the tables among ids that a configuration in the schema history wrote to
// their current topics.
func (c Recorder) SelectPublished(ctx context.Context, history []*schema.Table, tracker *schema.Tracker, ids []schema.ID) []schema.ID {
	created, published := map[schema.ID]int{}, map[schema.ID]bool{}
	for i, entry := range slices.Backward(history) {
		created[entry.ID] = i
	}
	var moved []*schema.Table
	routing, replaced := "", len(history)
	for i, entry := range slices.Backward(history) {
		if entry.Lists == "" {
			continue
		}
		// Release 0.3 recorded no routing, so the next known one applies.
		record := c.Decode(entry.Lists)
		if record.Routing != "" && record.Routing != routing {
			routing = record.Routing
			moved, _ = SelectMoved(ctx, c.Config, c.Decrypt(routing), tracker) // after an error, no table has moved
		}
		lists, err := config.ParseLists(record.Lists)
		for _, id := range ids {
			first, tracked := created[id]
			_, differs := slices.BinarySearchFunc(moved, &schema.Table{ID: id}, compareNames)
			published[id] = published[id] || (err == nil && tracked && first < replaced && !differs && lists.Table(id))
		}
		replaced = i
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id schema.ID) bool { return !published[id] })
}

// SelectMoved returns the tables that cfg writes to a topic to which the previous routing did not,
// sorted by name. A table whose definition is unknown has no columns. It returns nothing if previous
// is "".
func SelectMoved(ctx context.Context, cfg *config.Config, previous string, tracker *schema.Tracker) (moved []*schema.Table, _ error) {
	current, _ := cfg.Routing()
	if previous == "" || previous == current {
		return nil, nil
	}
	before, err1 := layout.New(ctx, cfg.FormatWithRouting(previous))
	after, err2 := layout.New(ctx, cfg.FormatWithRouting(current))
	if err := errors.Join(err1, err2); err != nil {
		return nil, fmt.Errorf("compare the topic names with those of the previous configuration: %w", err)
	}
	sameRouters := slices.Equal(listRouters(previous), listRouters(current))
	tables := tracker.Tables()
	for id := range tracker.Unread() {
		tables = append(tables, &schema.Table{ID: id})
	}
	for _, t := range tables {
		if hasChangeTopic(cfg, t.ID) && hasMoved(t, before, after, sameRouters) {
			moved = append(moved, t)
		}
	}
	slices.SortFunc(moved, compareNames)
	return moved, nil
}

func compareNames(a, b *schema.Table) int { return cmp.Compare(a.ID.String(), b.ID.String()) }

func hasMoved(t *schema.Table, before, after *layout.Describer, sameRouters bool) bool {
	known, failedBefore := listTopics(before, t)
	topics, failedAfter := listTopics(after, t)
	if failedBefore || failedAfter { // the final topics are unknown, so compare the settings that choose them
		oldTopic, _ := before.Encoder.Topic(t)
		newTopic, _ := after.Encoder.Topic(t)
		return oldTopic != newTopic || !sameRouters
	}
	return slices.ContainsFunc(topics, func(topic string) bool { return !slices.Contains(known, topic) })
}

// listTopics returns the topics of a table's records. A topic that depends on row values is that of
// a fixed sample row. failed is true if the table produces only errors, for example because DDL has
// broken a transform.
func listTopics(d *layout.Describer, t *schema.Table) (topics []string, failed bool) {
	records, err := d.Describe(t)
	if err != nil {
		return nil, true
	}
	for _, kind := range records.Kinds {
		failed = failed || len(kind.Errors) > 0
		for _, branch := range kind.Branches {
			topics = append(topics, branch.Topic)
		}
	}
	return topics, failed && len(topics) == 0
}

// listRouters returns the settings of each transform that can change a topic, in order. It omits the
// transform's alias, and the options that affect only keys and values.
func listRouters(routing string) (routers []string) {
	values, _ := url.ParseQuery(routing) // config.Config.Routing wrote it
	for alias := range strings.SplitSeq(values.Get("transforms"), ",") {
		options, settings := selectUnder(values, "transforms."+strings.TrimSpace(alias)+"."), url.Values{}
		isRouter := strings.Contains(options.Get("type"), "Router")
		if !isRouter && options.Get("route.by.field") == "" {
			continue
		}
		for name, value := range options {
			if group, _, _ := strings.Cut(name, "."); group == "route" || group == "negate" || (isRouter && !slices.Contains([]string{"table", "key", "predicate"}, group)) {
				settings[name] = value
			}
		}
		predicate := selectUnder(values, "predicates."+strings.TrimSpace(options.Get("predicate"))+".")
		routers = append(routers, settings.Encode()+" "+predicate.Encode())
	}
	return routers
}

// selectUnder returns the values whose names have a prefix, without that prefix.
func selectUnder(values url.Values, prefix string) url.Values {
	selected := url.Values{}
	for name, value := range values {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			selected[rest] = value
		}
	}
	return selected
}

// PublishesRows reports whether a table is captured and is not the signal table.
func PublishesRows(filter *config.Filter, id schema.ID) bool {
	return !id.IsDatabase() && filter.Table(id) && !filter.Signals(id)
}

// CapturedIDs returns the names of the tables whose rows are published.
func CapturedIDs(filter *config.Filter, tables []*schema.Table) []schema.ID {
	return SelectIDs(tables, func(id schema.ID) bool { return PublishesRows(filter, id) })
}

// SelectIDs returns the names of the matching tables, or of all if match is nil.
func SelectIDs(tables []*schema.Table, match func(schema.ID) bool) (ids []schema.ID) {
	for _, t := range tables {
		if match == nil || match(t.ID) {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

// ListExisting returns the names of a tracker's tables, including those whose definitions are unknown.
func ListExisting(tracker *schema.Tracker) []schema.ID {
	return slices.AppendSeq(SelectIDs(tracker.Tables(), nil), maps.Keys(tracker.Unread()))
}
