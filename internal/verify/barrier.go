package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/internal/base/deadline"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/retry"
)

var errServerChanged = errors.New("the connector changed its database server during the verification")

// barrier waits for the connector, and checks that it still streams from the server of v.db.
func (v *verifier) barrier(ctx context.Context) error {
	if err := v.awaitConnector(ctx, repair.BarrierRequest{}); err != nil {
		return err
	}
	if v.streamServer() != v.server {
		return tableError{errServerChanged}
	}
	return nil
}

// serverIdentity identifies a server, whose address may also reach others. See [repair.BarrierResponse].
type serverIdentity struct{ address, id, instance string }

// streamServer returns the stream's server at the last barrier. Release 0.4 reports only the server of
// the position, which does not distinguish MariaDB servers with the same server_id.
func (v *verifier) streamServer() serverIdentity {
	return serverIdentity{v.status.Server, cmp.Or(v.status.ServerID, v.status.Position.Server), v.status.Instance}
}

// awaitConnector waits until the connector has committed its server's current binlog.
func (v *verifier) awaitConnector(ctx context.Context, request repair.BarrierRequest) error {
	v.meter.startStep(Waiting, 0, 0)
	request.Wait = true
	return v.retryRequest(ctx, func(ctx context.Context) error {
		status, err := v.Daemon.Barrier(ctx, request)
		switch {
		case err != nil:
			return err
		case !status.Streaming:
			return errors.New("it is starting, retrying or taking a snapshot")
		case !status.Reached:
			request.Position = status.Position
			return fmt.Errorf("it has not reached position %s", status.Position)
		}
		v.status = status
		return nil
	})
}

var errAwaitsConnector = problem.New("verify.overdue", "it waits until the connector has caught up with the database")

// retryRequest retries a request to the daemon, so that a run survives a restart, a pause or a
// new owner of the connector.
func (v *verifier) retryRequest(ctx context.Context, request func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, v.Timeout)
	defer cancel()
	task := stall.NewStep(ctx)
	defer task.Done()
	task.Wait(errAwaitsConnector)
	cause := errors.New("it has not responded")
	backoff := retry.Backoff{Min: 20 * time.Millisecond, Max: time.Second}
	err := backoff.Do(limited, func() (bool, error) {
		err := request(limited)
		switch {
		case problem.Of(err).Code != "":
			task.Report(err)
		case problem.Of(cause).Code != "": // that failure has ended
			task.Advance(errAwaitsConnector)
		}
		if deadline.Err(limited) == nil {
			cause = err
		}
		return err != nil && !errors.Is(err, repair.ErrRejected) && !errors.Is(err, offsets.ErrLevel), err
	})
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return problem.Kind{Advice: problem.Advise("To wait longer, increase --timeout")}.Errorf("timed out after %s waiting for the connector: %w; check cdcd status", v.Timeout, cause)
	}
	return err
}
