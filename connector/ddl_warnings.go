package connector

import (
	"cmp"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/confirm"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// unloggedReasons are the label values of cdcd_unlogged_changes_total. Each series is created
// at startup with the value 0, because PromQL's increase() misses the first value of a new
// series.
var unloggedReasons = []string{
	"drop_partition", "truncate_partition", "exchange_partition", "convert_partition", "convert_table",
	"discard_tablespace", "import_tablespace", "truncate_table", "drop_table", "drop_database", "rename_table",
	"alter_ignore_table", "engine_blackhole",
}

// warningTracker wraps the schema tracker and warns of DDL, such as DROP PARTITION, that
// changes the rows of captured tables without row events. It embeds the concrete type, because
// package binlog also uses methods that [binlog.Tables] lacks.
type warningTracker struct {
	*schema.Tracker
	s    *session
	info source.ServerInfo
}

// Follow implements [binlog.Tables].
func (w *warningTracker) Follow(d schema.DDL) ([]schema.Change, error) {
	unlogged := w.findUnlogged(d)
	if d.Doubt != "" && slices.Contains(w.s.cfg.Format.Skip, event.Truncate) && schema.EffectsOf(d, w.Flavor()).Truncates {
		w.warnUnloggedChanges(unlogged, d) // the records are the same for a temporary table and a base table
		return nil, nil
	}
	if w.s.backfill != nil {
		w.s.backfill.NoteDDL(w.Tracker, d)
	}
	before := map[schema.ID]*schema.Table{}
	ids, _ := w.Subjects(d)
	for _, id := range ids {
		before[id] = w.Table(id)
	}
	changes, err := w.Tracker.Follow(d)
	if err != nil {
		return changes, err
	}
	for _, ch := range changes {
		if ch.Kind == schema.Created || ch.Kind == schema.Altered || ch.Kind == schema.Renamed {
			old := before[cmp.Or(ch.Previous, ch.ID)]
			w.warnChangedValues(d, old, ch.Table)
			if old != nil && !discardsRows(old) && discardsRows(ch.Table) {
				unlogged = append(unlogged, schema.UnloggedChange{Table: ch.ID, Operation: "ENGINE BLACKHOLE", Removes: true})
			}
		}
	}
	w.warnUnloggedChanges(unlogged, d)
	if !w.s.cfg.Snapshot.NewTables {
		w.warnRenamed(w.Renames(d), d.Group)
	}
	w.queueCascadeChecks(changes)
	return changes, nil
}

func discardsRows(t *schema.Table) bool { return strings.EqualFold(t.Engine, "BLACKHOLE") }

// warnChangedValues warns if SELECT and the topics disagree on a column after a statement. before may be nil.
func (w *warningTracker) warnChangedValues(d schema.DDL, before, after *schema.Table) {
	published := func(id schema.ID) bool { return routing.PublishesRows(w.s.cfg.Filter, id) }
	// An online schema change alters an uncaptured copy in the same database.
	if columns := after.LabelsDamagedBy(d, w.Flavor(), before); columns != nil && w.Holds(after.ID.Database, published) {
		warnDamagedLabels(w.s.log, after.ID, columns)
	}
	if w.Flavor() != schema.FlavorMariaDB || before == nil || !published(after.ID) {
		return
	}
	for i := range after.Columns {
		if c := &after.Columns[i]; c.Type == schema.TypeJSON && !c.Nullable && c.Default.Kind == schema.DefaultNone && before.Column(c.Name) < 0 {
			w.s.log.Warn("existing rows may have an empty string in a new JSON column, which is published as {}",
				zap.Stringer("table", after.ID), zap.String("column", c.Name), zap.String("position", d.Group))
		}
	}
}

func warnDamagedLabels(log *zap.Logger, id schema.ID, columns []string) {
	log.Warn("the published ENUM or SET labels may differ from those that the server stores", zap.Stringer("table", id), zap.Strings("columns", columns))
}

// Adopt implements [binlog.Tables].
func (w *warningTracker) Adopt(txn schema.Transaction, id schema.ID) []schema.Change {
	if !w.HasGiven() { // this runs for every statement
		return nil
	}
	before := w.Table(id)
	changes := w.Tracker.Adopt(txn, id)
	if len(changes) > 0 {
		w.queueCascadeChecks(changes)
		w.queueLabelChecks(changes, event.Position{}, "")
		if now := w.Table(id); before != nil && now != nil && before.HasUnknownLabels() && !before.SameLabels(now) {
			w.s.warnCorrectedLabels(id)
		}
	}
	return changes
}

func (w *warningTracker) queueCascadeChecks(changes []schema.Change) {
	for _, ch := range changes {
		for _, id := range []schema.ID{ch.ID, ch.Previous} {
			if ch.Kind != schema.Truncated && routing.PublishesRows(w.s.cfg.Filter, id) {
				w.s.advisor.QueueCascadeCheck(id)
			}
		}
	}
}

func (w *warningTracker) queueLabelChecks(changes []schema.Change, before event.Position, group string) {
	for _, ch := range changes {
		if t := w.Table(ch.ID); t != nil && ch.Kind != schema.Truncated && routing.PublishesRows(w.s.cfg.Filter, ch.ID) {
			w.s.labels.Add(t, before, group)
		}
	}
}

// findUnlogged returns the tables whose rows a statement is about to change without row events.
func (w *warningTracker) findUnlogged(d schema.DDL) []schema.UnloggedChange {
	isView := func(ch schema.UnloggedChange) bool { return w.Table(ch.Table) == nil && w.Unread()[ch.Table] == "" }
	return append(w.UnloggedChanges(d), slices.DeleteFunc(renamedAway(w.Renames(d)), isView)...)
}

// anyTable stands for the tables of a dropped database whose names are unknown.
const anyTable = "*"

// warnDroppedDatabase warns if a statement dropped a database before the definitions were loaded. They
// lack its tables, so Follow cannot name them.
func (w *warningTracker) warnDroppedDatabase(d schema.DDL) {
	if ids, _ := w.Subjects(d); len(ids) == 1 && ids[0].IsDatabase() {
		before := newTracker(w.info)
		before.Put(&schema.Table{ID: schema.ID{Database: ids[0].Database, Name: anyTable}})
		w.warnUnloggedChanges(before.UnloggedChanges(d), d)
	}
}

// renamedAway returns the names whose table has another name after a statement. It omits a name that the
// copy of an online schema change takes.
func renamedAway(renames []schema.Rename) (changes []schema.UnloggedChange) {
	origins := map[schema.ID]schema.ID{} // the first name of each moved table, by its current name
	var moved []schema.ID
	for _, r := range renames {
		origin, again := origins[r.From]
		if !again {
			origin, moved = r.From, append(moved, r.From)
		}
		delete(origins, r.From)
		origins[r.To] = origin
	}
	for _, id := range moved {
		if origin, replaced := origins[id]; origin != id && !confirm.IsShadowName(origin, id) {
			changes = append(changes, schema.UnloggedChange{Table: id, Operation: "RENAME TABLE", Removes: true, Adds: replaced})
		}
	}
	return changes
}

// warnUnloggedChanges warns that a DDL statement changed rows of captured tables without
// writing row events. A metric counts every such table, but the log names at most
// advice.MaxLoggedNames tables.
func (w *warningTracker) warnUnloggedChanges(changes []schema.UnloggedChange, d schema.DDL) {
	cfg, log, position := &w.s.cfg, w.s.log, d.Group
	changes = slices.DeleteFunc(changes, func(ch schema.UnloggedChange) bool {
		if ch.Table.Name == anyTable {
			return !cfg.Filter.CapturedDatabases()(ch.Table.Database)
		}
		hasRecord := ch.Operation == "TRUNCATE TABLE" && d.Doubt == "" && !slices.Contains(cfg.Format.Skip, event.Truncate) && !cfg.Filter.HasContract(ch.Table) &&
			w.Table(ch.Table) != nil
		// A contract follows its table to another name, or stops the connector.
		followed := ch.Operation == "RENAME TABLE" && !ch.Adds && !cfg.Filter.HasChangeTopic(ch.Table)
		return hasRecord || followed || !routing.PublishesRows(cfg.Filter, ch.Table)
	})
	for i, ch := range changes {
		w.s.deps.Metrics.unloggedChanges.WithLabelValues(strings.ToLower(strings.ReplaceAll(ch.Operation, " ", "_"))).Inc()
		if i < advice.MaxLoggedNames {
			consequence, fix := explainUnlogged(ch, d.Doubt == "" && !cfg.Filter.HasContract(ch.Table) && w.Table(ch.Table) != nil)
			log.Warn("a statement changed rows without row events", zap.Stringer("table", ch.Table), zap.String("operation", ch.Operation),
				zap.String("position", position), zap.String("consequence", consequence), zap.String("fix", fix))
		}
	}
	if more := len(changes) - advice.MaxLoggedNames; more > 0 {
		log.Warn("a statement also changed rows in other tables without row events; these tables are not logged individually", zap.Int("count", more),
			zap.String("operation", changes[0].Operation), zap.String("position", position))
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
		return missing, "snapshot the table with an execute-snapshot signal"
	case ch.Operation == "RENAME TABLE":
		return "consumers keep the rows that were published under the old table name", "delete the stale rows in the consumers, and snapshot the table under its new name if it is captured"
	case ch.Operation == "TRUNCATE TABLE" && canTruncate:
		return stale, "delete the stale rows in the consumers; set skipped.operations=none to publish future truncations"
	}
	return stale, "delete the stale rows in the consumers; next time, DELETE the rows first"
}

// warnRenamed warns if a rename turns an uncaptured table into a captured one. It does not warn
// if the table replaces another table of that name in the same statement. Online schema change
// tools swap in their copy that way. The tracker may not know the table, so a view also causes the warning.
func (w *warningTracker) warnRenamed(renames []schema.Rename, position string) {
	cfg := &w.s.cfg
	for _, r := range renames {
		gainsTopic := !cfg.Filter.HasChangeTopic(r.From) && cfg.Filter.HasChangeTopic(r.To)
		vacatesName := func(o schema.Rename) bool { return o.From == r.To }
		if !gainsTopic || !snapshotsRows(cfg, r.To) || cfg.Name == "" || slices.ContainsFunc(renames, vacatesName) {
			continue
		}
		w.s.log.Warn("a table was renamed to a captured name; its existing rows are not published until it is snapshotted (cdcd.snapshot.new.tables=true automates this for future renames)",
			zap.Stringer("table", r.To), zap.Stringer("from", r.From), zap.String("position", position),
			zap.String("command", strings.Join(snapshotCommands(*cfg, w.info, []*schema.Table{cmp.Or(w.Table(r.To), &schema.Table{ID: r.To})}), "")))
	}
}
