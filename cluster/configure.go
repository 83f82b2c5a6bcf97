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

// serveConfigure commits a connector's new configuration to raft if the stored configuration
// still has the expected revision. It runs on the leader, and holds one lock for both steps.
//
// The revision check cannot be left to the raft state machine, for two reasons:
//   - The state machine accepts an identical configuration, treating it as a retry.
//   - Below storage format level 2, there is no compare-and-set command.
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

// configureThroughOldLeader stores a connector's configuration if the leader runs an older
// release and the cluster is at storage format level 1. That level has no compare-and-set
// command, so this node checks the configuration's revision itself. The check can miss a
// concurrent change made through another node.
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
			err = fmt.Errorf("%w: the configuration of connector %s has revision %d, not %d", offsets.ErrChanged, c.Connector, revision, c.Over)
		}
	})
	return err
}

// unconditionalCommand converts c to a PutConnector command, which every release supports. That
// command stores the configuration without checking the revision.
func unconditionalCommand(c offsets.Configure) (offsets.PutConnector, error) {
	if c.Target != offsets.Running {
		return offsets.PutConnector{}, fmt.Errorf("initial_state: %w", levelError(offsets.Level2))
	}
	return offsets.PutConnector{Connector: c.Connector, Config: c.Config}, nil
}

// isFileStored reports whether another node has already submitted the same connector file. Each
// node encrypts it to different bytes, so storing it again would restart the connector.
func (n *Node) isFileStored(ctx context.Context, c offsets.PutConnector) (stored bool, err error) {
	if c.File == nil {
		return false, nil
	}
	isSame := func(s *offsets.State) {
		f := s.File(c.Connector)
		stored = f.Name == c.File.Name && f.Digest == c.File.Digest
	}
	n.Read(isSame)
	if stored {
		err = n.barrier(ctx) // the state of a new or deposed leader may be stale
		n.Read(isSame)
	}
	return stored, err
}

type deleteRequest struct {
	Connector string `json:"connector"`
	Revision  uint64 `json:"revision"`
}

// DeleteIfUnchanged deletes a connector if it exists. It returns [offsets.ErrChanged] if the
// connector has another revision. A leader of release 0.2 or earlier rejects the call.
func (n *Node) DeleteIfUnchanged(ctx context.Context, connector string, revision uint64) error {
	_, err := callLeader(ctx, n, "delete-if-unchanged", (*Node).serveDelete, deleteRequest{connector, revision})
	return err
}

func (n *Node) serveDelete(ctx context.Context, r deleteRequest) (nothing, error) {
	n.configMu.Lock()
	defer n.configMu.Unlock()
	if err := n.barrier(ctx); err != nil {
		return nothing{}, err
	}
	var exists bool
	n.Read(func(s *offsets.State) { exists = s.Config(r.Connector) != nil })
	if !exists {
		return nothing{}, nil
	}
	if err := n.checkRevision(offsets.Configure{Connector: r.Connector, Over: r.Revision}); err != nil {
		return nothing{}, err
	}
	return nothing{}, n.commitCommand(ctx, offsets.DeleteConnector{Connector: r.Connector})
}
