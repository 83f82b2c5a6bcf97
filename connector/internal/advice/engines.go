package advice

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/internal/scope"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/source"
)

// explainEngine returns the reason why the binlog does not describe the contents of an engine's
// tables, or "". Source: the chapters on storage engines in the manuals of MySQL and MariaDB.
func explainEngine(engine string) string {
	switch strings.ToUpper(engine) {
	case "MRG_MYISAM":
		return "writes to their members are logged under other names"
	case "BLACKHOLE":
		return "they discard the rows that they log"
	case "MEMORY":
		return "a restart of the server empties them"
	case "COLUMNSTORE", "CONNECT", "FEDERATED", "OQGRAPH", "SPHINX", "SPIDER":
		return "their rows can change outside this server"
	}
	return ""
}

// ExamineEngines returns a finding for each storage engine whose events do not describe the contents of
// a captured table. It connects to the server only if such a table may be a member of a MERGE table.
func ExamineEngines(ctx context.Context, cfg *config.Config, tables []*schema.Table) (found []event.Finding) {
	if !cfg.Snapshot.Streams() {
		return nil
	}
	outputs, byEngine := scope.New(cfg), map[string][]string{}
	var myISAM []schema.ID
	for _, t := range tables {
		switch engine := strings.ToUpper(t.Engine); {
		case engine == "MYISAM" && outputs.Outputs(t, mark.Incomplete) != nil:
			myISAM = append(myISAM, t.ID)
		case explainEngine(engine) == "":
		case engine == "BLACKHOLE" || engine == "MEMORY": // these only lose rows, which an outbox may
			if outputs.Outputs(t, mark.Removed) != nil {
				byEngine[engine] = append(byEngine[engine], t.ID.String())
			}
		case outputs.Outputs(t, mark.Incomplete) != nil:
			byEngine[engine] = append(byEngine[engine], t.ID.String())
		}
	}
	for _, engine := range slices.Sorted(maps.Keys(byEngine)) {
		found = append(found, event.Finding{
			Text: fmt.Sprintf("the topics of %s tables may differ from their contents, because %s: %s", engine, explainEngine(engine), listTables(byEngine[engine])),
			Fix:  "convert these tables to InnoDB, or do not capture them",
		})
	}
	switch members, err := selectMergeMembers(ctx, cfg.Source(), myISAM); {
	case err != nil:
		found = append(found, event.Finding{Text: "cannot check for members of MERGE tables: " + err.Error()})
	case len(members) > 0:
		found = append(found, event.Finding{
			Text: "the topics of a MERGE table's members lack the writes through that table: " + listTables(members),
			Fix:  "write only to the members, or replace the MERGE table with a partitioned one",
		})
	}
	return found
}

func listTables(names []string) string {
	const maxListed = 10
	return message.List(slices.Sorted(slices.Values(names)), maxListed)
}

// selectMergeMembers returns the tables that a MERGE table includes. It searches only their own
// databases, because older servers open every table for the query.
func selectMergeMembers(ctx context.Context, cfg source.Config, ids []schema.ID) (members []string, _ error) {
	if len(ids) == 0 {
		return nil, nil
	}
	srv, err := source.Dial(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer func() { _ = srv.Quit() }()
	databases, included := map[string]bool{}, map[string]bool{}
	for _, id := range ids {
		databases[id.Database] = true
	}
	for database := range databases {
		if err := readMergeMembers(ctx, srv, database, included); err != nil {
			return nil, err
		}
	}
	for _, id := range ids {
		if included[schema.Backquoted(id)] {
			members = append(members, id.String())
		}
	}
	return members, nil
}

// mergeMember matches an entry of the table option UNION, with an optional database.
var mergeMember = regexp.MustCompile("((?:`[^`]*`)+\\.)?(?:`[^`]*`)+")

// readMergeMembers adds the quoted names of the members of a database's MERGE tables to included.
func readMergeMembers(ctx context.Context, q schema.Querier, database string, included map[string]bool) error {
	merges, err := q.Ask(ctx, "SELECT TABLE_NAME FROM information_schema.TABLES WHERE ENGINE = 'MRG_MyISAM' AND TABLE_SCHEMA = "+schema.QuoteText(database))
	if err != nil {
		return err
	}
	for _, merge := range merges {
		rows, err := q.Ask(ctx, schema.ShowCreateTable(schema.ID{Database: database, Name: merge[0].String}))
		if err != nil {
			return err
		}
		for _, row := range rows {
			_, union, _ := strings.Cut(row[1].String, " UNION=(")
			for _, m := range mergeMember.FindAllStringSubmatch(union, -1) {
				if m[1] == "" {
					m[0] = schema.QuoteName(database) + "." + m[0]
				}
				included[m[0]] = true
			}
		}
	}
	return nil
}
