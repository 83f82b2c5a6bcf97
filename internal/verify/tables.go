package verify

import (
	"context"

	"cdcd/connector/config"
	"cdcd/internal/verify/compare"
	"cdcd/schema"
)

// CurrentTables returns the definitions at the end of a nonempty history. A table whose definition
// is unknown has only an ID and the reason.
func CurrentTables(history []*schema.Table) ([]*schema.Table, error) {
	tracker := schema.New()
	if err := tracker.Restore(history, history[len(history)-1].Version); err != nil {
		return nil, err
	}
	tables := tracker.Versions()
	for id, reason := range tracker.Unread() {
		tables = append(tables, &schema.Table{ID: id, Dropped: true, Unread: reason})
	}
	return tables, nil
}

// OutputCache keeps the planned outputs for consecutive runs with the same Options.Config, during which
// no version number is reused. The zero value is empty.
type OutputCache struct {
	outputs []*compare.Output
	version schema.Version // the end of the history that outputs is based on
	cancel  context.CancelFunc
}

func (c *OutputCache) load(ctx context.Context, cfg *config.Config, current, history []*schema.Table) (_ []*compare.Output, err error) {
	var version schema.Version
	if len(history) > 0 {
		version = history[len(history)-1].Version
	}
	if c.outputs == nil || c.version != version {
		c.Close()
		ctx, c.cancel = context.WithCancel(context.WithoutCancel(ctx))
		c.outputs, err = compare.Outputs(ctx, cfg, current, history)
		c.version = version
	}
	return c.outputs, err
}

// Close empties the cache, and closes its connections to schema registries.
func (c *OutputCache) Close() {
	if c.cancel != nil {
		c.cancel()
	}
	*c = OutputCache{}
}
