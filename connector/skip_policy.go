package connector

import (
	"errors"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/position/gtid"
	"cdcd/schema"
)

// skipPolicy decides whether to skip unreadable row events. It is safe for concurrent use.
type skipPolicy struct {
	unknown       config.FailureMode // applies to rows of a table without a definition
	unrecoverable map[schema.ID]bool // tables whose definition could not be recovered from the server
	damaged       config.FailureMode // applies to rows that cannot be decoded
	filter        *config.Filter
	logger        *zap.Logger
	metrics       *Metrics
}

// shouldSkip reports whether to skip rows that failed with err, and logs and counts them if so.
// An unknown table is skipped only after recovering its definition has failed. As in Debezium,
// rows that do not match their table's definition are never skipped: the definition is stale,
// so later rows would fail too. Neither are the rows of a contract's table.
func (t *skipPolicy) shouldSkip(r *event.Rows, err error) bool {
	var mode config.FailureMode
	var reason string
	switch {
	case errors.Is(err, schema.ErrUnknownTable) && t.unrecoverable[r.Table.ID]:
		mode, reason = t.unknown, "unknown_table"
	case errors.Is(err, event.ErrDamaged):
		mode, reason = t.damaged, "damaged"
	}
	if !mode.Skips() || t.filter.HasContract(r.Table.ID) {
		return false
	}
	level := zap.WarnLevel
	if mode == config.SkipOnFailure {
		level = zap.InfoLevel
	}
	t.metrics.countSkipped(reason)
	t.logger.Log(level, "row event skipped: its changes are not published", zap.String("reason", reason),
		zap.String("file", r.Meta.File), zap.Uint64("pos", r.Meta.Pos), zap.String("gtid", gtid.Of(r.Meta)),
		zap.Stringer("table", r.Table.ID), zap.Error(err))
	return true
}

// skipFunc returns the function that decides whether to skip an unreadable row event, or nil if
// every such event stops the connector.
func (r *binlogReader) skipFunc() func(*event.Rows, error) bool {
	t := skipPolicy{
		unknown: r.cfg.UnknownTables, unrecoverable: r.memory.unrecoverable, damaged: r.cfg.DamagedRows,
		filter: r.cfg.Filter, logger: r.log, metrics: r.deps.Metrics,
	}
	if !t.unknown.Skips() && !t.damaged.Skips() {
		return nil
	}
	return t.shouldSkip
}
