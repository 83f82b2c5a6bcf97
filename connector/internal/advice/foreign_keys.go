package advice

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/source"
)

// cascadeCheckDelay postpones the check for cascading foreign keys, so that a starting
// connector opens its main connections first and a series of DDL statements causes only one
// check.
const cascadeCheckDelay = time.Second

// CascadingKeys maps a table to descriptions of its cascading foreign keys.
type CascadingKeys map[schema.ID][]string

// cascadeWatch warns about the cascading foreign keys of captured tables. The schema history
// does not contain foreign keys, so it queries the server at the start of each session and
// after DDL. It uses its own goroutine and connection, because the queries take seconds for
// thousands of tables.
type cascadeWatch struct {
	// known holds the foreign keys already logged. Only the WatchCascades goroutine modifies
	// it.
	known CascadingKeys

	wake chan struct{} // wakes the checker; has a buffer of one

	mu      sync.Mutex         // guards pending
	pending map[schema.ID]bool // tables to check
}

// WatchCascades checks the captured tables, and any tables queued later, for cascading foreign keys
// until ctx ends. It sets the gauge to their number.
func (a *Advisor) WatchCascades(ctx context.Context, info source.ServerInfo, tables []*schema.Table, gauge prometheus.Gauge) {
	if !a.Config.Snapshot.Streams() {
		gauge.Set(0)
		return
	}
	w := &a.cascades
	a.QueueCascadeCheck(slices.AppendSeq(routing.CapturedIDs(a.Config.Filter, tables), maps.Keys(w.known))...) // a known table may have been dropped
	for {
		select {
		case <-ctx.Done():
		case <-w.wake:
		}
		if retry.Sleep(ctx, cascadeCheckDelay) != nil {
			return
		}
		if err := a.checkCascades(ctx, info, w.takeQueued(), gauge); err != nil && ctx.Err() == nil {
			a.log.Warn("cannot check for cascading foreign keys", zap.Error(err))
		}
	}
}

// QueueCascadeCheck schedules a check of the given tables for cascading foreign keys. It does not block.
func (a *Advisor) QueueCascadeCheck(ids ...schema.ID) {
	w := &a.cascades
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range ids {
		w.pending[id] = true
		select {
		case w.wake <- struct{}{}:
		default:
		}
	}
}

// takeQueued removes and returns the queued tables.
func (w *cascadeWatch) takeQueued() []schema.ID {
	w.mu.Lock()
	defer w.mu.Unlock()
	ids := slices.Collect(maps.Keys(w.pending))
	clear(w.pending)
	return ids
}

// checkCascades reads the cascading foreign keys of the given tables, logs the new ones and
// updates the cdcd_cascading_foreign_keys gauge.
func (a *Advisor) checkCascades(ctx context.Context, info source.ServerInfo, ids []schema.ID, gauge prometheus.Gauge) error {
	if len(ids) == 0 {
		return nil
	}
	srv, err := source.Dial(ctx, a.Config.Source())
	if err != nil {
		return err
	}
	defer func() { _ = srv.Quit() }()
	found, err := ReadCascadingKeys(ctx, srv, info, ids)
	for _, f := range cascadeFindings(info, found, a.cascades.known) {
		a.log.Warn(f.Text, zap.String("fix", f.Fix))
	}
	for id, keys := range a.cascades.known {
		if _, checked := found[id]; !checked {
			found[id] = keys
		}
	}
	maps.DeleteFunc(found, func(_ schema.ID, keys []string) bool { return len(keys) == 0 })
	a.cascades.known = found
	total := 0
	for _, keys := range found {
		total += len(keys)
	}
	gauge.Set(float64(total))
	return err
}

// ExamineCascades returns the findings about cascading foreign keys for cdcd check.
func ExamineCascades(ctx context.Context, srv *source.Server, cfg config.Config, info source.ServerInfo, tables []*schema.Table) (found []event.Finding) {
	if !cfg.Snapshot.Streams() {
		return nil
	}
	keys, err := ReadCascadingKeys(ctx, srv, info, routing.CapturedIDs(cfg.Filter, tables))
	found = cascadeFindings(info, keys, nil)
	if err != nil {
		found = append(found, event.Finding{Text: "cannot check for cascading foreign keys: " + err.Error()})
	}
	return found
}

// cascadeFindings returns a warning for each newly found cascading foreign key, skipping the
// known ones. After MaxLoggedNames warnings, a final warning reports how many were omitted.
func cascadeFindings(info source.ServerInfo, found, known CascadingKeys) (findings []event.Finding) {
	const fix = "delete and update the child rows in the application, or use MySQL 9.6 or later with innodb_native_foreign_keys=OFF on the server and its sources"
	var added []string
	for id, keys := range found {
		for _, key := range keys {
			if !slices.Contains(known[id], key) {
				added = append(added, fmt.Sprintf("table %s has the foreign key %s", id, key))
			}
		}
	}
	slices.Sort(added)
	consequence := ": the server does not log cascaded changes, so consumers keep stale rows"
	if info.LogsCascades {
		consequence = ": this replica logs cascaded changes only if its source does; otherwise consumers keep stale rows"
	}
	for _, key := range added[:min(len(added), MaxLoggedNames)] {
		findings = append(findings, event.Finding{Text: key + consequence, Fix: fix})
	}
	if more := len(added) - MaxLoggedNames; more > 0 {
		findings = append(findings, event.Finding{Text: fmt.Sprintf("%d more cascading foreign keys in captured tables are not listed", more), Fix: fix})
	}
	return findings
}

// selectCandidates returns the tables that may have foreign keys whose cascaded changes are
// missing from the binlog.
func selectCandidates(ctx context.Context, q schema.Querier, info source.ServerInfo, ids []schema.ID) ([]schema.ID, error) {
	// This server logs cascaded changes, so tables need checking only if it is a replica: its
	// source may not log them.
	if info.LogsCascades {
		if channels, err := q.Ask(ctx, "SHOW REPLICA STATUS"); err != nil || len(channels) == 0 {
			return nil, err
		}
	}
	// If there are many tables, ask information_schema which ones have cascading foreign keys.
	// This needs MySQL 8.0 or later. Older releases open every table for the query. MariaDB
	// returns no rows to an account that has only the SELECT privilege.
	if info.Flavor != event.MySQL || !info.Release.AtLeast(8, 0, 0) || len(ids) <= cascadeBatchSize {
		return ids, nil
	}
	rows, err := q.Ask(ctx, "SELECT CONSTRAINT_SCHEMA, TABLE_NAME"+fromCascadingKeys)
	children := map[string]bool{}
	for _, row := range rows {
		children[strings.ToLower(row[0].String+"."+row[1].String)] = true
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id schema.ID) bool { return !children[strings.ToLower(id.String())] }), err
}

const fromCascadingKeys = " FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE DELETE_RULE IN ('CASCADE', 'SET NULL') OR UPDATE_RULE IN ('CASCADE', 'SET NULL')"

// cascadeBatchSize is the number of table definitions that are read in one round trip.
const cascadeBatchSize = 128

// ReadCascadingKeys returns the cascading foreign keys of the given tables. Every table that
// was checked has a map entry, even if an error is returned. A nil entry means that there is
// nothing to warn about, for example because the server logs all cascaded changes or the table
// was dropped.
func ReadCascadingKeys(ctx context.Context, q schema.Querier, info source.ServerInfo, ids []schema.ID) (CascadingKeys, error) {
	found := CascadingKeys{}
	candidates, err := selectCandidates(ctx, q, info, ids)
	if err != nil {
		return found, err
	}
	for _, id := range ids {
		found[id] = nil
	}
	for _, id := range candidates { // readBatch adds these back once it has read them
		delete(found, id)
	}
	var denied error
	for batch := range slices.Chunk(candidates, cascadeBatchSize) {
		if found.readBatch(ctx, q, batch...) == nil {
			continue
		}
		for _, id := range batch { // retry one by one to find the failing table
			switch err := found.readBatch(ctx, q, id); {
			case source.IsNoSuchTable(err):
				found[id] = nil
			case source.IsDenied(err):
				denied = cmp.Or(denied, err)
			case err != nil:
				return found, fmt.Errorf("table %s: %w", id, err)
			}
		}
	}
	return found, denied
}

// readBatch reads the cascading foreign keys of the given tables into k, in one round trip.
func (k CascadingKeys) readBatch(ctx context.Context, q schema.Querier, ids ...schema.ID) error {
	statements := make([]string, len(ids))
	for i, id := range ids {
		statements[i] = schema.ShowCreateTable(id)
	}
	rows, err := q.Ask(ctx, statements...)
	if err != nil {
		return err
	}
	if len(rows) != len(ids) {
		return fmt.Errorf("the server returned %d table definitions, expected %d", len(rows), len(ids))
	}
	for i, id := range ids {
		k[id] = schema.CascadingKeys(rows[i][1].String)
	}
	return nil
}

// FindCascade returns a captured table to which the changes of a parent cascade, or zero.
func FindCascade(ctx context.Context, s source.Querier, parent schema.ID, captured func(schema.ID) bool) (schema.ID, error) {
	keys, err := s.Query(ctx, "SELECT UNIQUE_CONSTRAINT_SCHEMA, REFERENCED_TABLE_NAME, CONSTRAINT_SCHEMA, TABLE_NAME"+fromCascadingKeys)
	if err != nil {
		return schema.ID{}, fmt.Errorf("look up foreign keys: %w", err)
	}
	children := map[schema.ID][]schema.ID{}
	for _, k := range keys {
		id := schema.ID{Database: k[0].String, Name: k[1].String}
		children[id] = append(children[id], schema.ID{Database: k[2].String, Name: k[3].String})
	}
	for queue := []schema.ID{parent}; len(queue) > 0; queue = queue[1:] {
		if i := slices.IndexFunc(children[queue[0]], captured); i >= 0 {
			return children[queue[0]][i], nil
		}
		queue = append(queue, children[queue[0]]...)
		delete(children, queue[0])
	}
	return schema.ID{}, nil
}
