package connector

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"cdcd/connector/config"
	"cdcd/internal/contract/contractcheck"
	"cdcd/internal/contract/publish"
	"cdcd/schema"
	"cdcd/sink/target"
	"cdcd/source"
)

// EncodeTable returns a table definition as JSON for the schema history. The version number is
// not included.
func EncodeTable(t *schema.Table) ([]byte, error) {
	b, err := json.Marshal(t)
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", t.ID, err)
	}
	return b, nil
}

// DecodeTable is the inverse of [EncodeTable].
func DecodeTable(v schema.Version, stored []byte) (*schema.Table, error) {
	t := &schema.Table{Version: v}
	if err := json.Unmarshal(stored, t); err != nil {
		return nil, fmt.Errorf("stored table version %d: %w", v, err)
	}
	t.Columns = slices.Clone(t.Columns) // release the spare capacity left by the decoder
	t.Share()
	return t, nil
}

// TablesAt returns a tracker with the table definitions of history at version v. It does not
// query the server, so it ignores lower_case_table_names.
func TablesAt(cfg config.Config, history []*schema.Table, v schema.Version) (*schema.Tracker, error) {
	t := newTracker(source.ServerInfo{Flavor: cfg.Flavor})
	return t, t.Restore(history, v)
}

// PublishedContracts returns the values of cdcd.contracts that a schema history records, newest
// first. They include the last definitions of removed topics, but no contract that failed to start.
func PublishedContracts(history []*schema.Table) ([]string, error) {
	var stored string
	for _, entry := range history {
		stored = cmp.Or(entry.Contracts, stored)
	}
	revisions, err := publish.DecodeHistory(stored)
	return slices.DeleteFunc(revisions.Texts(), func(text string) bool { return text == "" }), err
}

// storeTables saves table definitions in the schema history. Call it before encoding any row
// with these definitions. A transactional sink also writes the definitions to the state topic
// at its next commit.
func (s *session) storeTables(ctx context.Context, tables []*schema.Table) error {
	if err := s.deps.Store.PutTables(ctx, tables); err != nil {
		return fmt.Errorf("store table definitions in the schema history: %w", err)
	}
	return putSinkTables(s.out, tables)
}

// putSinkTables adds table versions to the next commit of a sink that stores the schema
// history.
func putSinkTables(out target.Sink, tables []*schema.Table) error {
	h, ok := out.(target.Transactional)
	if !ok {
		return nil
	}
	records := make([]target.TableRecord, len(tables))
	for i, t := range tables {
		data, err := EncodeTable(t)
		if err != nil {
			return err
		}
		records[i] = target.TableRecord{Version: t.Version, Data: data}
	}
	h.PutTables(records)
	return nil
}

// rebuildHistory restores table definitions that are missing from the stored schema history. It
// reads them from the sink's state topic.
func rebuildHistory(ctx context.Context, store History, out target.Sink, newest schema.Version) error {
	h, ok := out.(target.Transactional)
	if !ok {
		return nil
	}
	records, err := h.Tables(ctx)
	if err != nil {
		return fmt.Errorf("read the schema history from the state topic: %w", err)
	}
	var lost []*schema.Table
	for _, r := range records {
		if r.Version <= newest {
			continue
		}
		t, err := DecodeTable(r.Version, r.Data)
		if err != nil {
			return err
		}
		lost = append(lost, t)
	}
	if len(lost) == 0 {
		return nil
	}
	return store.PutTables(ctx, lost)
}

// trackedTables returns a function that reports whether the schema history contains a table's
// definitions, or nil if it contains all tables.
func trackedTables(cfg config.SchemaChangeConfig, filter *config.Filter) func(schema.ID) bool {
	database := filter.Database
	switch {
	case cfg.OnlyTables:
		database = filter.CapturedDatabases()
	case !cfg.OnlyDatabases:
		return nil
	}
	return func(id schema.ID) bool { return database(id.Database) || filter.Signals(id) }
}

// contractTables returns the checker of the session's contracts.
func (s *session) contractTables(tracker *schema.Tracker) contractcheck.Tables {
	return contractcheck.Tables{
		Contracts: s.cfg.Format.Contracts, Encoder: s.encoder, Tracker: tracker, Logger: s.deps.Logger,
		SessionStart: s.info.Position, LoadTables: s.loadCurrentTables,
		SetCommand: func(table, group string) string { return schemaSetCommand(s.cfg.Name, table, group) },
	}
}

// loadCurrentTables returns the server's definitions of the given tables, except unavailable ones.
func (s *session) loadCurrentTables(ctx context.Context, ids []schema.ID) (*schema.Tracker, error) {
	srv, err := source.Dial(ctx, s.cfg.Source())
	if err != nil {
		return nil, err
	}
	defer func() { _ = srv.Close() }()
	current := newTracker(s.info)
	for _, id := range ids {
		if err := schema.LoadTable(ctx, srv, current, id); err != nil && (ctx.Err() != nil || !isDefinitionUnavailable(err)) {
			return nil, err
		}
	}
	return current, nil
}
