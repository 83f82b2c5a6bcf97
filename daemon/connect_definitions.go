package daemon

import (
	"cmp"
	"context"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/contract/offline"
	"cdcd/internal/hide"
	"cdcd/internal/signalcheck"
	"cdcd/internal/verify"
	"cdcd/offsets"
	"cdcd/schema"
)

// Definitions returns the worker's defaults and the latest definitions of a connector's tables.
func (c connectWorker) Definitions(ctx context.Context, name string) (offline.Connector, error) {
	d := offline.Connector{Worker: c.settings.worker().Properties, Tables: []*schema.Table{}}
	history, err := readHistory(ctx, c.node.Store(name, 0))
	if err != nil || len(history) == 0 {
		return d, wrapUnavailable(err)
	}
	if d.Published, err = connector.PublishedContracts(history); err != nil {
		return d, err
	}
	if d.Lineage, err = hide.ReadRecords(history); err != nil {
		return d, err
	}
	c.node.Read(func(st *offsets.State) { d.Keys = cmp.Or(st.Offset(name).Keys, event.LegacyKeys) }) // unset before level 3
	d.Tables, err = verify.CurrentTables(history)
	return d, err
}

// CheckSignal returns the reason why a signal may reveal data that the connector does not publish,
// or else the data to send; see [signalcheck.Check].
func (c connectWorker) CheckSignal(ctx context.Context, name string, a signal.Execute) (data, reason string, err error) {
	all, err := c.Settings(ctx, name)
	if err != nil {
		return "", "", err
	}
	settings, exists := all[name]
	if !exists {
		return "", "", offsets.ErrUnknownConnector
	}
	d, err := c.Definitions(ctx, name)
	if err != nil {
		return "", "", err
	}
	cfg, err := ParseConnector(zap.NewNop(), c.settings.worker(), name, settings.Config)
	if err != nil {
		return "", "this node cannot load the connector's configuration to check the signal: " + err.Error(), nil //nolint:nilerr // an administrator needs no check
	}
	cfg.Filter.Lineage().Observe(d.Lineage, d.Tables)
	data, refusal := signalcheck.Check(ctx, cfg, d.Tables, a)
	if refusal != nil {
		reason = refusal.Error()
	}
	return data, reason, nil
}
