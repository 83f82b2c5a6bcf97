package auto

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/connector/incremental"
	"cdcd/internal/verify/repair"
)

// Repair implements [verify.Daemon]. It counts the deletes durably before it sends them, so that no
// crash can raise the limit.
func (r *run) Repair(ctx context.Context, request repair.Request) (response repair.Response, err error) {
	if r.cfg.Marks.Unproven(r.output) > r.permitted {
		return response, fmt.Errorf("%w: the database may have been restored or replaced since the topic was compared", repair.ErrRejected)
	}
	var deletes int64
	for _, k := range request.Keys {
		if k.Record != nil && !k.KeepsRecord && !k.Deleted {
			deletes++
		}
	}
	if deletes > 0 {
		c := charge{time: time.Now()}
		r.update(r.output, func(rec *record) { c.take(rec, deletes) })
		defer func() {
			if !errors.Is(err, incremental.ErrUnsettled) { // otherwise the records may be committed
				r.update(r.output, func(rec *record) { c.refund(rec, deletes-int64(response.Deleted)) })
			}
		}()
		if err := r.cfg.Marks.Flush(ctx); err != nil {
			return response, err
		}
	}
	if response, err = r.cfg.Repair(ctx, request); err == nil {
		r.unsettled.Store(false)
		r.update(r.output, func(rec *record) { rec.Stalls = 0 })
	} else if errors.Is(err, incremental.ErrUnsettled) {
		r.unsettled.Store(true)
	}
	r.cfg.Metrics.Keys.WithLabelValues(published).Add(float64(response.Published))
	r.cfg.Metrics.Keys.WithLabelValues(deleted).Add(float64(response.Deleted))
	return response, err
}

// charge divides the deletes of one request between an approval and the automatic limit.
type charge struct {
	time      time.Time
	automatic int64
}

func (c *charge) take(r *record, deletes int64) {
	if c.automatic = deletes; r.Approval != nil {
		approved := min(deletes, r.Approval.Deletes)
		r.Approval.Deletes, c.automatic = r.Approval.Deletes-approved, deletes-approved
	}
	r.addDeletes(c.automatic, c.time)
}

// refund returns the deletes that were not written.
func (c *charge) refund(r *record, deletes int64) {
	automatic := min(deletes, c.automatic)
	if r.addDeletes(-automatic, c.time); r.Approval != nil {
		r.Approval.Deletes += deletes - automatic
	}
}
