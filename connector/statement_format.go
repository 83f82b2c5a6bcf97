package connector

import (
	"context"
	"fmt"
	"strings"

	"cdcd/binlog"
	"cdcd/connector/internal/advice"
	"cdcd/schema"
	"cdcd/source"
)

// inspectStatementTable checks whether a write to a table may also change other tables, for
// example through triggers. It is used for writes logged with binlog_format=STATEMENT. It
// queries the table's current definition, normally soon after the write.
func (r *binlogReader) inspectStatementTable(ctx context.Context, id schema.ID) (binlog.TableLookup, error) {
	srv, info, err := inspectServer(ctx, r.cfg.Source())
	if err != nil {
		return binlog.TableLookup{}, err
	}
	defer func() { _ = srv.Quit() }()
	lookup, err := queryStatementTable(ctx, srv, info, id)
	if err == nil && lookup.There && lookup.Doubt == "" && info.LogsCascades { // otherwise WatchCascades warns
		lookup.Cascade, err = advice.FindCascade(ctx, srv, id, r.cfg.Filter.Table)
	}
	return lookup, err
}

func queryStatementTable(ctx context.Context, s source.Querier, info source.ServerInfo, id schema.ID) (binlog.TableLookup, error) {
	tables, err := s.Query(ctx, fmt.Sprintf("SELECT TABLE_TYPE, ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s",
		hexText(id.Database), hexText(id.Name)))
	if err != nil {
		return binlog.TableLookup{}, fmt.Errorf("look up the table in information_schema: %w", err)
	}
	switch {
	case len(tables) == 0 && info.Grants.HasOn(source.PrivilegeSelect, id):
		return binlog.TableLookup{}, nil
	case len(tables) == 0:
		return binlog.TableLookup{There: true, Doubt: "the account lacks the privileges to see the table"}, nil
	case strings.Contains(tables[0][0].String, "VIEW"):
		return binlog.TableLookup{There: true, Doubt: "it is a view"}, nil
	case strings.EqualFold(tables[0][1].String, "MRG_MyISAM"):
		return binlog.TableLookup{There: true, Doubt: "it is a MERGE table"}, nil
	case !info.Grants.HasOn(source.PrivilegeTrigger, id):
		return binlog.TableLookup{There: true, Doubt: fmt.Sprintf("the account lacks the privilege to list its triggers: GRANT TRIGGER ON *.* TO %s", info.Account)}, nil
	}
	triggers, err := s.Query(ctx, fmt.Sprintf("SELECT 1 FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = %s AND EVENT_OBJECT_TABLE = %s LIMIT 1",
		hexText(id.Database), hexText(id.Name)))
	if err != nil {
		return binlog.TableLookup{}, fmt.Errorf("look up triggers: %w", err)
	}
	if len(triggers) > 0 {
		return binlog.TableLookup{There: true, Doubt: "it has triggers"}, nil
	}
	return binlog.TableLookup{There: true}, nil
}

// hexText returns an SQL string expression for s that needs no escaping.
func hexText(s string) string { return fmt.Sprintf("CONVERT(x'%x' USING utf8mb4)", s) }
