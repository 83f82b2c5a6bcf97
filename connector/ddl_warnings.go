package connector

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/detect"
	"cdcd/connector/internal/routing"
	"cdcd/connector/internal/scope"
	"cdcd/connector/internal/unlogged"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/source"
)

// unloggedReasons are the label values of cdcd_unlogged_changes_total. Each series is created
// at startup with the value 0, because PromQL's increase() misses the first value of a new
// series.
var unloggedReasons = []string{
	"drop_partition", "truncate_partition", "exchange_partition", "convert_partition", "convert_table",
	"discard_tablespace", "import_tablespace", "truncate_table", "drop_table", "drop_database", "rename_table",
	"alter_ignore_table", "engine_blackhole", "reorganize_partition",
}

// warningTracker wraps the schema tracker, and reports DDL, such as DROP PARTITION, that
// changes the rows of captured tables without row events. It embeds the concrete type, because
// package binlog also uses methods that [binlog.Tables] lacks.
type warningTracker struct {
	*schema.Tracker
	s        *session
	info     source.ServerInfo
	detector *unlogged.Detector
}

func (s *session) newWarningTracker(ctx context.Context, info source.ServerInfo) (*warningTracker, error) {
	records, err := advice.NewCompatChecker(ctx, s.cfg, nil, s.log)
	return &warningTracker{s.at.tracker, s, info, unlogged.NewDetector(unlogged.Config{
		Connector: &s.cfg, Tracker: s.at.tracker, Records: records, Marks: s.marks, Rekeys: s.out.causes.Rekeys,
		ListReencoded: scope.New(&s.cfg).ListReencoded,
		IsVisible: func(id schema.ID) bool {
			tracksAll := trackerOptions(&s.cfg) == nil // otherwise a newly captured database may lack tables
			return tracksAll && (s.cfg.Filter.Table(id) || s.info.Grants.HasOn(source.PrivilegeSelect, id))
		},
		IsBackfilled: func(o mark.Output) bool {
			return s.backfill.StartsByRename(event.Backfill{Table: o.Table, Contract: o.Contract})
		},
	})}, err
}

// Follow implements [binlog.Tables].
func (w *warningTracker) Follow(d schema.DDL) ([]schema.Change, error) {
	rows := w.UnloggedChanges(d)
	changes, findings, err := w.detector.Follow(d, w.apply)
	w.report(findings, d)
	if err == nil {
		w.countUnmarked(rows, changes, findings)
	}
	return changes, err
}

// countUnmarked counts the changes of captured tables that need no mark, such as a truncated outbox.
func (w *warningTracker) countUnmarked(rows []schema.UnloggedChange, changes []schema.Change, findings []unlogged.Finding) {
	cfg, counted := &w.s.cfg, map[schema.UnloggedChange]bool{}
	for _, f := range findings {
		counted[f.UnloggedChange] = true
	}
	for _, ch := range changes {
		reuses := func(o schema.Change) bool { return o.Kind == schema.Renamed && o.ID == ch.Previous }
		if ch.Kind == schema.Renamed && cfg.Filter.HasChangeTopic(ch.Previous) && !slices.ContainsFunc(changes, reuses) {
			rows = append(rows, schema.UnloggedChange{Table: ch.Previous, Operation: "RENAME TABLE", Removes: true})
		}
	}
	for _, ch := range rows {
		hasRecord := ch.Operation == "TRUNCATE TABLE" && !slices.Contains(cfg.Format.Skip, event.Truncate) && !cfg.Filter.HasContract(ch.Table)
		if !counted[ch] && !hasRecord && ch.Operation != "ALTER IGNORE TABLE" && routing.PublishesRows(cfg.Filter, ch.Table) {
			w.count(ch.Operation)
		}
	}
}

func (w *warningTracker) count(operation string) {
	w.s.deps.Metrics.unloggedChanges.WithLabelValues(strings.ToLower(strings.ReplaceAll(operation, " ", "_"))).Inc()
}

// Resolve implements [binlog.Tables]. The reader calls it before the first rows of each definition.
func (w *warningTracker) Resolve(m *schema.TableMap) (*schema.Table, error) {
	w.detector.NoteRows(m.ID)
	return w.Tracker.Resolve(m)
}

func (w *warningTracker) apply(d schema.DDL) ([]schema.Change, error) {
	if d.Doubt != "" && slices.Contains(w.s.cfg.Format.Skip, event.Truncate) && schema.EffectsOf(d, w.Flavor()).Truncates {
		return nil, nil // the records are the same for a temporary table and a base table
	}
	if w.s.backfill != nil {
		w.s.backfill.NoteDDL(w.Tracker, d)
	}
	before := map[schema.ID]*schema.Table{}
	ids, _ := w.Subjects(d)
	for _, id := range ids {
		before[id] = w.Table(id)
	}
	w.s.cascades.RenameColumns(d)
	changes, err := w.s.at.ledger.Follow(d, w.Tracker.Follow)
	for _, ch := range changes {
		if ch.Kind == schema.Created || ch.Kind == schema.Altered || ch.Kind == schema.Renamed {
			w.warnChangedValues(d, before[cmp.Or(ch.Previous, ch.ID)], ch.Table)
		}
	}
	return changes, err
}

// warnChangedValues warns if SELECT and the topics disagree on a column after a statement. before may be nil.
func (w *warningTracker) warnChangedValues(d schema.DDL, before, after *schema.Table) {
	published := func(id schema.ID) bool { return routing.PublishesRows(w.s.cfg.Filter, id) }
	// An online schema change alters an uncaptured copy in the same database.
	if columns := after.LabelsDamagedBy(d, w.Flavor(), before); columns != nil && w.Holds(after.ID.Database, published) {
		warnDamagedLabels(w.s.log, w.s.marks, after.ID, columns)
	}
	if w.Flavor() != schema.FlavorMariaDB || before == nil || !published(after.ID) {
		return
	}
	for i := range after.Columns {
		if c := &after.Columns[i]; c.Type == schema.TypeJSON && !c.Nullable && c.Default.Kind == schema.DefaultNone && before.Column(c.Name) < 0 {
			w.s.log.Warn("existing rows may have an empty string in a new JSON column, which is published as {}; update them to a valid document",
				zap.Stringer("table", after.ID), zap.String("column", c.Name), zap.String("position", d.Group))
		}
	}
}

func warnDamagedLabels(log *zap.Logger, marks *mark.Recorder, id schema.ID, columns []string) {
	marks.Warn(log, mark.Of(mark.Values, id), "the published ENUM or SET labels may differ from those that the server stores", zap.Stringer("table", id), zap.Strings("columns", columns))
}

// Adopt implements [binlog.Tables].
func (w *warningTracker) Adopt(txn schema.Transaction, id schema.ID) []schema.Change {
	if !w.HasGiven() { // this runs for every statement
		return nil
	}
	before := w.Table(id)
	changes := w.Tracker.Adopt(txn, id)
	if len(changes) > 0 {
		w.queueLabelChecks(changes, event.Position{}, "")
		w.s.cascades.Redefine(changes[0].ID)
		if now := w.Table(id); before != nil && now != nil && before.HasUnknownLabels() && !before.SameLabels(now) {
			w.s.warnCorrectedLabels(id)
		} else if before != nil && now != nil {
			w.report(w.detector.Compare(before, now), schema.DDL{Group: txn.ID()})
		}
	}
	return changes
}

func (w *warningTracker) queueLabelChecks(changes []schema.Change, before event.Position, group string) {
	for _, ch := range changes {
		if t := w.Table(ch.ID); t != nil && ch.Kind != schema.Truncated && routing.PublishesRows(w.s.cfg.Filter, ch.ID) {
			w.s.labels.Add(t, before, group)
		}
	}
}

// warnDroppedDatabase reports a statement that dropped a database before the definitions were loaded.
// They lack its tables, so only the schema history can name them.
func (s *session) warnDroppedDatabase(d schema.DDL, history []*schema.Table) {
	w := &warningTracker{Tracker: newTracker(s.info), s: s}
	ids, _ := w.Subjects(d)
	if len(ids) != 1 || !ids[0].IsDatabase() || !s.cfg.Filter.CapturedDatabases()(ids[0].Database) {
		return
	}
	exists := map[schema.ID]bool{}
	for _, t := range history {
		exists[t.ID] = true
		if t.ID.Database != ids[0].Database || !detect.Exists(t) {
			delete(exists, t.ID)
		}
	}
	w.Put(&schema.Table{ID: schema.ID{Database: ids[0].Database, Name: "*"}})
	for _, ch := range w.UnloggedChanges(d) {
		w.report([]unlogged.Finding{{UnloggedChange: ch, Causes: []mark.Cause{mark.Of(mark.Removed, slices.Collect(maps.Keys(exists))...)}}}, d)
	}
}

// report marks, counts and logs the findings of a statement. It warns of at most advice.MaxLoggedNames
// tables with added or removed rows.
func (w *warningTracker) report(findings []unlogged.Finding, d schema.DDL) {
	log, position, count := w.s.log, zap.String("position", d.Group), 0
	for _, f := range findings {
		if f.From != (schema.ID{}) && w.Table(f.Table) == nil && !w.s.marks.IsUnknown(f.Table) { // a dropped name exists again
			w.s.marks.SetTable(f.Table, &schema.Table{ID: f.Table})
		}
		for _, c := range f.Causes {
			w.s.marks.Add(c.At(d.Group), f.String())
		}
		if f.KeepsTopic {
			w.s.backfill.Withhold(f.Table, slices.ContainsFunc(f.Causes, func(c mark.Cause) bool { return c.Rekeys }))
		}
		table, operation := zap.Stringer("table", f.Table), zap.String("operation", f.Operation)
		switch {
		case !f.IsDamage(): // the recorder has logged it
		case f.From != schema.ID{}:
			w.warnRenamed(f, position)
		case !f.Adds && !f.Removes:
			log.Warn("DDL may have changed existing values; check them with cdcd verify --marked", table, operation, zap.Strings("columns", f.Columns), position)
		default:
			w.count(f.Operation)
			if count++; count <= advice.MaxLoggedNames {
				canTruncate := d.Doubt == "" && !w.s.cfg.Filter.HasContract(f.Table) && w.Table(f.Table) != nil && slices.Contains(w.s.cfg.Format.Skip, event.Truncate) && w.s.cfg.Topics.Compacts == nil
				consequence, fix := explainUnlogged(f.UnloggedChange, canTruncate)
				if w.s.cfg.Repair.Auto {
					fix = "unless cdcd marks list shows an automatic repair, " + fix
				}
				log.Warn("a statement changed rows without row events", table, operation, position, zap.String("consequence", consequence), zap.String("fix", fix))
			}
		}
	}
	if more := count - advice.MaxLoggedNames; more > 0 {
		log.Warn("a statement also changed rows in other tables without row events; these tables are not logged individually", zap.Int("count", more),
			zap.String("operation", findings[0].Operation), position)
	}
}

func explainUnlogged(ch schema.UnloggedChange, canTruncate bool) (consequence, fix string) {
	const stale, missing = "consumers keep the removed rows", "consumers do not receive the added rows"
	switch {
	case ch.Adds && ch.Operation == "RENAME TABLE":
		return "consumers keep the rows of the replaced table", "run cdcd verify --repair, unless the new table is a copy"
	case ch.Removes && ch.Adds:
		return stale + " and do not receive the added rows", "take a blocking snapshot of the table, then delete the stale rows in the consumers"
	case ch.Adds:
		return missing, "snapshot the table with cdcd snapshot"
	case ch.Operation == "RENAME TABLE":
		return "consumers keep the rows that were published under the old table name", "delete the stale rows in the consumers, and snapshot the table under its new name if it is captured"
	case ch.Operation == "TRUNCATE TABLE" && canTruncate:
		return stale, "delete the stale rows in the consumers; set skipped.operations=none to publish future truncations"
	}
	return stale, "delete the stale rows in the consumers; next time, DELETE the rows first"
}

// warnRenamed adds the snapshot command for a table that a rename has given its first change topic.
func (w *warningTracker) warnRenamed(f unlogged.Finding, position zap.Field) {
	cfg := &w.s.cfg
	if cfg.Filter.HasChangeTopic(f.From) || !cfg.Filter.HasChangeTopic(f.Table) || !snapshotsRows(cfg, f.Table) || cfg.Name == "" || cfg.Snapshot.NewTables {
		return
	}
	w.s.log.Warn("a table was renamed to a captured name, and its existing rows are not published; snapshot it with cdcd snapshot",
		zap.Stringer("table", f.Table), zap.Stringer("from", f.From), position,
		zap.String("command", strings.Join(snapshotCommands(*cfg, w.info, []*schema.Table{cmp.Or(w.Table(f.Table), &schema.Table{ID: f.Table})}), "")))
}
