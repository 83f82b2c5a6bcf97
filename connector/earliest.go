package connector

import (
	"context"
	"errors"
	"fmt"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
)

// earliestStartPoint returns a start point at the server's oldest binlog file. After an
// interruption it uses state.Position instead.
//
// The table definitions at that position are unknown. At a table's first row event, its current
// definition is read from the server and accepted if it matches the table map. This guess is
// good enough only for inspecting a binlog, so only connectors without a durable store start
// this way.
func (s *session) earliestStartPoint(ctx context.Context, state event.State) (*startPoint, error) {
	rows, err := s.srv.Query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return nil, fmt.Errorf("list the server's binlog files: %w", err)
	}
	if len(rows) == 0 || len(rows[0]) == 0 {
		return nil, errors.New("the server has no binlog file; check that log_bin is on")
	}
	if state.Position.IsZero() {
		const firstEvent = 4
		state.Position = event.Position{Flavor: s.info.Flavor, Server: s.info.ServerID, File: rows[0][0].String, Offset: firstEvent}
	}
	tracker := newTracker(s.info)
	return &startPoint{
		tracker: tracker, server: s.info.ServerID, instance: s.info.Instance, tls: s.srv.TLS(), state: state,
		tables: &lazyTables{Tables: tracker, tracker: tracker, ctx: ctx, srv: s.srv},
	}, nil
}

// lazyTables loads table definitions from the server on first use.
//
// It embeds the [binlog.Tables] interface to hide the tracker's other methods from the binlog
// reader. With those methods, the reader would stop at old statement-format DML whose affected
// tables it cannot determine.
type lazyTables struct {
	binlog.Tables
	tracker *schema.Tracker
	ctx     context.Context //nolint:containedctx // Resolve has no context parameter
	srv     schema.Querier
}

var _ binlog.Tables = (*lazyTables)(nil)

// Resolve implements [binlog.Tables]. It first loads the definition if the table is unknown.
func (l *lazyTables) Resolve(m *schema.TableMap) (*schema.Table, error) {
	if l.Table(m.ID) == nil {
		if err := schema.LoadTable(l.ctx, l.srv, l.tracker, m.ID); err != nil {
			return nil, err
		}
	}
	return l.Tables.Resolve(m)
}
