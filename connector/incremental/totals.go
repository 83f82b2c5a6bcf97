package incremental

import (
	"context"
	"strconv"

	"cdcd/event"
	"cdcd/snapshot"
	"cdcd/source"
)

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
