package connector

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/position/gtid"
	"cdcd/schema"
	"cdcd/sink/format"
)

// schemaChanges converts DDL statements to schema change records.
// Source: BinlogDatabaseSchema.parseDdl.
type schemaChanges struct {
	printer *format.SchemaChanges
	cfg     config.SchemaChangeConfig
	filter  *config.Filter
	flavor  schema.Flavor
	// tracked, if not nil, selects the tables whose definitions would be known without contracts.
	tracked func(schema.ID) bool
}

func newSchemaChanges(cfg config.Config, enc *format.Encoder, t *schema.Tracker) *schemaChanges {
	if !cfg.SchemaChanges.Publish {
		return nil
	}
	s := &schemaChanges{printer: enc.SchemaChangesNaming(t.PrintedCharset), cfg: cfg.SchemaChanges, filter: cfg.Filter.WithoutContracts(), flavor: cfg.Flavor.Dialect()}
	if len(cfg.Format.Contracts) > 0 {
		s.tracked = trackedTables(s.cfg, s.filter)
	}
	return s
}

// encoderFor returns the function that encodes the schema change records of a DDL statement, or
// nil if it produces none.
func (s *schemaChanges) encoderFor(d *event.DDL) pipeline.EncodeFunc {
	records := s.buildRecords(d)
	if len(records) == 0 {
		return nil
	}
	return func(b *format.Batch) error {
		for i := range records {
			if err := s.printer.Append(b, &records[i], i); err != nil {
				return fmt.Errorf("binlog %s:%d, GTID %s, schema change: %w", d.Meta.File, d.Meta.Pos, gtid.Of(d.Meta), err)
			}
		}
		return nil
	}
}

// buildRecords returns one schema change record for each table or database that a DDL statement
// changes. If the statement changes nothing that Debezium tracks, it returns one record for the
// whole statement.
func (s *schemaChanges) buildRecords(d *event.DDL) (out []format.SchemaChange) {
	parts := s.changedParts(d)
	switch {
	case len(d.Parts) == 0:
		return nil
	case len(parts) == 0 && s.cfg.OnlyTables:
		return nil
	case len(parts) == 0:
		whole := format.SchemaChange{Meta: &d.Meta, Database: d.Database, SourceDB: d.Database, Tables: new(""), DDL: java.Trim(d.Text)}
		return s.filterCaptured([]format.SchemaChange{whole})
	case s.cfg.OnlyTables && !slices.ContainsFunc(parts, s.isCaptured):
		return nil
	}
	for len(parts) > 0 {
		n := 1
		for n < len(parts) && parts[n].Database == parts[0].Database {
			n++
		}
		setSourceTables(parts[:n])
		for _, p := range parts[:n] {
			p.Meta = &d.Meta
			out = append(out, p.SchemaChange)
		}
		parts = parts[n:]
	}
	return s.filterCaptured(out)
}

// filterCaptured removes the records of uncaptured databases if the configuration requires it.
func (s *schemaChanges) filterCaptured(all []format.SchemaChange) []format.SchemaChange {
	return slices.DeleteFunc(all, func(c format.SchemaChange) bool {
		return (s.cfg.OnlyDatabases || s.cfg.OnlyTables) && c.Database != "" && !s.filter.Database(c.Database)
	})
}

// ddlPart is a schema change record and the table that it affects.
type ddlPart struct {
	format.SchemaChange
	table schema.ID // the affected table; Name is "" for a database
	index bool      // true for an index change, which never counts as captured
}

// isCaptured reports whether the schema change p affects a captured table or database.
func (s *schemaChanges) isCaptured(p ddlPart) bool {
	if p.table.IsDatabase() {
		return s.filter.Database(p.table.Database)
	}
	return !p.index && s.filter.Table(p.table)
}

// changedParts splits a DDL statement into one schema change for each affected table or
// database. It omits the changes that Debezium's DDL parser does not report.
func (s *schemaChanges) changedParts(d *event.DDL) (out []ddlPart) {
	changes := d.Changes
	if s.tracked != nil {
		changes = slices.DeleteFunc(slices.Clone(changes), func(c schema.Change) bool { return !s.tracked(c.ID) })
	}
	tables := resultingTables(changes)
	for _, p := range d.Parts {
		switch p.Kind {
		case schema.PartDatabase:
			out = append(out, newPart(p.Text, "", p.ID, nil))
		case schema.PartDrop:
			out = append(out, newPart(p.Text, "DROP", p.ID, nil))
		case schema.PartRename:
			out = append(out, newPart(p.Text, "ALTER", p.ID, tables[p.ID]))
		case schema.PartCreate, schema.PartAlter, schema.PartIndex:
			if c := findChange(changes, p); c != nil {
				kind := map[bool]string{true: "CREATE", false: "ALTER"}[p.Kind == schema.PartCreate]
				made := newPart(p.Text, kind, c.ID, c.Table)
				made.index = p.Kind == schema.PartIndex
				out = append(out, made)
			}
		case schema.PartOther:
		}
	}
	return out
}

func newPart(text, kind string, id schema.ID, t *schema.Table) ddlPart {
	p := ddlPart{table: id, SchemaChange: format.SchemaChange{Database: id.Database, DDL: text, Type: kind, ID: id, Table: t}}
	if t == nil && kind == "ALTER" {
		// id is an intermediate name, like b in "RENAME TABLE a TO b, b TO c". It has no
		// definition, so report no table change.
		p.Type = ""
	}
	return p
}

// resultingTables returns the table definitions after a statement.
func resultingTables(changes []schema.Change) map[schema.ID]*schema.Table {
	tables := map[schema.ID]*schema.Table{}
	for _, c := range changes {
		switch c.Kind {
		case schema.Renamed:
			delete(tables, c.Previous)
			tables[c.ID] = c.Table
		case schema.Dropped, schema.Lost:
			delete(tables, c.ID)
		case schema.Created, schema.Altered:
			tables[c.ID] = c.Table
		case schema.Truncated, schema.DatabaseChanged, schema.SequenceChanged:
		}
	}
	return tables
}

// findChange returns the table change to publish for one part of a DDL statement, or nil. An
// index change is published only if the index serves as the table's key.
func findChange(changes []schema.Change, p schema.Part) *schema.Change {
	for i := range changes {
		c := &changes[i]
		switch {
		case p.Kind == schema.PartCreate && c.Kind == schema.Created,
			p.Kind == schema.PartAlter && (c.Kind == schema.Altered || c.Kind == schema.Renamed),
			p.Kind == schema.PartIndex && c.Kind == schema.Altered && isKey(c.Table, p.Index):
			return c
		}
	}
	return nil
}

// isKey reports whether an index serves as the key of a table without a primary key.
func isKey(t *schema.Table, index string) bool {
	if t.PrimaryKey || len(t.Key) == 0 {
		return false
	}
	for _, i := range t.Indexes {
		if i.Unique && len(i.Columns) == len(t.Key) && !slices.ContainsFunc(t.Key, func(c int) bool {
			return !slices.ContainsFunc(i.Columns, func(name string) bool { return t.Column(name) == c })
		}) {
			return strings.EqualFold(i.Name, index)
		}
	}
	return false
}

// setSourceTables sets source.db and source.table in the schema change records of one database.
// In each record, source.table lists all affected tables. The order matches Debezium's, which
// comes from iterating over a copy of a java.util.HashSet.
func setSourceTables(parts []ddlPart) {
	var names []string
	for _, p := range parts {
		if id := p.table; !id.IsDatabase() && !slices.Contains(names, id.String()) {
			names = append(names, id.String())
		}
	}
	database, tables := parts[0].Database, (*string)(nil)
	if len(names) > 0 {
		order := java.HashSetCopy(names)
		for i := range order {
			_, order[i], _ = strings.Cut(order[i], database+".")
		}
		tables = new(strings.Join(order, ","))
	}
	for i := range parts {
		parts[i].SourceDB, parts[i].Tables = database, tables
	}
}
