package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"cdcd/offsets"
)

// applyConfigure sends a conditional change of a connector's configuration to the leader. It
// works at every cluster level.
func (n *Node) applyConfigure(ctx context.Context, c offsets.Configure, frame []byte) error {
	uncertain := false // an earlier attempt may have been applied
	err := retryCall(ctx, func() error {
		_, err := callLeaderOnce(ctx, n, "apply", (*Node).serveApply, frame)
		uncertain = uncertain || errors.Is(err, ErrOutcomeUnknown)
		return err
	})
	if errors.Is(err, offsets.ErrLevel) || isUnknownCommand(err) {
		err = n.configureThroughOldLeader(ctx, c)
	}
	if !uncertain || !errors.Is(err, offsets.ErrChanged) {
		return err
	}
	if syncErr := n.Sync(ctx); syncErr != nil {
		return syncErr
	}
	n.Read(func(s *offsets.State) {
		if bytes.Equal(s.Config(c.Connector), c.Config) {
			err = nil // the conflict is with the earlier attempt
		}
	})
	return err
}

// serveConfigure checks the revision and commits the change as one step, on the leader. The
// state machine cannot do that alone: it accepts an equal configuration as a repeated
// command, and before level 2 it has no conditional command.
func (n *Node) serveConfigure(ctx context.Context, c offsets.Configure) error {
	n.configMu.Lock()
	defer n.configMu.Unlock()
	if err := n.barrier(ctx); err != nil {
		return err
	}
	if err := n.checkRevision(c); err != nil {
		return err
	}
	if n.clusterLevel() >= offsets.Level2 {
		return n.commitCommand(ctx, c)
	}
	put, err := unconditionalCommand(c)
	if err != nil {
		return err
	}
	return n.commitCommand(ctx, put)
}

// configureThroughOldLeader replaces serveConfigure if the leader runs an older release and
// the cluster is at level 1. It serializes only the changes that this node receives.
func (n *Node) configureThroughOldLeader(ctx context.Context, c offsets.Configure) error {
	n.oldLeaderMu.Lock()
	defer n.oldLeaderMu.Unlock()
	if err := n.Sync(ctx); err != nil {
		return err
	}
	if err := n.checkRevision(c); err != nil {
		return err
	}
	put, err := unconditionalCommand(c)
	if err != nil {
		return err
	}
	return n.Apply(ctx, put)
}

// checkRevision returns an offsets.ErrChanged unless the connector has the revision that c replaces.
func (n *Node) checkRevision(c offsets.Configure) (err error) {
	n.Read(func(s *offsets.State) {
		if revision := s.Revision(c.Connector); revision != c.Over {
			err = fmt.Errorf("%w: connector %s has revision %d, not %d", offsets.ErrChanged, c.Connector, revision, c.Over)
		}
	})
	return err
}

// unconditionalCommand returns the level 1 command that stores the configuration of c.
func unconditionalCommand(c offsets.Configure) (offsets.PutConnector, error) {
	if c.Target != offsets.Running {
		return offsets.PutConnector{}, fmt.Errorf("initial_state: %w", levelError(offsets.Level2))
	}
	return offsets.PutConnector{Connector: c.Connector, Config: c.Config}, nil
}
