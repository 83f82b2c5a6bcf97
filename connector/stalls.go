package connector

import (
	"cmp"
	"context"
	"time"

	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/retry"
	"cdcd/snapshot"
	"cdcd/source"
)

// Stalls returns the stalled activities of a connector that runs in this process.
func (m *Manager) Stalls(name string) []stall.Stall {
	if c := m.findRunning(name); c != nil {
		return c.listStalls()
	}
	return nil
}

// listStalls explains a wait with the connector's own problem, if it has one.
func (c *Connector) listStalls() []stall.Stall {
	stalls := c.status.stalls.List(time.Now())
	for i, s := range stalls {
		if s.Failed {
			continue
		}
		var lock error
		if text := c.status.locks.Describe(); text != "" {
			lock = problem.New("source.lock-wait", text)
		}
		stalls[i].Cause = cmp.Or(c.status.get().Reason(), lock, s.Cause)
	}
	return stalls
}

// watchSnapshot reports the progress of an initial or blocking snapshot until ctx ends.
func watchSnapshot(ctx context.Context, r *snapshot.Reader) {
	task, last := stall.New(ctx, stall.Snapshot, ""), r.Status()
	task.Wait(source.ErrNoResponse)
	for retry.Sleep(ctx, time.Second) == nil {
		if now := r.Status(); now.Rows != last.Rows || now.Remaining != last.Remaining {
			task.Advance(source.ErrNoResponse)
			last = now
		}
	}
}
