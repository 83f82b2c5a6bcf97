package connector

import (
	"fmt"
	"slices"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/message"
	"cdcd/schema"
	"cdcd/source"
)

// gap is a setting that keeps changes of captured tables out of the server's binlog.
type gap struct {
	event.Finding
	// disproved tells whether a change in a database shows that it is not so.
	disproved func(database string) bool
	// meant says that the configuration asks for the rest only: all databases are
	// captured, and the server logs some.
	meant bool
}

// gaps lists what the server does not log of the captured ones among its tables.
func gaps(info source.ServerInfo, filter *config.Filter, tables []*schema.Table) (found []gap) {
	if info.Replicates && !info.LogsReplicated {
		found = append(found, gap{
			Finding: event.Finding{
				Text: "the server does not log what it replicates (log_slave_updates, or log_replica_updates, is OFF): " +
					"changes that are made on other servers are never published, only those that are made on this one",
				Fix: "log_slave_updates=ON in the server's own file, and a restart; or capture the server where the changes are made",
			},
			disproved: func(string) bool { return true },
		})
	}
	left, logged := leftOut(info, filter, tables)
	if len(left) == 0 {
		return found
	}
	option, fix := "binlog-ignore-db", "take them out of binlog-ignore-db"
	if len(info.BinlogDoDB) > 0 {
		option, fix = "binlog-do-db", "name them with binlog-do-db, one option for each,"
	}
	return append(found, gap{
		Finding: event.Finding{
			Text: fmt.Sprintf("the server keeps captured databases out of its binlog (%s): changes in %s are never published", option, message.List(left, mostNames)),
			Fix:  fix + " in the server's own file, and restart it; or do not capture them",
		},
		disproved: info.Ignores,
		meant:     logged && !filter.HasIncludeList(),
	})
}

// leftOut returns the databases of captured tables that the server does not log, and
// whether it logs others.
func leftOut(info source.ServerInfo, filter *config.Filter, tables []*schema.Table) (left []string, logged bool) {
	if len(info.BinlogDoDB)+len(info.BinlogIgnoreDB) == 0 {
		return nil, true
	}
	for _, t := range tables {
		switch {
		case !filter.Table(t.ID):
		case info.Ignores(t.ID.Database):
			left = append(left, t.ID.Database)
		default:
			logged = true
		}
	}
	slices.Sort(left)
	return slices.Compact(left), logged
}

// mostNames bounds how many names a message has.
const mostNames = 10
