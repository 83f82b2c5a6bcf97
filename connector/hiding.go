package connector

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/event"
	"cdcd/internal/hide/ledger"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/source"
)

// openLedger sets b.ledger for a stream that starts at a position, or at the end of the binlog if that is zero.
func (s *session) openLedger(ctx context.Context, b *startPoint, history []*schema.Table, from event.Position) (err error) {
	cfg := newLedgerConfig(ctx, &s.cfg, &s.info, func() bool { return s.out.hasLevel(offsets.Level5) })
	cfg.Tracker, cfg.View, cfg.Logger, cfg.Report, cfg.Supplied = b.tracker, s.cfg.Filter.Lineage(), s.log, s.reportHidden, s.memory.recovered
	cfg.Mark = func(id schema.ID, reason mark.Reason, cause string) {
		if s.at == nil { // the recorder has no tables yet
			s.marks.Put(mark.After(b.state, mark.Output{Table: id}, reason, cause))
		} else {
			s.marks.Add(mark.Of(reason, id), cause)
		}
	}
	b.ledger, err = ledger.Open(cfg, history, from, s.info.Position)
	return err
}

// newLedgerConfig returns the dependencies with which a session and a reset recognize the same helper tables.
func newLedgerConfig(ctx context.Context, cfg *config.Config, info *source.ServerInfo, canStore func() bool) ledger.Config {
	return ledger.Config{
		Connector: cfg, CanStore: canStore,
		IsVisible: func(id schema.ID) bool { return info.Grants.HasOn(source.PrivilegeSelect, id) },
		IsPending: func(id schema.ID) (bool, error) { return isPending(ctx, cfg, *info, id) },
	}
}

// isPending reports whether the server has a table that a history of only the captured databases may lack.
func isPending(ctx context.Context, cfg *config.Config, info source.ServerInfo, id schema.ID) (bool, error) {
	if trackerOptions(cfg) == nil {
		return false, nil
	}
	current, err := loadCurrentTables(ctx, cfg, info, []schema.ID{id})
	if err != nil {
		return false, fmt.Errorf("%w: %w", errTableQuery, problem.Quote(err))
	}
	return current.Table(id) != nil, nil
}

// reportHidden publishes the columns that only a former name hides.
func (s *session) reportHidden(notices []string) {
	s.deps.Metrics.hiddenByOrigin.Set(float64(len(notices)))
	logged := notices[:min(len(notices), advice.MaxLoggedNames)]
	for _, notice := range logged {
		if !slices.Contains(s.hidden, notice) {
			s.log.Warn("a column rule follows its column to another name; the column stays hidden", zap.String("detail", notice))
		}
	}
	s.hidden = logged
	var summary string
	if len(notices) > 0 {
		summary = notices[0]
	}
	if len(notices) > 1 {
		summary += fmt.Sprintf(" (and %d more; see the log)", len(notices)-1)
	}
	s.status.update(func(st *Status) { st.Hidden = summary })
}
