package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/internal/base/message"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/retry"
)

// Admin pauses, resumes, stops, restarts and deletes connectors, through a cluster client or a
// local node.
type Admin struct{ cluster leaderClient }

// NewAdmin returns an Admin that works through a client of a running cluster.
func NewAdmin(c *cluster.Client) Admin { return Admin{c} }

type leaderClient interface {
	LeaderView(ctx context.Context) (cluster.View, error)
	Apply(ctx context.Context, c offsets.Command) error
	Deliver(ctx context.Context, connector string, message []byte) error
	Request(ctx context.Context, connector string, request []byte) ([]byte, error)
	RequestNode(ctx context.Context, node, connector string, request []byte) ([]byte, error)
}

// SetTarget sets a connector's target state. It fails if the connector does not exist. Setting
// a failed connector to Running restarts it.
func (a Admin) SetTarget(ctx context.Context, name string, t offsets.Target) error {
	if t == offsets.Running {
		return a.resume(ctx, name)
	}
	return a.cluster.Apply(ctx, offsets.SetTarget{Connector: name, Target: t})
}

// Delete deletes a connector. It first checks that the connector exists, because the cluster
// treats deleting an unknown connector as a success.
func (a Admin) Delete(ctx context.Context, name string) error {
	v, err := a.cluster.LeaderView(ctx)
	if err != nil {
		return err
	}
	if _, known := v.Connectors[name]; !known {
		return fmt.Errorf("%w: %s", offsets.ErrUnknownConnector, name)
	}
	return a.cluster.Apply(ctx, offsets.DeleteConnector{Connector: name})
}

// pollInterval is how often Admin polls the leader while it waits for a connector's state to
// change.
const pollInterval = 50 * time.Millisecond

// resume sets a connector's target state to Running, and restarts the connector if it has
// failed. A failure takes up to a second to reach the leader, so resume waits for a status
// report that is newer than this call before it concludes that the connector has not failed.
func (a Admin) resume(ctx context.Context, name string) error {
	requestedAt := time.Now()
	for {
		v, err := a.cluster.LeaderView(ctx)
		if err != nil {
			return err
		}
		c := v.Connectors[name]
		switch {
		case c.Target != offsets.Running.String(), c.Phase != string(connector.Failed) && reportedSince(c, requestedAt):
			return a.cluster.Apply(ctx, offsets.SetTarget{Connector: name, Target: offsets.Running})
		case c.Phase == string(connector.Failed):
			return a.applyRestart(ctx, name, v)
		}
		if retry.Sleep(ctx, pollInterval) != nil {
			return ctx.Err()
		}
	}
}

// reportedSince reports whether the leader's latest status report for the connector is newer
// than the given time.
func reportedSince(c cluster.ConnectorView, moment time.Time) bool {
	return c.ReportAge <= time.Since(moment).Seconds()
}

// Restart restarts a connector. If the connector is paused or stopped, only a running archiver
// restarts.
func (a Admin) Restart(ctx context.Context, name string) error {
	v, err := a.cluster.LeaderView(ctx)
	if err != nil {
		return err
	}
	c, known := v.Connectors[name]
	switch {
	case !known:
		return fmt.Errorf("%w: %s", offsets.ErrUnknownConnector, name)
	case c.Target != offsets.Running.String() && (c.Source == nil || c.Source.Archive == nil || v.Level < offsets.Level2):
		return nil
	}
	return a.applyRestart(ctx, name, v)
}

// applyRestart restarts a connector and its archiver. If the cluster's feature
// level is below Level2, some nodes may not know the Restart command, so it pauses and resumes
// the connector instead.
func (a Admin) applyRestart(ctx context.Context, name string, v cluster.View) error {
	if v.Level >= offsets.Level2 {
		return a.cluster.Apply(ctx, offsets.Restart{Connector: name, Revision: v.Connectors[name].Revision})
	}
	if err := a.cluster.Apply(ctx, offsets.SetTarget{Connector: name, Target: offsets.Paused}); err != nil {
		return err
	}
	run := offsets.SetTarget{Connector: name, Target: offsets.Running}
	waitErr := a.awaitUnplaced(ctx, name)
	resumeCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), handOverTimeout)
	defer cancel()
	return errors.Join(waitErr, a.cluster.Apply(resumeCtx, run)) // never leave the connector paused
}

// awaitUnplaced waits until a connector is no longer assigned to any node.
func (a Admin) awaitUnplaced(ctx context.Context, name string) error {
	for {
		v, err := a.cluster.LeaderView(ctx)
		if err != nil || v.Connectors[name].Node == "" {
			return err
		}
		if retry.Sleep(ctx, pollInterval) != nil {
			return ctx.Err()
		}
	}
}

// errStopFirst means that a request needs a stopped connector, but the connector is running.
var errStopFirst = problem.New("request.not-stopped", "stop it first")

// awaitEnded waits until a stopped connector is unassigned and has flushed its pending records. It
// ignores older status reports, because the connector may have started after they were sent.
func (a Admin) awaitEnded(ctx context.Context, name string) error {
	var stoppingErr error
	requestedAt := time.Now()
	for {
		v, err := a.cluster.LeaderView(ctx)
		if err != nil {
			return errors.Join(stoppingErr, err)
		}
		switch c := v.Connectors[name]; {
		case c.Node != "" && c.Target == offsets.Running.String():
			return fmt.Errorf("connector %s runs on node %s: %w, with %s", name, c.Node, errStopFirst, message.Command("connectors stop", "", name))
		case c.Node != "":
			requestedAt = time.Time{}
		case requestedAt.IsZero(): // the leader has just unassigned it
			requestedAt = time.Now()
		case c.Phase != cluster.PhaseEnding && reportedSince(c, requestedAt):
			return nil
		}
		stoppingErr = fmt.Errorf("connector %s is still stopping; retry when cdcd cluster status shows that it has stopped", name)
		if retry.Sleep(ctx, pollInterval) != nil {
			return errors.Join(stoppingErr, context.Cause(ctx))
		}
	}
}
