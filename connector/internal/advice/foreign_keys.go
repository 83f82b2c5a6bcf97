package advice

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/server"
	"cdcd/schema"
	"cdcd/source"
)

// CascadingKeys maps a table to its cascading foreign keys.
type CascadingKeys map[schema.ID][]schema.ForeignKey

// WarnCascades logs the keys that the previous call lacked, and the error of an incomplete check. It
// returns the number of keys whose cascades need a scan.
func (a *Advisor) WarnCascades(info source.ServerInfo, found CascadingKeys, err error) (total int) {
	if err != nil {
		a.log.Warn("cannot check for cascading foreign keys", zap.Error(err))
	}
	for _, f := range cascadeFindings(a.Config, info, found, a.cascades) {
		a.log.Warn(f.Text, zap.String("fix", f.Fix))
	}
	a.cascades = found
	if AdviseLookups(a.Config, info) == "" {
		return 0
	}
	for _, keys := range found {
		total += len(keys)
	}
	return total
}

// LogsCascades reports whether the server logs all cascaded changes. A replica logs only those that its source has logged.
func LogsCascades(ctx context.Context, q schema.Querier, cfg *config.Config, info source.ServerInfo) (bool, error) {
	if !info.LogsCascades || cfg.SourceLogsCascades {
		return info.LogsCascades, nil
	}
	channels, err := q.Ask(ctx, "SHOW REPLICA STATUS")
	return err == nil && len(channels) == 0, err
}

// ExamineCascades returns the findings about cascading foreign keys for cdcd check.
func ExamineCascades(ctx context.Context, srv *source.Server, cfg config.Config, info source.ServerInfo, tables []*schema.Table) (found []event.Finding) {
	if !cfg.Snapshot.Streams() {
		return nil
	}
	var keys CascadingKeys
	logged, err := LogsCascades(ctx, srv, &cfg, info)
	if err == nil && !logged {
		var refused error
		keys, err = ReadCascadingKeys(ctx, srv, info, routing.CapturedIDs(cfg.Filter, tables), func(_ schema.ID, err error) { refused = cmp.Or(refused, err) })
		err = cmp.Or(err, refused)
	}
	found = cascadeFindings(&cfg, info, keys, nil)
	if err != nil {
		found = append(found, event.Finding{Text: "cannot check for cascading foreign keys: " + err.Error()})
	}
	return found
}

// AdviseLookups returns the change that lets a connector find the children of cascades, or "" if it can.
func AdviseLookups(cfg *config.Config, info source.ServerInfo) string {
	var steps []string
	add := func(needed bool, step string) {
		if needed {
			steps = append(steps, step)
		}
	}
	add(!cfg.Repair.LooksUpCascades, "set cdcd.repair.cascades=lookup")
	add(!info.TracksSnapshots(), "set gtid_mode=ON")
	add(server.OmitsColumns(info), "set binlog_row_image=FULL")
	add(cfg.Sources.IsSet(), "remove gtid.source.includes and gtid.source.excludes")
	return strings.Join(steps, ", and ")
}

// cascadeFindings returns a warning for each newly found cascading foreign key, skipping the
// known ones. After MaxLoggedNames warnings, a final warning reports how many were omitted.
// It returns none if the connector finds the children itself.
func cascadeFindings(cfg *config.Config, info source.ServerInfo, found, known CascadingKeys) (findings []event.Finding) {
	fix := "use MySQL 9.6 or later with innodb_native_foreign_keys=OFF on the server and its sources"
	if lookups := AdviseLookups(cfg, info); lookups == "" {
		return nil
	} else if cfg.SinkType == "" {
		fix = lookups + "; or " + fix
	}
	var added []string
	for id, keys := range found {
		for _, key := range keys {
			if !slices.ContainsFunc(known[id], func(k schema.ForeignKey) bool { return k.String() == key.String() }) {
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

// selectCandidates returns the tables that may have cascading foreign keys.
func selectCandidates(ctx context.Context, q schema.Querier, info source.ServerInfo, ids []schema.ID) ([]schema.ID, error) {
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
// was checked has a map entry, even if an error is returned. The entry of a dropped table is nil.
// If the server returns an error for one table, it calls refused and continues.
func ReadCascadingKeys(ctx context.Context, q schema.Querier, info source.ServerInfo, ids []schema.ID, refused func(schema.ID, error)) (CascadingKeys, error) {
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
	for batch := range slices.Chunk(candidates, cascadeBatchSize) {
		if found.readBatch(ctx, q, batch...) == nil {
			continue
		}
		for _, id := range batch { // retry one by one to find the failing table
			switch err := found.readBatch(ctx, q, id); {
			case source.IsNoSuchTable(err):
				found[id] = nil
			case source.IsServerError(err):
				refused(id, problem.Locatef("table %s: %w", id, err))
			case err != nil:
				return found, problem.Locatef("table %s: %w", id, err)
			}
		}
	}
	return found, nil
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
		k[id] = nil
		if strings.Contains(rows[i][1].String, "REFERENCES") {
			k[id], _ = schema.ForeignKeys(schema.DDL{Database: id.Database, Statement: rows[i][1].String}, schema.FlavorUnknown)
		}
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
