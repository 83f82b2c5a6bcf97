package connector

import (
	"errors"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/position/gtid"
	"cdcd/schema"
)

// shouldSkip reports whether to skip rows that failed with err, and logs and counts them if so.
// An unknown table is skipped only after recovering its definition has failed. As in Debezium,
// rows that do not match their table's definition are never skipped: the definition is stale,
// so later rows would fail too. Neither are the rows of a contract's table. Workers call it concurrently.
func (r *binlogReader) shouldSkip(rows *event.Rows, err error) bool {
	var mode config.FailureMode
	var reason string
	switch {
	case errors.Is(err, schema.ErrUnknownTable) && r.memory.unrecoverable[rows.Table.ID]:
		mode, reason = r.cfg.UnknownTables, "unknown_table"
	case errors.Is(err, event.ErrDamaged):
		mode, reason = r.cfg.DamagedRows, "damaged"
	}
	if !mode.Skips() || r.cfg.Filter.HasContract(rows.Table.ID) {
		return false
	}
	level := zap.WarnLevel
	if mode == config.SkipOnFailure {
		level = zap.InfoLevel
	}
	r.deps.Metrics.skipped.WithLabelValues(reason).Inc()
	r.log.Log(level, "row event skipped: its changes are not published", zap.String("reason", reason),
		zap.String("file", rows.Meta.File), zap.Uint64("pos", rows.Meta.Pos), zap.String("gtid", gtid.Of(rows.Meta)),
		zap.Stringer("table", rows.Table.ID), zap.Error(err))
	return true
}

// skipFunc returns the function that decides whether to skip an unreadable row event, or nil if
// every such event stops the connector.
func (r *binlogReader) skipFunc() func(*event.Rows, error) bool {
	if !r.cfg.UnknownTables.Skips() && !r.cfg.DamagedRows.Skips() {
		return nil
	}
	return r.shouldSkip
}
