package connector

import (
	"fmt"
	"slices"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/schema"
	"cdcd/source"
)

// loggingGap is a server setting that keeps changes to captured tables out of the binlog.
type loggingGap struct {
	event.Finding
	// disproved is called with the database of a change that was read from the binlog. It
	// returns true if that change shows that the warning is a false alarm.
	disproved func(database string) bool
	// intended is set if the databases are presumably kept out of the binlog on purpose: the
	// connector has no include list, and the server logs some other captured database.
	intended bool
}

// findLoggingGaps returns the settings that keep changes to the captured tables out of the
// binlog.
func findLoggingGaps(info source.ServerInfo, filter *config.Filter, tables []*schema.Table) (found []loggingGap) {
	if info.Replicates && !info.LogsReplicated {
		found = append(found, loggingGap{
			Finding: event.Finding{
				Text: "the server does not log replicated changes (log_slave_updates or log_replica_updates is OFF), " +
					"so only changes made directly on this server are published",
				Fix: "set log_slave_updates=ON in the server's option file and restart it, or capture the source server instead",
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
	return append(found, loggingGap{
		Finding: event.Finding{
			Text: fmt.Sprintf("the server keeps captured databases out of its binlog (%s): changes in %s are never published", option, message.List(ignored, maxListedDatabases)),
			Fix:  fix + " in the server's option file and restart it, or do not capture these databases",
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
