package daemon

import (
	"context"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/internal/contract/offline"
)

// CapturedTables returns the sorted names of a connector's captured tables, without the signal
// table. It reads the schema history, so it does not depend on the connector's node.
func (w statusWorker) CapturedTables(ctx context.Context, name string) (names []string, err error) {
	d, err := w.Definitions(ctx, name)
	if err != nil {
		return nil, err
	}
	d.Name = name
	if d.Config, err = openConfig(w.key, name, storedConfig(w.node, name)); err != nil {
		return nil, err
	}
	// A filter panics if one of its patterns times out.
	if panicked := catchPanic(w.log, name, func() { names, err = listCaptured(d, w.settings.worker()) }); panicked != nil {
		return nil, panicked
	}
	return names, err
}

// listCaptured resolves references only if it must, because a password may exist only on another node.
func listCaptured(d offline.Connector, worker config.Worker) (names []string, err error) {
	cfg, err := d.Parse()
	if err != nil {
		if cfg, err = ParseConnector(zap.NewNop(), withoutSinkCheck(worker), d.Name, d.Config); err != nil {
			return nil, err
		}
	}
	for _, t := range d.Tables {
		if !t.Dropped && !t.ID.IsDatabase() && cfg.Filter.Table(t.ID) && !cfg.Filter.Signals(t.ID) {
			names = append(names, t.ID.String())
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
