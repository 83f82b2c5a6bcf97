package daemon

import (
	"context"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/event"
	"cdcd/schema"
)

// History returns every stored version of the connector's table definitions, oldest first.
func (sc *StoredConnector) History(ctx context.Context) ([]*schema.Table, error) {
	return readHistory(ctx, sc.store)
}

type historyReader interface {
	History(ctx context.Context) ([]cluster.StoredTable, error)
}

func readHistory(ctx context.Context, store historyReader) ([]*schema.Table, error) {
	stored, err := store.History(ctx)
	if err != nil {
		return nil, err
	}
	d := tableCache{temporary: true}
	return d.decodeTables(stored)
}

// TablesAt returns a tracker with the connector's table definitions as of version v of its
// schema history.
func (sc *StoredConnector) TablesAt(ctx context.Context, v schema.Version) (*schema.Tracker, error) {
	history, err := sc.History(ctx)
	if err != nil {
		return nil, err
	}
	return connector.TablesAt(sc.config, history, v)
}

// DefineWarning describes the snapshots that [StoredConnector.DefineTable] would cancel, if any.
func (sc *StoredConnector) DefineWarning(state event.State) string {
	return sc.seal(connector.ResetPlan{State: state}).Summary
}

// DefineTable appends a table definition to the connector's schema history, then stores the
// connector state that refers to it. A failure between the two steps is harmless: the connector
// discards the unreferenced definition when it starts. Unfinished snapshots restart their current
// table, because raft stores no row keys.
func (sc *StoredConnector) DefineTable(ctx context.Context, table *schema.Table, state event.State) error {
	return sc.Apply(ctx, connector.ResetPlan{State: state, Tables: []*schema.Table{table}, Committed: state.Schema - 1})
}
