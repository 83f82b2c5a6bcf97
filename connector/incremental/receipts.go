package incremental

import (
	"context"
	"fmt"
	"strings"

	"cdcd/connector/internal/jobs"
	"cdcd/connector/signal"
	"cdcd/internal/verify/repair"
	"cdcd/snapshot"
)

// executeWithReceipt queues all tables of a signal from cdcd snapshot, or none.
func (e *Stream) executeWithReceipt(id string, a signal.Execute, tables []jobs.Job, unmatched []string) error {
	if e.queue.HasReceipt(id) { // the client has retried after a timeout
		return nil
	}
	if len(unmatched) > 0 {
		return e.rejectSignal(id, fmt.Errorf("unknown or uncaptured table %s; check the letter case and table.include.list", strings.Join(unmatched, ", ")))
	}
	if err := e.checkMethod(a, tables); err != nil {
		return e.rejectSignal(id, fmt.Errorf("%w. Pass --blocking for a snapshot that pauses streaming", err))
	}
	e.queue.AddReceipt(id, tables)
	e.executeSnapshot(id, a, tables)
	return nil
}

// checkMethod returns an error if the signal requests an incremental snapshot that cannot start.
func (e *Stream) checkMethod(a signal.Execute, tables []jobs.Job) error {
	if a.Blocking {
		return nil
	}
	for _, j := range tables {
		if t := e.cfg.Current(j.Table); t != nil {
			if _, err := snapshot.NewIncrement(t, a.Surrogate, ""); err != nil {
				return err
			}
		}
	}
	return e.cfg.Marks.checkSupported()
}

// expediteCommit makes the next commit immediate if cdcd snapshot waits for it. The sink otherwise
// delays a commit without records for seconds.
func (e *Stream) expediteCommit(id string) {
	if strings.HasPrefix(id, repair.ReceiptPrefix) && len(e.afterCommit) == 0 {
		e.afterCommit = append(e.afterCommit, func() {}) // each callback gets a barrier, which flushes the sink
	}
}

// releaseReceipt removes a receipt with the stream's next commit.
func (h *requestHandler) releaseReceipt(ctx context.Context, id string) {
	ctx, cancel := h.requestContext(ctx)
	defer cancel()
	h.stream.postTask(ctx, func() { h.stream.queue.ReleaseReceipt(id) })
}
