package connector

import (
	"errors"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/schema"
)

// skipPolicy decides about row events that cannot be read. It may be used by
// several goroutines.
type skipPolicy struct {
	unknown config.FailureMode // rows of a table without a definition
	refused map[schema.ID]bool // tables of which the server gives none either
	damaged config.FailureMode // rows that cannot be decoded
	logger  *zap.Logger
	metrics *Metrics
}

// leavesOut tells whether rows are left out because of err, and if so, logs and
// counts them. The server is asked for the definition of a table first. Rows that do not fit the definition of their table are not left
// out in any mode, as in Debezium: it lags behind, and others would follow.
func (t *skipPolicy) leavesOut(r *event.Rows, err error) bool {
	var mode config.FailureMode
	var reason string
	switch {
	case errors.Is(err, schema.ErrUnknownTable) && t.refused[r.Table.ID]:
		mode, reason = t.unknown, "unknown_table"
	case errors.Is(err, event.ErrDamaged):
		mode, reason = t.damaged, "damaged"
	}
	if !mode.Skips() {
		return false
	}
	level := zap.WarnLevel
	if mode == config.SkipOnFailure {
		level = zap.InfoLevel
	}
	t.metrics.left(reason)
	t.logger.Log(level, "row event left out: its changes are not published", zap.String("reason", reason),
		zap.String("file", r.Meta.File), zap.Uint64("pos", r.Meta.Pos), zap.String("gtid", pipeline.GTIDOf(r.Meta)),
		zap.Stringer("table", r.Table.ID), zap.Error(err))
	return true
}

// leaveOut decides about row events that cannot be read; nil when all of them
// stop the connector.
func (c *Connector) leaveOut() func(*event.Rows, error) bool {
	t := skipPolicy{
		unknown: c.cfg.UnknownTables, refused: c.refused, damaged: c.cfg.DamagedRows,
		logger: c.deps.Logger, metrics: c.deps.Metrics,
	}
	if !t.unknown.Skips() && !t.damaged.Skips() {
		return nil
	}
	return t.leavesOut
}
