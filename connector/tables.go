package connector

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/config"
	"cdcd/internal/contract/contractcheck"
	"cdcd/internal/contract/publish"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/source"
)

// EncodeTable returns a table definition as JSON for the schema history. The version number is
// not included.
func EncodeTable(t *schema.Table) ([]byte, error) {
	b, err := json.Marshal(t)
	if err != nil {
		return nil, problem.Locatef("table %s: %w", t.ID, err)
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
	revisions, err := publish.DecodeHistory(recordedAt(history, 0).contracts)
	return slices.DeleteFunc(revisions.Texts(), func(text string) bool { return text == "" }), err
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
		Contracts: s.cfg.Format.Contracts, Encoder: s.encoder, Tracker: tracker, Logger: s.log,
		SessionStart: s.info.Position,
		LoadTables: func(ctx context.Context, ids []schema.ID) (*schema.Tracker, error) {
			return loadCurrentTables(ctx, &s.cfg, s.info, ids)
		},
	}
}

// loadCurrentTables returns the server's definitions of the given tables, except unavailable ones.
func loadCurrentTables(ctx context.Context, cfg *config.Config, info source.ServerInfo, ids []schema.ID) (*schema.Tracker, error) {
	srv, err := source.Dial(ctx, cfg.Source())
	if err != nil {
		return nil, err
	}
	defer func() { _ = srv.Close() }()
	current := newTracker(info)
	for _, id := range ids {
		if err := schema.LoadTable(ctx, srv, current, id); err != nil && (ctx.Err() != nil || !isDefinitionUnavailable(err)) {
			return nil, err
		}
	}
	return current, nil
}

// newTracker returns a tracker that reads DDL as the server does.
func newTracker(info source.ServerInfo, more ...schema.Option) *schema.Tracker {
	opts := append([]schema.Option{
		schema.WithFlavor(info.Flavor.Dialect()), schema.WithDefaultEngine(info.DefaultEngine),
		schema.WithRelease(info.Release.Major, info.Release.Minor, info.Release.Patch),
	}, more...)
	if info.LowerCaseTables == 1 { // with lower_case_table_names=2, names keep their case
		opts = append(opts, schema.WithLowerCaseNames())
	}
	return schema.New(opts...)
}

// trackerOptions returns options that make the schema tracker skip uncaptured databases, of
// which a server may have thousands. It returns nil unless
// schema.history.internal.store.only.captured.* is set.
func trackerOptions(cfg *config.Config) []schema.Option {
	if tracked := trackedTables(cfg.SchemaChanges, cfg.Filter); tracked != nil {
		return []schema.Option{schema.WithFilter(tracked)}
	}
	return nil
}

func tableNames(ids []schema.ID) (names []string) {
	for _, id := range ids {
		names = append(names, id.String())
	}
	return names
}

// checkMasks verifies that the column masks can be applied to each captured table. A bad mask
// thus fails at startup rather than at the table's first row. The check registers nothing in
// the schema registry, because a table may never produce a record.
func checkMasks(c *config.Config, tables []*schema.Table) error {
	if !c.Format.Masks() {
		return nil
	}
	cfg := c.Format
	cfg.Contracts = nil // CheckContracts verifies their masks; their plans need the registry
	e, err := format.NewEncoder(cfg)
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range tables {
		if c.Filter.HasChangeTopic(t.ID) {
			if _, err := e.Plan(t); !c.MarksFailedTables || !problem.Of(err).Naming {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(errs...)
}
