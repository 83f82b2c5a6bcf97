package connector

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/contract/contractcheck"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/target"
	"cdcd/source"
)

// advisor logs warnings about a connector's database server, tables and Kafka cluster. It is
// kept when the connector restarts after an error, so that each warning is logged once.
type advisor struct {
	cfg    *config.Config
	log    *zap.Logger
	report func(unlogged error)

	// advised holds the warnings already logged. The value is true if the warning later proved
	// to be a false alarm.
	advised       map[event.Finding]bool
	gaps          []loggingGap // server settings that keep changes out of the binlog
	targetAdvised bool
	cascades      cascadeWatch
}

// newAdvisor returns an advisor that passes the settings that keep changes out of the binlog to report.
func newAdvisor(log *zap.Logger, report func(unlogged error)) *advisor {
	return &advisor{log: log, report: report, advised: map[event.Finding]bool{}, cascades: cascadeWatch{wake: make(chan struct{}, 1), pending: map[schema.ID]bool{}}}
}

// adviseServer logs warnings about the server and its tables. It also reports in
// Status.Unlogged the server settings that keep captured changes out of the binlog.
func (a *advisor) adviseServer(ctx context.Context, info source.ServerInfo, tracker *schema.Tracker) {
	a.warnIneffectiveFilters(tracker)
	a.warnUnknownTables(tracker)
	a.warnUnloggedColumns(tracker, info)
	for _, f := range source.Findings(info, a.cfg.Source()) {
		a.warnOnce(f)
	}
	a.gaps = nil
	if a.cfg.Snapshot.Streams() {
		for _, g := range findLoggingGaps(info, a.cfg.Filter, tracker.Tables()) {
			if a.warnOnce(g.Finding) && !g.intended {
				a.gaps = append(a.gaps, g)
			}
		}
	}
	a.updateGapStatus()
	for _, f := range slices.Concat(examineKeys(ctx, *a.cfg, tracker.Tables()), contractcheck.Warnings(a.cfg, info.RowImage, tracker)) {
		a.warnOnce(f)
	}
}

// warnOnce logs the warning f unless it was logged before. It returns false if f is a false
// alarm: changes that were thought to be missing from the binlog have arrived.
func (a *advisor) warnOnce(f event.Finding) bool {
	disproved, known := a.advised[f]
	if !known {
		a.advised[f] = false
		a.log.Warn(f.Text, zap.String("fix", f.Fix))
	}
	return !disproved
}

func (a *advisor) updateGapStatus() {
	var errs []error
	for _, g := range a.gaps {
		errs = append(errs, errors.New(g.String()))
	}
	a.report(errors.Join(errs...))
}

// gapWatcher watches the binlog stream after a warning that the server does not log some
// captured changes. If such changes do arrive, it clears the warning. For example, a replica
// without log_replica_updates still logs the writes made directly to it.
type gapWatcher struct {
	Source
	advisor *advisor
}

// watchGaps wraps the binlog stream in a gapWatcher if there is a warning about unlogged
// changes. Otherwise it returns the stream unchanged.
func (a *advisor) watchGaps(stream Source) Source {
	if len(a.gaps) == 0 {
		return stream
	}
	return gapWatcher{stream, a}
}

// Next returns the next item of the stream.
func (l gapWatcher) Next(ctx context.Context) (event.Item, error) {
	item, err := l.Source.Next(ctx)
	l.observeItem(item)
	return item, err
}

// Poll implements [event.Poller].
func (l gapWatcher) Poll(ctx context.Context, deadline time.Time) (event.Item, bool, error) {
	item, more, err := event.Poll(ctx, l.Source, deadline)
	l.observeItem(item)
	return item, more, err
}

func (l gapWatcher) observeItem(item event.Item) {
	switch i := item.(type) {
	case *event.Transaction:
		for _, rows := range i.Rows {
			l.observeItem(rows)
		}
	case *event.Rows:
		if !l.advisor.cfg.Filter.Signals(i.Table.ID) {
			l.advisor.disproveGaps(i.Table.ID.Database)
		}
	}
}

func (a *advisor) disproveGaps(database string) {
	if !slices.ContainsFunc(a.gaps, func(g loggingGap) bool { return g.disproved(database) }) {
		return
	}
	a.gaps = slices.DeleteFunc(a.gaps, func(g loggingGap) bool {
		a.advised[g.Finding] = g.disproved(database)
		return a.advised[g.Finding]
	})
	a.updateGapStatus()
}

// warnUnknownTables warns about each captured table whose definition is unknown. The next row
// event for such a table may stop the connector.
func (a *advisor) warnUnknownTables(tracker *schema.Tracker) {
	for id, reason := range tracker.Unread() {
		if a.cfg.Filter.Table(id) {
			a.log.Warn("the definition of a captured table is unknown; it will be read from the server at the table's next row event", zap.Stringer("table", id), zap.String("reason", reason))
		}
	}
}

// warnIneffectiveFilters warns about include list entries that match no table, usually because
// of a typo. It also warns if an ignored Debezium 1.x property, such as table.whitelist, would
// have excluded captured tables.
func (a *advisor) warnIneffectiveFilters(tracker *schema.Tracker) {
	var known []schema.ID
	for _, t := range tracker.Tables() {
		known = append(known, t.ID)
	}
	for _, entry := range a.cfg.Filter.Idle(known) {
		a.log.Warn("an entry of table.include.list or signal.data.collection matches no table; check the spelling, that the table exists, and the account's privileges",
			zap.String("entry", entry))
	}
	if tables := a.cfg.Filter.Unasked(known); len(tables) > 0 {
		a.log.Warn("a whitelist or blacklist property is ignored, as in Debezium since 2.0; the tables that it would exclude are published",
			zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), maxLoggedNames)]))
	}
}

// maxLoggedNames limits the number of tables or foreign keys that a warning lists.
const maxLoggedNames = 100

// warnUnloggedColumns logs the captured columns whose values the server omits from updates.
func (a *advisor) warnUnloggedColumns(tracker *schema.Tracker, info source.ServerInfo) {
	// MariaDB 11.4 logs generated columns with every change, but 11.8 only with inserts.
	if info.Flavor != event.MariaDB || !info.Release.AtLeast(11, 8, 0) {
		return
	}
	if columns := unloggedColumns(tracker.Tables(), a.cfg.Filter); len(columns) > 0 {
		a.log.Warn("MariaDB 11.8 and later log generated columns for inserts only; updates publish null or unavailable.value.placeholder for them, and list them in the cdcd.unavailable header",
			zap.Strings("columns", columns))
	}
}

// unloggedColumns returns the qualified names of the captured generated columns, which
// MariaDB 11.8 logs only for inserts. It omits NOT NULL columns: those are the period columns
// of system versioning, which are always logged.
func unloggedColumns(tables []*schema.Table, filter *config.Filter) (names []string) {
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

// targetCheckTimeout limits the duration of the background check of Kafka's settings.
const targetCheckTimeout = time.Minute

// adviseTarget checks the sink's destination, usually Kafka, after a delay and logs any problems. The
// check completes once in the connector's lifetime.
func (a *advisor) adviseTarget(ctx context.Context, out target.Examiner, tables []*schema.Table, after time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, targetCheckTimeout)
	defer cancel()
	if a.targetAdvised || retry.Sleep(ctx, after) != nil {
		return
	}
	n, err := targetNeeds(ctx, *a.cfg, tables)
	if err != nil {
		return // streaming fails with the same error and reports it
	}
	r := out.Examine(ctx, n)
	if a.targetAdvised = ctx.Err() == nil; a.targetAdvised {
		for _, f := range r.Found {
			a.log.Warn(f.Text, zap.String("fix", f.Fix))
		}
	}
}
