package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cdcd/internal/health/humanize"
	"cdcd/internal/problem"
	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/repair"
	"cdcd/internal/verify/rows"
)

// requestOverhead exceeds the size of a repair request without its keys.
const requestOverhead = 64 << 10

// quickFlush is the duration of a batch that leaves one of twice its size far from the connector's timeout.
const quickFlush = time.Second

// repairAll repairs the tasks in order, until one fails.
func (v *verifier) repairAll(ctx context.Context, tasks []task) error {
	for i, t := range tasks {
		v.meter.startOutput(t.result, i+1, len(tasks))
		if err := v.repairTask(ctx, t); err != nil {
			return fmt.Errorf("the repair stopped after %d of %s: %w", i, humanize.Plural(len(tasks), "topic"), err)
		}
	}
	return nil
}

// repairTask repairs a task's findings, and reports those that remain. After a failure, the result keeps the
// findings from before the repair, so that keys without a recheck cannot clear a mark.
func (v *verifier) repairTask(ctx context.Context, t task) (err error) {
	before := *t.result
	queue := &repairQueue{send: v.sendRepair, decision: before.Decision, limit: before.Repairable, remaining: before.situation.Found, found: before.Counts.Total()}
	queue.unattended, queue.deleteOnly, queue.legacy = v.Unattended != nil, v.DeleteExtra, v.isLegacy()
	if v.status.Protocol >= 5 {
		queue.maxKeys = repair.MaxKeys
	}
	defer func() {
		if queue.written == 0 || (err == nil && t.result.Skipped == "") {
			return
		}
		written := min(queue.written, before.Repairable)
		if err != nil {
			*t.result = before
			err = fmt.Errorf("topic %s is partly repaired (%s of %s written, but not rechecked): %w",
				before.Topic, humanize.Count(written), humanize.Plural(int(before.Repairable), "key"), err)
		}
		t.result.Repaired, t.result.Partial = written, true
	}()
	if err := v.runTask(ctx, t, pass{repairs: queue}); err != nil {
		return err
	}
	if err := queue.flush(ctx); err != nil {
		return problem.Locatef("table %s: %w", t.table, err)
	}
	if err := v.runTask(ctx, t, pass{proves: true}); err != nil {
		return err
	}
	t.result.Resumed = before.Resumed
	t.result.Repaired = min(queue.written, max(0, queue.found-t.result.Counts.Total()))
	t.result.rewritten = t.result.staysIncomparable(&before, queue.written)
	// A key that has no refusal was skipped, as during a long transaction.
	t.result.transient = t.result.transient || (t.result.Repairable > 0 && (queue.refusal == "" || queue.transient))
	t.result.rejection, t.result.RepairRefused = queue.refusal, cmp.Or(queue.refusal, t.result.RepairRefused)
	return nil
}

// isLegacy reports whether the connector runs on release 0.3.
func (v *verifier) isLegacy() bool { return v.checkpoint.marks == nil }

// staysIncomparable reports whether a repair has rewritten all that it could, and the recheck r still cannot
// compare some records. A cause since the first scan may be the reason, and then another repair can help.
func (r *Result) staysIncomparable(before *Result, written int64) bool {
	remaining := &r.situation.Found
	return written >= before.Repairable && r.through == before.through && remaining[decide.Incomparable] > 0 && remaining[decide.Unsettled] == 0
}

// sendRepair sends fewer keys after each failure, because the request may be too large for the
// connector's timeout. The response lists the other keys for a retry.
func (v *verifier) sendRepair(ctx context.Context, request repair.Request) (response repair.Response, err error) {
	v.meter.renameStep(Repairing)
	total := len(request.Keys)
	err = v.retryRequest(ctx, func(ctx context.Context) (err error) {
		if response, err = v.Daemon.Repair(ctx, request); err != nil {
			request.Keys = request.Keys[:(len(request.Keys)+3)/4]
		}
		return err
	})
	for i := len(request.Keys); i < total; i++ {
		response.Retry = append(response.Retry, i)
	}
	return response, err
}

// repairQueue sends the findings of one output to the connector, in batches.
type repairQueue struct {
	send     func(context.Context, repair.Request) (repair.Response, error)
	decision decide.Decision
	// limit is the remaining number of confirmed findings. DDL after the confirmation could
	// otherwise republish the whole table.
	limit int64
	// An unattended repair writes at most the confirmed keys of each class, and deletes only extra ones.
	unattended bool
	remaining  decide.Counts
	deleteOnly bool // deletes ignore the configuration; see [repair.Request.DeleteOnly]
	// legacy is true if the connector runs on release 0.3, which rejects [repair.Key.KeepsRecord].
	legacy bool

	// pending has a request for each list of columns. Missing rows are selected by the table's key,
	// and the others by the columns of the record key. Keys with another limit are separate.
	pending     []repair.Request
	keys, bytes int
	// Each quick flush doubles the size of a batch, up to maxKeys. It starts again after a slow one, or if the
	// connector skips most keys.
	doublings, maxKeys int

	found     int64 // the findings at the time of the repair
	written   int64
	refusal   string
	transient bool // a later run may not meet the refusal
}

// add queues a key. The connector overwrites or deletes its live records. It never deletes those of a stored
// finding, whose row may have disappeared long ago.
func (q *repairQueue) add(ctx context.Context, output *compare.Output, key rows.Key, live []*record, class decide.Class, stored bool) error {
	if q.remaining[class]--; !q.decision.Selected.Has(class) || q.limit == 0 || (q.unattended && q.remaining[class] < 0) {
		return nil
	}
	q.limit--
	extra := decide.Deletes.Has(class)
	request := repair.Request{Table: output.Table.ID, Version: output.Table.Version, Topic: output.Topic, DeleteOnly: q.deleteOnly && extra}
	request.LimitedDeletes, request.LimitedWrites = q.decision.Limited.Has(class) && extra, q.decision.Limited.Has(class) && !extra
	columns, tuples := key.Values()
	for _, i := range columns {
		request.Columns = append(request.Columns, output.Table.Columns[i].Name)
	}
	if len(live) == 0 {
		return q.addKey(ctx, request, repair.Key{Tuples: tuples})
	}
	// The row may be purged before the connector rereads it. The repair's delete could then pass a
	// filter that dropped the real one.
	keeps := !extra && (stored || q.unattended || output.RepairExcluded || ((output.ExtraUnknown != "" || output.Filtered) && !q.legacy))
	for _, r := range live {
		record := &repair.Record{Key: r.raw.Key, Partition: r.Partition}
		if err := q.addKey(ctx, request, repair.Key{Tuples: tuples, Record: record, Before: r.oldRow, KeepsRecord: keeps && r.kind != compare.Revealing}); err != nil {
			return err
		}
	}
	return nil
}

func (q *repairQueue) addKey(ctx context.Context, request repair.Request, key repair.Key) error {
	size := key.MaxSize()
	if q.keys == repair.BatchKeys<<q.doublings || q.bytes+size > repair.MaxBytes-requestOverhead {
		if err := q.flush(ctx); err != nil {
			return err
		}
	}
	i := slices.IndexFunc(q.pending, func(r repair.Request) bool {
		sameLimit := r.LimitedDeletes == request.LimitedDeletes && r.LimitedWrites == request.LimitedWrites
		return slices.Equal(r.Columns, request.Columns) && r.DeleteOnly == request.DeleteOnly && sameLimit && r.Keys[0].CanShareRequest(key)
	})
	if i < 0 {
		i, q.pending = len(q.pending), append(q.pending, request)
	}
	q.pending[i].Keys = append(q.pending[i].Keys, key)
	q.keys++
	q.bytes += size
	return nil
}

func (q *repairQueue) flush(ctx context.Context) error {
	began, size := time.Now(), q.doublings
	if repair.BatchKeys<<size < q.maxKeys {
		q.doublings++
	}
	for _, request := range q.pending {
		if err := q.sendKeys(ctx, request); errors.Is(err, repair.ErrRejected) {
			q.refusal, q.transient = err.Error(), true // DDL causes a rejection too
		} else if err != nil {
			return err
		}
	}
	if took := time.Since(began); took > 2*quickFlush {
		q.doublings = 0
	} else if took > quickFlush {
		q.doublings = min(q.doublings, size)
	}
	q.pending, q.keys, q.bytes = nil, 0, 0
	return nil
}

// sendKeys resends the keys that the connector skips. The last recheck reports any that remain.
func (q *repairQueue) sendKeys(ctx context.Context, request repair.Request) error {
	for stalls := 0; len(request.Keys) > 0 && stalls < maxAttempts; {
		response, err := q.send(ctx, request)
		if err != nil {
			return err
		}
		q.written += int64(response.Published + response.Deleted)
		q.refusal, q.transient = cmp.Or(q.refusal, response.Reason), q.transient || response.Unavailable
		var skipped []repair.Key
		for _, i := range response.Retry {
			skipped = append(skipped, request.Keys[i])
		}
		if len(skipped) > len(request.Keys)/2 {
			q.doublings = 0
		}
		if len(skipped) == len(request.Keys) {
			stalls++
		}
		request.Keys = skipped
	}
	return nil
}
