package auto

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cdcd/connector/incremental"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/repair"
)

// Repair implements [verify.Daemon]. It counts the limited keys durably before it sends them, so that no
// crash can raise a limit.
func (r *run) Repair(ctx context.Context, request repair.Request) (response repair.Response, err error) {
	switch {
	case r.cfg.Marks.Unproven(r.output) > r.unproven:
		return response, fmt.Errorf("%w: the database may have been restored or replaced since the topic was compared", repair.ErrRejected)
	case r.cfg.Marks.Omitted(r.output) > r.omitted:
		return response, fmt.Errorf("%w: an operator has cancelled a snapshot or dismissed a mark since the topic was compared", repair.ErrRejected)
	}
	keys := int64(len(request.Keys))
	if request.LimitedDeletes || request.LimitedWrites {
		c := charge{time: time.Now(), deletes: request.LimitedDeletes}
		r.update(r.output, func(rec *record) { c.take(rec, keys) })
		defer func() {
			written := response.Published
			if c.deletes {
				written = response.Deleted
			}
			if !errors.Is(err, incremental.ErrUnsettled) { // otherwise the records may be committed
				r.update(r.output, func(rec *record) { c.refund(rec, keys-int64(written)) })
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
	r.countKeys(response)
	return response, err
}

// charge divides the keys of one request between an approval and an automatic limit.
type charge struct {
	time      time.Time
	deletes   bool // otherwise the keys are writes
	automatic int64
}

func (c *charge) accounts(r *record) (used *usage, approved *int64) {
	approval := r.Approval
	if approval == nil {
		approval = new(decide.Approval)
	}
	if c.deletes {
		return &r.Deletes, &approval.Deletes
	}
	return &r.Writes, &approval.Writes
}

func (c *charge) take(r *record, keys int64) {
	used, approved := c.accounts(r)
	var exempt int64
	if r.Approval != nil && c.deletes {
		exempt = r.Approval.Exempt.Deletes
	} else if r.Approval != nil {
		exempt = r.Approval.Exempt.Writes
	}
	c.automatic = max(0, keys-max(0, *approved-exempt))
	*approved -= keys - c.automatic
	used.add(c.automatic, c.time)
}

// refund returns the keys that were not written.
func (c *charge) refund(r *record, keys int64) {
	used, approved := c.accounts(r)
	automatic := min(keys, c.automatic)
	*approved += keys - automatic
	used.add(-automatic, c.time)
}

// usage counts the keys that repairs have written without approval, oldest first.
type usage []hourlyKeys

type hourlyKeys struct {
	Hour time.Time `json:"hour"`
	Keys int64     `json:"keys"`
}

const limitWindow = 24 * time.Hour

func (h hourlyKeys) isExpired(now time.Time) bool { return now.Sub(h.Hour) >= limitWindow+time.Hour }

// sum returns the keys of the last 24 hours, and of the rest of the oldest hour.
func (u *usage) sum(now time.Time) (keys int64) {
	for _, h := range *u {
		if !h.isExpired(now) {
			keys += h.Keys
		}
	}
	return keys
}

// add counts keys. A negative number reverts a part of a call with the same time.
func (u *usage) add(keys int64, now time.Time) {
	hour := now.UTC().Truncate(time.Hour)
	i := slices.IndexFunc(*u, func(h hourlyKeys) bool { return h.Hour.Equal(hour) })
	if i < 0 {
		i, *u = len(*u), append(*u, hourlyKeys{Hour: hour})
	}
	(*u)[i].Keys += keys
	*u = slices.DeleteFunc(*u, func(h hourlyKeys) bool { return h.Keys <= 0 || h.isExpired(now) })
}
