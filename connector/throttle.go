package connector

import (
	"go.uber.org/zap"

	"cdcd/internal/base/message"
	"cdcd/internal/base/throttle"
	"cdcd/snapshot"
)

// SetSnapshotLimits moves a running connector from one job to another without a restart. The
// jobs' configurations must differ only in the snapshot rate limits. It returns false and does
// nothing unless the connector is running the old job.
func (m *Manager) SetSnapshotLimits(old, next Job, limits throttle.Limits) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, ok := m.slots[old.Name]
	if !ok || !s.job.sameAssignment(old) || s.connector == nil || s.stopping || s.done || s.connector.Status().Phase == Failed {
		return false
	}
	s.job = next
	c := s.connector
	c.throttle.Set(limits)
	c.deps.Logger.Info("snapshot rate limits changed", zap.Int64("rows_per_second", limits.Rows), zap.Int64("bytes_per_second", limits.Bytes))
	if r := c.status.snapshot.Load(); r != nil && r.Status().Ended.IsZero() {
		r.hazards.warn(c.deps.Logger, limits, r.Status())
	}
	return true
}

// throttleHazards holds the properties of an initial or blocking snapshot that cause warnings
// about its rate limits.
type throttleHazards struct {
	locked           bool     // the snapshot blocks writes, so no limit applies
	unthrottled      []string // the tables that are read at full speed
	rowBytes         float64  // the estimated size of a row
	retentionSeconds float64  // the binlog retention; 0 if unlimited
}

func (s *session) findThrottleHazards(cfg *snapshot.Config) (h throttleHazards) {
	if cfg.Throttle == nil {
		return throttleHazards{locked: true}
	}
	var rows, bytes int64
	for _, t := range cfg.Tables {
		rows, bytes = rows+t.Rows, bytes+t.Bytes
		if cfg.Unthrottled(t.Table) {
			h.unthrottled = append(h.unthrottled, t.Table.ID.String())
		}
	}
	h.rowBytes, h.retentionSeconds = float64(bytes)/float64(max(1, rows)), s.info.Retention.Seconds()
	return h
}

// warn logs the hazards that apply at the given limits.
func (h throttleHazards) warn(log *zap.Logger, limits throttle.Limits, status snapshot.Status) {
	if limits == (throttle.Limits{}) {
		return
	}
	if h.locked {
		log.Warn("the snapshot is not throttled, because snapshot.locking.mode=extended blocks writes until it ends")
	}
	if len(h.unthrottled) > 0 {
		log.Warn("keyless tables are read at full speed, because each must fit in one Kafka transaction; set cdcd.snapshot.keyless=at-least-once to throttle them",
			zap.String("tables", message.List(h.unthrottled, 10)))
	}
	outlasts := func(amount float64, limit int64) bool {
		return limit > 0 && h.retentionSeconds > 0 && amount/float64(limit) > h.retentionSeconds
	}
	if rows := float64(status.Expected - status.Rows); outlasts(rows, limits.Rows) || outlasts(rows*h.rowBytes, limits.Bytes) {
		log.Warn("the throttled snapshot may outlast the binlog retention; raise the rate limit or the retention", zap.Float64("retention_seconds", h.retentionSeconds))
	}
}
