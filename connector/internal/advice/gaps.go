package advice

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/source"
)

// LoggingGap is a server setting that keeps changes to captured tables out of the binlog.
type LoggingGap struct {
	event.Finding
	// disproved is called with the database of a change that was read from the binlog. It
	// returns true if that change shows that the warning is a false alarm.
	disproved func(database string) bool
	// intended is set if the databases are presumably kept out of the binlog on purpose: the
	// connector has no include list, and the server logs some other captured database.
	intended bool
}

// FindLoggingGaps returns the settings that keep changes to the captured tables out of the
// binlog.
func FindLoggingGaps(info source.ServerInfo, filter *config.Filter, tables []*schema.Table) (found []LoggingGap) {
	if info.Replicates && !info.LogsReplicated {
		found = append(found, LoggingGap{
			Finding: event.Finding{
				Text: "the server does not log replicated changes (log_slave_updates or log_replica_updates is OFF), " +
					"so only changes made directly on this server are published",
				Fix:  info.Host().Configure("set log_slave_updates=ON") + ", or capture the source server instead",
				Code: "server.unlogged-replication",
			},
			disproved: func(string) bool { return true },
		})
	}
	ignored, logged := unloggedDatabases(info, filter, tables)
	if len(ignored) == 0 {
		return found
	}
	option, fix := "binlog-ignore-db", "remove the databases from binlog-ignore-db"
	if len(info.BinlogDoDB) > 0 {
		option, fix = "binlog-do-db", "add one binlog-do-db option for each database"
	}
	return append(found, LoggingGap{
		Finding: event.Finding{
			Text: fmt.Sprintf("the server keeps captured databases out of its binlog (%s): changes in %s are never published", option, message.List(ignored, maxListedDatabases)),
			Fix:  info.Host().Configure(fix) + ", or do not capture these databases",
			Code: "server.unlogged-databases",
		},
		disproved: info.Ignores,
		intended:  logged && !filter.HasIncludeList(),
	})
}

// unloggedDatabases returns the captured databases that the server excludes from its binlog.
// The second result reports whether at least one captured database is logged.
func unloggedDatabases(info source.ServerInfo, filter *config.Filter, tables []*schema.Table) (ignored []string, logged bool) {
	if len(info.BinlogDoDB)+len(info.BinlogIgnoreDB) == 0 {
		return nil, true
	}
	for _, t := range tables {
		switch {
		case !filter.Table(t.ID):
		case info.Ignores(t.ID.Database):
			ignored = append(ignored, t.ID.Database)
		default:
			logged = true
		}
	}
	slices.Sort(ignored)
	return slices.Compact(ignored), logged
}

// maxListedDatabases limits the number of database names in one warning.
const maxListedDatabases = 10

func (a *Advisor) updateGapStatus() {
	var errs []error
	for _, g := range a.gaps {
		errs = append(errs, problem.New(g.Code, g.String()))
	}
	a.report(errors.Join(errs...))
}

// gapWatcher watches the binlog stream after a warning that the server does not log some
// captured changes. If such changes do arrive, it clears the warning. For example, a replica
// without log_replica_updates still logs the writes made directly to it.
type gapWatcher struct {
	incremental.Source
	advisor *Advisor
}

// WatchGaps wraps the binlog stream in a gapWatcher if there is a warning about unlogged
// changes. Otherwise it returns the stream unchanged.
func (a *Advisor) WatchGaps(stream incremental.Source) incremental.Source {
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
		if !l.advisor.Config.Filter.Signals(i.Table.ID) {
			l.advisor.disproveGaps(i.Table.ID.Database)
		}
	}
}

func (a *Advisor) disproveGaps(database string) {
	if !slices.ContainsFunc(a.gaps, func(g LoggingGap) bool { return g.disproved(database) }) {
		return
	}
	a.gaps = slices.DeleteFunc(a.gaps, func(g LoggingGap) bool {
		a.advised[g.Finding] = g.disproved(database)
		return a.advised[g.Finding]
	})
	a.updateGapStatus()
}
