package incremental

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/internal/base/redact"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// Differences from Debezium:
//   - Chunk numbers describe cdcd's own reads. total_rows counts up to a million rows, and is an
//     estimate above that, because the first chunk waits for it.
//   - Keys are [redacted] if no topic receives those columns unchanged, or if a Filter or a
//     contract omits rows.

// totalRows is a notification field that Debezium 3.7 added.
const totalRows = "total_rows"

// maxCountedRows limits how many rows are counted for the total_rows notification field,
// because counting delays the table's first chunk.
const maxCountedRows = 1_000_000

// expectedRows returns the expected row count of a table's incremental snapshot, normally the
// server's estimate. If there is no estimate or the snapshot has a filter, it counts the rows
// instead. It counts only if notifications need the total.
// Source: AbstractIncrementalSnapshotChangeEventSource.resolveTotalRowCount.
func expectedRows(ctx context.Context, s *source.Server, view snapshot.Session, j chunkJob, last snapshot.Key) (int64, error) {
	estimate, err := source.EstimateRows(ctx, s, j.table.ID)
	hasEstimate := estimate > 0 && !j.filtered
	if err != nil || !j.totals || estimate > maxCountedRows || hasEstimate {
		return estimate, err
	}
	return j.increment.Count(ctx, view, last, maxCountedRows)
}

// addTotals adds a table's row and chunk totals to notification data.
// Source: IncrementalSnapshotNotificationService.notifyInProgress.
func (e *Stream) addTotals(data map[string]string, t *event.Incremental) {
	if !e.cfg.Totals {
		return
	}
	size := int64(e.cfg.Rows)
	chunks := func(rows int64) string { return strconv.FormatInt((rows+size-1)/size, 10) }
	data[totalRows] = strconv.FormatInt(t.Expected, 10)
	data[event.TotalChunks], data[event.ChunkIndex] = chunks(t.Expected), chunks(min(t.Rows, t.Expected))
}

// publishedColumnsFunc returns the columns whose values a topic receives for every row of a table.
type publishedColumnsFunc func(*schema.Table) []int

// newPublishedColumns returns nil if no notification channel includes keys. The function caches the
// result for each table's last version, and is not safe for concurrent use.
func newPublishedColumns(ctx context.Context, cfg *config.Config) publishedColumnsFunc {
	if n := cfg.Notifications; n.Topic == "" && n.Webhook.URL.IsZero() {
		return nil
	}
	type entry struct {
		version *schema.Table
		columns []int
	}
	cache := map[schema.ID]entry{}
	return func(t *schema.Table) []int {
		if cache[t.ID].version != t {
			cache[t.ID] = entry{t, layout.FindPublished(ctx, cfg, t).EveryRow}
		}
		return cache[t.ID].columns
	}
}

// formatKey returns a key of a chunk's table for a notification, or a placeholder unless the
// connector publishes all of its values.
func (e *Stream) formatKey(c *pendingChunk, key snapshot.Key) string {
	if e.cfg.Published == nil {
		return redact.Placeholder
	}
	published := e.cfg.Published(c.version)
	isHidden := func(column int) bool { return !slices.Contains(published, column) }
	if slices.ContainsFunc(c.version.Key, isHidden) || (c.table.Surrogate != "" && isHidden(c.version.Column(c.table.Surrogate))) {
		return redact.Placeholder
	}
	return key.Plain()
}

// notify queues an incremental snapshot notification. The notification becomes durable with the
// stream's next [event.Commit].
func (e *Stream) notify(id, kind string, data map[string]string) {
	e.settled = nil
	e.ready = append(e.ready, event.Notification{ID: id, Aggregate: event.IncrementalSnapshot, Type: kind, Data: data})
}

// notifyStarted sends STARTED if incremental snapshots are queued, and none was before.
func (e *Stream) notifyStarted(queuedBefore int) {
	if queuedBefore == 0 && len(e.signals.Tables) > 0 {
		e.notify(e.signals.Tables[0].Signal, event.Started, e.queuedTablesData())
	}
}

// queuedTablesData returns notification data that lists the queued tables.
func (e *Stream) queuedTablesData() map[string]string {
	names := make([]string, len(e.signals.Tables))
	for i, t := range e.signals.Tables {
		names[i] = t.ID.String()
	}
	return map[string]string{event.DataCollections: strings.Join(names, ",")}
}
