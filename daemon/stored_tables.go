package daemon

import (
	"context"

	"cdcd/connector"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
)

// History is all table versions, in order.
func (sc *StoredConnector) History(ctx context.Context) ([]*schema.Table, error) {
	stored, err := sc.store.History(ctx)
	if err != nil {
		return nil, err
	}
	var d tableCache
	return d.tables(stored)
}

// TablesAt is a tracker that has the tables as a connector goes on with them.
func (sc *StoredConnector) TablesAt(ctx context.Context, v schema.Version) (*schema.Tracker, error) {
	history, err := sc.History(ctx)
	if err != nil {
		return nil, err
	}
	return connector.TablesAt(sc.config, history, v)
}

// DefineTable adds the version after those that the connector goes on with, and has
// it count. A command that fails in between has changed nothing: the version is
// forgotten when the connector starts.
func (sc *StoredConnector) DefineTable(ctx context.Context, given *schema.Table, state event.State) error {
	versions, err := encoded([]*schema.Table{given})
	if err != nil {
		return err
	}
	if err := sc.openSession(ctx); err != nil {
		return err
	}
	if err := sc.store.Forget(ctx, offsets.TableVersion(state.Schema-1)); err != nil {
		return err
	}
	if err := sc.store.PutTables(ctx, versions); err != nil {
		return err
	}
	return sc.storeState(ctx, state)
}
