package advice

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/contract/contractcheck"
	"cdcd/internal/hide/columnlist"
	"cdcd/schema"
	"cdcd/source"
)

// Advisor logs warnings about a connector's database server, tables and Kafka cluster. It is
// kept when the connector restarts after an error, so that each warning is logged once.
type Advisor struct {
	Config *config.Config // the configuration of the current session

	log    *zap.Logger
	report func(unlogged error)

	// advised holds the warnings already logged. The value is true if the warning later proved
	// to be a false alarm.
	advised       map[event.Finding]bool
	gaps          []LoggingGap // server settings that keep changes out of the binlog
	targetAdvised bool
	cascades      CascadingKeys // the foreign keys already logged
}

// New returns an Advisor that passes the settings that keep changes out of the binlog to report.
func New(log *zap.Logger, report func(unlogged error)) *Advisor {
	return &Advisor{log: log, report: report, advised: map[event.Finding]bool{}}
}

// CheckServer logs warnings about the server and its tables. It also reports in
// Status.Unlogged the server settings that keep captured changes out of the binlog.
func (a *Advisor) CheckServer(ctx context.Context, info source.ServerInfo, tracker *schema.Tracker) {
	a.warnIneffectiveFilters(tracker)
	a.warnUnknownTables(tracker)
	a.warnUnloggedColumns(tracker, info)
	for _, f := range source.Findings(info, a.Config.Source()) {
		a.warnOnce(f)
	}
	a.gaps = nil
	if a.Config.Snapshot.Streams() {
		for _, g := range FindLoggingGaps(info, a.Config.Filter, tracker.Tables()) {
			if a.warnOnce(g.Finding) && !g.intended {
				a.gaps = append(a.gaps, g)
			}
		}
	}
	a.updateGapStatus()
	for _, f := range slices.Concat(ExamineKeys(ctx, *a.Config, tracker.Tables()), ExamineEngines(ctx, a.Config, tracker.Tables()), contractcheck.Warnings(a.Config, info, tracker)) {
		a.warnOnce(f)
	}
}

// CheckPosition warns if GTIDs were enabled after the connector's first start.
func (a *Advisor) CheckPosition(info source.ServerInfo, pos event.Position) {
	if info.GTIDMode == "ON" && pos.File != "" && pos.GTIDs == nil {
		a.warnOnce(event.Finding{
			Text: "the server has GTIDs, but the connector's position has none and is valid only on this server",
			Fix:  "stop the connector, and run cdcd offsets reset with the FILE:OFFSET from cdcd offsets show",
		})
	}
}

// warnOnce logs the warning f unless it was logged before. It returns false if f is a false
// alarm: changes that were thought to be missing from the binlog have arrived.
func (a *Advisor) warnOnce(f event.Finding) bool {
	disproved, known := a.advised[f]
	if !known {
		a.advised[f] = false
		a.log.Warn(f.Text, zap.String("fix", f.Fix))
	}
	return !disproved
}

// warnUnknownTables warns about each captured table whose definition is unknown. The next row
// event for such a table may stop the connector.
func (a *Advisor) warnUnknownTables(tracker *schema.Tracker) {
	for id, reason := range tracker.Unread() {
		if a.Config.Filter.Table(id) {
			a.log.Warn("the definition of a captured table is unknown; it will be read from the server at the table's next row event", zap.Stringer("table", id), zap.String("reason", reason))
		}
	}
}

// warnIneffectiveFilters warns about list entries that match no table or column, usually because
// of a typo. It also warns if an ignored Debezium 1.x property, such as table.whitelist, would
// have excluded captured tables.
func (a *Advisor) warnIneffectiveFilters(tracker *schema.Tracker) {
	known := routing.SelectIDs(tracker.Tables(), nil)
	for _, entry := range a.Config.Filter.Idle(known) {
		a.log.Warn("an entry of table.include.list or signal.data.collection matches no table; check the spelling, that the table exists, and the account's privileges",
			zap.String("entry", entry))
	}
	for _, f := range columnlist.FindUnmatched(a.Config.Filter, tracker.Tables()).Findings() {
		a.warnOnce(f)
	}
	if tables := a.Config.Filter.Unasked(known); len(tables) > 0 {
		a.log.Warn("a whitelist or blacklist property is ignored, so the tables that it would exclude are published; use the include.list or exclude.list property instead",
			zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), MaxLoggedNames)]))
	}
}

// MaxLoggedNames limits the number of tables or foreign keys that a warning lists.
const MaxLoggedNames = 100

// TableFields returns the log fields for a list of tables or outputs.
func TableFields[T fmt.Stringer](ids []T) []zap.Field {
	return []zap.Field{zap.Int("count", len(ids)), zap.Stringers("tables", ids[:min(len(ids), MaxLoggedNames)])}
}

// warnUnloggedColumns logs the captured columns whose values the server omits from updates.
func (a *Advisor) warnUnloggedColumns(tracker *schema.Tracker, info source.ServerInfo) {
	if columns := unloggedColumns(info, tracker.Tables(), a.Config.Filter); len(columns) > 0 {
		a.log.Warn("MariaDB 11.8 and later log generated columns for inserts only; updates publish null or unavailable.value.placeholder for them, and list them in the cdcd.unavailable header",
			zap.Strings("columns", columns), zap.String("fix", unloggedColumnsFix))
	}
}

const unloggedColumnsFix = "add these columns to column.exclude.list, and compute them in the consumers"

// ExamineUnloggedColumns returns a finding about the captured columns whose values the server omits from updates.
func ExamineUnloggedColumns(info source.ServerInfo, cfg *config.Config, tables []*schema.Table) []event.Finding {
	columns := unloggedColumns(info, tables, cfg.Filter)
	if len(columns) == 0 || !cfg.Snapshot.Streams() {
		return nil
	}
	return []event.Finding{{
		Text: "MariaDB 11.8 and later log generated columns for inserts only, so each update publishes placeholders and needs a repair: " + message.List(columns, maxListedColumns),
		Fix:  unloggedColumnsFix,
	}}
}

// unloggedColumns returns the qualified names of the captured generated columns, which
// MariaDB 11.8 logs only for inserts. It omits NOT NULL columns: those are the period columns
// of system versioning, which are always logged.
func unloggedColumns(info source.ServerInfo, tables []*schema.Table, filter *config.Filter) (names []string) {
	if info.Flavor != event.MariaDB || !info.Release.AtLeast(11, 8, 0) { // 11.4 logs them with every change
		return nil
	}
	for _, t := range tables {
		if !filter.HasChangeTopic(t.ID) {
			continue
		}
		for i := range t.Columns {
			if col := &t.Columns[i]; col.Generated && col.Nullable && filter.Column(t.ID, col.Name) {
				names = append(names, t.ID.String()+"."+col.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}
