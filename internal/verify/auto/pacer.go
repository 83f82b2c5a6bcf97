package auto

import (
	"cmp"
	"context"
	"time"

	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/internal/verify/repair"
	"cdcd/retry"
)

const (
	// maxLagSeconds is the lag above which a run lets the connector catch up, once per paceInterval.
	maxLagSeconds = 0.25
	paceInterval  = time.Second
)

// pacer gives the stream priority over a run. It waits for a barrier instead of a low lag, because the lag
// on a delayed replica is never low.
type pacer struct {
	cfg *Config

	turn     chan struct{} // a semaphore, held during a wait, which stops the readers of both the table and the topic
	caughtUp time.Time
}

func newPacer(cfg *Config) *pacer { return &pacer{cfg: cfg, turn: make(chan struct{}, 1)} }

func (p *pacer) wait(ctx context.Context) error {
	if p.cfg.LagSeconds() <= maxLagSeconds {
		return nil
	}
	p.turn <- struct{}{}
	defer func() { <-p.turn }()
	if time.Since(p.caughtUp) < paceInterval {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, errLagging)
	defer cancel()
	task := stall.NewStep(ctx)
	defer task.Done()
	task.Wait(errLagging)
	request := repair.BarrierRequest{Wait: true}
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: time.Second}
	err := backoff.Do(ctx, func() (bool, error) {
		response, err := p.cfg.Barrier(ctx, request)
		request.Position = response.Position
		return !response.Reached, err
	})
	p.caughtUp = time.Now()
	return cmp.Or(context.Cause(ctx), err)
}

var errLagging = problem.New("verify.overdue", "the connector lags too far behind to verify its topics")
