package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"cdcd/offsets"
)

// applyConfigure asks the leader to replace a connector's configuration, provided that its
// revision is still c.Over. It also works in a cluster whose upgrade from an older release has
// not been finalized.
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
			// The revision changed because an earlier attempt of this call succeeded, so there
			// is no conflict.
			err = nil
		}
	})
	return err
}

// serveConfigure runs on the leader. It checks that a connector's configuration still has the
// expected revision and commits the new configuration, under one lock. The raft state machine
// cannot make that check alone: it treats an identical configuration as a retry and accepts it,
// and below feature level 2 it has no compare-and-set command.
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

// configureThroughOldLeader checks a connector's configuration revision locally and then stores
// the new configuration. It is the fallback if the leader runs an older release and the cluster
// is at feature level 1, which has no compare-and-set command. It can miss a concurrent change
// made through another node.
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

// checkRevision returns an offsets.ErrChanged unless the connector's current configuration
// revision is c.Over, the one that the caller expects.
func (n *Node) checkRevision(c offsets.Configure) (err error) {
	n.Read(func(s *offsets.State) {
		if revision := s.Revision(c.Connector); revision != c.Over {
			err = fmt.Errorf("%w: connector %s has revision %d, not %d", offsets.ErrChanged, c.Connector, revision, c.Over)
		}
	})
	return err
}

// unconditionalCommand converts c to a command that stores the configuration without checking
// its revision, which every release supports.
func unconditionalCommand(c offsets.Configure) (offsets.PutConnector, error) {
	if c.Target != offsets.Running {
		return offsets.PutConnector{}, fmt.Errorf("initial_state: %w", levelError(offsets.Level2))
	}
	return offsets.PutConnector{Connector: c.Connector, Config: c.Config}, nil
}
