package detect

import (
	"context"
	"maps"
	"slices"
	"sync"

	"go.uber.org/zap"

	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// A table that no longer exists needs no mark if its topics are absent or empty. Kafka shows that only once
// the records before the table's removal are durable.

// removal describes a table that no longer has its name.
type removal struct {
	table   *schema.Table // the last definition; nil if it is unknown
	version schema.Version
	through mark.Serial // later causes concern another table
}

// removals holds the marked outputs of removed tables until they are checked.
type removals struct {
	wake chan struct{}

	mu      sync.Mutex
	pending map[mark.Output]removal
	durable schema.Version
}

// noteRemoved schedules the check of the marks of a removed table.
func (o *Observer) noteRemoved(marks []mark.Mark, r removal) {
	if o.watch == nil {
		return
	}
	o.removals.mu.Lock()
	defer o.removals.mu.Unlock()
	for _, m := range marks {
		r.through = max(r.through, m.Serial)
		o.removals.pending[m.Output] = r
	}
}

// Durable reports that the records up to a version of the schema history are durable. It does not block.
// It accepts a nil Observer, because a sink may report a state while it opens.
func (o *Observer) Durable(v schema.Version) {
	if o == nil {
		return
	}
	o.removals.mu.Lock()
	defer o.removals.mu.Unlock()
	o.removals.durable = max(o.removals.durable, v)
	if len(o.removals.pending) > 0 {
		select {
		case o.removals.wake <- struct{}{}:
		default:
		}
	}
}

// WatchRemoved clears the marks of removed tables whose topics have no records, until ctx ends. If a check
// fails, the marks stay until the next session.
func (o *Observer) WatchRemoved(ctx context.Context) {
	for {
		if ready := o.removals.takeDurable(); len(ready) > 0 {
			if err := o.clearRemoved(ctx, ready); err != nil && ctx.Err() == nil {
				o.cfg.Logger.Info("cannot check whether the topics of removed tables have records", zap.Error(err))
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-o.removals.wake:
		}
	}
}

func (r *removals) takeDurable() map[mark.Output]removal {
	r.mu.Lock()
	defer r.mu.Unlock()
	ready := map[mark.Output]removal{}
	for output, removed := range r.pending {
		if removed.version <= r.durable {
			ready[output] = removed
			delete(r.pending, output)
		}
	}
	return ready
}

func (o *Observer) clearRemoved(ctx context.Context, ready map[mark.Output]removal) error {
	topics, err := routing.NewTopics(ctx, o.session.Connector)
	if err != nil {
		return err
	}
	fixed, selected := map[mark.Output][]string{}, mark.Selector{}
	for output, r := range ready {
		if r.table == nil && len(o.session.Connector.Format.Transforms) == 0 { // the name determines the topic
			r.table = &schema.Table{ID: output.Table}
		}
		hasLaterCause := slices.ContainsFunc(o.marks.MarksOf(output), func(m mark.Mark) bool { return m.Serial > r.through })
		if r.table != nil && !hasLaterCause {
			fixed[output], selected.Through = topics.ListFixed(r.table, output), max(selected.Through, r.through)
		}
	}
	if selected.Outputs, err = o.selectEmpty(ctx, fixed); err != nil || len(selected.Outputs) == 0 {
		return err
	}
	_, err = o.marks.Clear(ctx, selected, "an empty topic without a table")
	return err
}

// selectEmpty returns the outputs whose topics are known, and are all absent or empty.
func (o *Observer) selectEmpty(ctx context.Context, topics map[mark.Output][]string) (outputs []mark.Output, _ error) {
	all := slices.Concat(slices.Collect(maps.Values(topics))...)
	if len(all) == 0 {
		return nil, nil
	}
	empty, err := o.watch.FilterEmpty(ctx, all)
	for output, names := range topics {
		if len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !empty[name] }) {
			outputs = append(outputs, output)
		}
	}
	return outputs, err
}
