package connector

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/snapshot"
	"cdcd/source"
)

// definitionRecorder is a Querier that records the results of SHOW CREATE statements.
type definitionRecorder struct {
	schema.Querier
	results map[string]string // maps a statement to its result
}

// Ask implements [schema.Querier].
func (t *definitionRecorder) Ask(ctx context.Context, statements ...string) ([][]sql.NullString, error) {
	rows, err := t.Querier.Ask(ctx, statements...)
	for i, row := range rows {
		if len(rows) == len(statements) && len(row) > 1 && strings.HasPrefix(statements[i], schema.ShowCreate) {
			t.results[statements[i]] = row[1].String
		}
	}
	return rows, err
}

// createStatement returns the recorded CREATE TABLE statement of a table.
func (t *definitionRecorder) createStatement(id schema.ID) string {
	return t.results[schema.ShowCreateTable(id)]
}

// schemaBatchBytes is the size at which publishInitialSchema appends a batch to the sink.
const schemaBatchBytes = 64 << 10

// publishInitialSchema publishes DROP and CREATE statements for the tables that exist at a
// connector's first start, as Debezium does in its snapshot. The records are committed together
// with the connector's first stored position. If the connector fails before that commit, it
// reads the table definitions again.
//
// Nothing is published if an operator set the start position. No snapshot rows follow in that
// case, so a consumer that applied the statements would be left with empty tables.
func (s *session) publishInitialSchema(ctx context.Context, b *startPoint) error {
	changes := newSchemaChanges(s.cfg, s.encoder, b.tracker)
	if changes == nil || s.plan.SetByOperator {
		return nil
	}
	var batch format.Batch
	last := event.LastRow
	if b.snapshot != nil && !b.snapshot.isEmpty(ctx) {
		// Snapshot rows follow, so no schema record is marked as the last record of the
		// snapshot.
		last = event.AnyRow
	}
	for i, r := range changes.initialRecords(b.tracker.Versions(), b.definitions.createStatement, b.loadedAt, last) {
		if err := changes.printer.Append(&batch, &r, i); err != nil {
			return err
		}
		if len(batch.Data) < schemaBatchBytes {
			continue
		}
		if err := s.out.sink.Append(ctx, &batch); err != nil {
			return err
		}
		batch.Reset()
	}
	return s.out.sink.Append(ctx, &batch)
}

// initialRecords returns the schema change records with the DROP and CREATE statements for all
// published databases and tables. The marker argument is the source.snapshot value of the last
// record.
// Source: BinlogSnapshotChangeEventSource.readTableStructure.
func (s *schemaChanges) initialRecords(versions []*schema.Table, text func(schema.ID) string, at event.Position, marker event.Snapshot) (out []format.SchemaChange) {
	meta := &event.Meta{File: at.File, Pos: at.Offset, Micros: time.Now().UnixMicro(), Snapshot: event.AnyRow}
	add := func(p ddlPart) { out = append(out, p.toRecord(meta)) }
	defaults := map[string]*schema.Table{}
	var tables []*schema.Table
	for _, t := range versions {
		if t.ID.IsDatabase() {
			defaults[t.ID.Database] = t
		} else if t.IsTable() && s.inInitialSchema(t.ID) {
			tables = append(tables, t)
		}
	}
	s.sortTables(tables)
	server := defaults[""]
	add(newPart(fmt.Sprintf("SET character_set_server=%s, collation_server=%s", server.Charset, server.Collation), "", schema.ID{}, nil))
	for _, t := range tables {
		add(dropTablePart(t))
	}
	for _, database := range databaseNames(tables) {
		id := schema.ID{Database: database}
		name, create := schema.Backquoted(id), ""
		if d := defaults[database]; d != nil {
			create = fmt.Sprintf(" CHARSET %s COLLATE %s", d.Charset, d.Collation)
		}
		add(newPart("DROP DATABASE IF EXISTS "+name, "", id, nil))
		add(newPart("CREATE DATABASE "+name+create, "", id, nil))
		add(newPart("USE "+name, "", id, nil))
		for _, t := range tables {
			if t.ID.Database == database {
				add(s.createTablePart(t, text(t.ID)))
			}
		}
	}
	last := *meta
	last.Snapshot = marker
	out[len(out)-1].Meta = &last
	return out
}

// sortTables sorts tables for the schema change topic. If that topic covers only captured
// tables, they are sorted in snapshot order. Otherwise they are sorted by name.
func (s *schemaChanges) sortTables(tables []*schema.Table) {
	if !s.cfg.OnlyTables {
		slices.SortFunc(tables, func(a, b *schema.Table) int { return strings.Compare(a.ID.String(), b.ID.String()) })
		return
	}
	ids, byID := make([]schema.ID, len(tables)), map[schema.ID]*schema.Table{}
	for i, t := range tables {
		ids[i], byID[t.ID] = t.ID, t
	}
	s.filter.Sort(ids)
	for i, id := range ids {
		tables[i] = byID[id]
	}
}

// toRecord returns the schema change record for p, treating p as a complete DDL statement.
func (p ddlPart) toRecord(meta *event.Meta) format.SchemaChange {
	group := []ddlPart{p}
	setSourceTables(group)
	group[0].Meta = meta
	return group[0].SchemaChange
}

func dropTablePart(t *schema.Table) ddlPart {
	return newPart("DROP TABLE IF EXISTS "+schema.Backquoted(t.ID), "DROP", t.ID, nil)
}

func (s *schemaChanges) createTablePart(t *schema.Table, create string) ddlPart {
	return newPart(s.trimTrailingComment(create), "CREATE", t.ID, t)
}

// publishBlockingSchema publishes the table definitions of a blocking snapshot. They precede
// its rows and share a Kafka transaction with the first rows.
// Source: BinlogSnapshotChangeEventSource.readTableStructure, for an on-demand task.
func (s *session) publishBlockingSchema(ctx context.Context) error {
	changes := newSchemaChanges(s.cfg, s.encoder, s.at.tracker)
	if changes == nil {
		return nil
	}
	meta := &event.Meta{File: s.at.snapshot.meta.File, Pos: s.at.snapshot.meta.Pos, Micros: time.Now().UnixMicro(), Snapshot: event.AnyRow}
	texts, err := s.at.snapshot.showCreateTables(ctx)
	if err != nil {
		return fmt.Errorf("publish the table definitions of a blocking snapshot: %w", err)
	}
	var drops, creates []format.SchemaChange
	tables := s.at.snapshot.changeTables()
	for i, t := range tables {
		drops, creates = append(drops, dropTablePart(t.Table).toRecord(meta)), append(creates, changes.createTablePart(t.Table, texts[i]).toRecord(meta))
	}
	if n := len(creates); n > 0 && s.cfg.Flavor == event.MySQL && changes.isLast(tables[n-1].Table.ID, s.at.tracker.Tables()) {
		last := *meta
		last.Snapshot = event.LastRow
		creates[n-1].Meta = &last
	}
	var batch format.Batch
	for i, r := range append(drops, creates...) {
		if err := changes.printer.Append(&batch, &r, i); err != nil {
			return err
		}
	}
	return s.out.sink.Append(ctx, &batch)
}

// isLast reports whether id is the last table, by name, whose definition is published. Debezium
// sets source.snapshot=last only for that table's schema change record, even if a blocking
// snapshot covers just some tables. Debezium's older MariaDB connector never sets
// source.snapshot=last here.
func (s *schemaChanges) isLast(id schema.ID, all []*schema.Table) bool {
	return !slices.ContainsFunc(all, func(t *schema.Table) bool { return s.inInitialSchema(t.ID) && t.ID.String() > id.String() })
}

// showCreateTables runs SHOW CREATE TABLE for plan.changeTables in the snapshot's transaction. After
// each, it rolls back to a savepoint, which on MySQL releases the metadata lock that would block
// later DDL.
func (plan *snapshotPlan) showCreateTables(ctx context.Context) (texts []string, err error) {
	for tables := range slices.Chunk(plan.changeTables(), tablesPerQuery) {
		statements := []string{"SAVEPOINT cdcd"}
		for _, t := range tables {
			statements = append(statements, schema.ShowCreateTable(t.Table.ID), "ROLLBACK TO SAVEPOINT cdcd")
		}
		rows, err := source.SnapshotSession{Server: plan.sessions[0]}.Query(ctx, strings.Join(statements, ";"))
		if err != nil {
			return nil, err
		}
		if len(rows) != len(tables) {
			return nil, snapshot.ErrChanged
		}
		for result := range slices.Chunk(rows, 1) {
			text, err := snapshot.Definition(result)
			if err != nil {
				return nil, err
			}
			texts = append(texts, text)
		}
	}
	return texts, nil
}

// trimTrailingComment removes a trailing comment, such as a partition clause, from a CREATE
// TABLE statement.
func (s *schemaChanges) trimTrailingComment(create string) string {
	for _, p := range schema.Outline(schema.DDL{Statement: create}, s.flavor) {
		return p.Text
	}
	return create
}

// inInitialSchema reports whether a table's definition is published at the first start.
func (s *schemaChanges) inInitialSchema(id schema.ID) bool {
	switch {
	case s.cfg.OnlyTables:
		return s.filter.Table(id)
	case s.cfg.OnlyDatabases:
		return s.filter.Database(id.Database)
	}
	return !config.IsSystemDatabase(id.Database)
}

// databaseNames returns the databases of tables in order of first appearance.
func databaseNames(tables []*schema.Table) (names []string) {
	for _, t := range tables {
		if !slices.Contains(names, t.ID.Database) {
			names = append(names, t.ID.Database)
		}
	}
	return names
}
