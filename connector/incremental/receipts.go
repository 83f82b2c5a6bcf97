package incremental

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/connector/internal/jobs"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/verify/repair"
	"cdcd/snapshot"
)

// executeWithReceipt queues all tables of a signal from cdcd snapshot, or none.
func (e *Stream) executeWithReceipt(id string, a signal.Execute, tables []jobs.Job, unmatched []string) error {
	if jobs.HasReceipt(e.signals, id) { // the client has retried after a timeout
		return nil
	}
	if e.cfg.CanStoreReceipts == nil || !e.cfg.CanStoreReceipts() {
		return e.rejectSignal(id, errors.New("cdcd snapshot needs a finalized cluster; run cdcd cluster finalize, or use cdcd connectors signal"))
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

// requestRelease makes the open stream, or else the next one, remove a receipt.
func (b *Inbox) requestRelease(id string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Contains(b.releases, id) {
		b.releases = append(b.releases, id)
	}
	b.RequestCommit()
}

func (b *Inbox) listReleases() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.releases)
}

// prepareRequestedCommit removes the released receipts, and marks the state as changed.
func (e *Stream) prepareRequestedCommit() {
	for _, id := range e.inbox.listReleases() {
		e.queue.ReleaseReceipt(id)
	}
	e.updateSignals(func(*event.Signals) {})
}
