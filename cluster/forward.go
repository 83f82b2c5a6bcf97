package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"cdcd/offsets"
	"cdcd/retry"
)

// callLeader runs a call on the leader, which may be this node. It retries during elections
// until ctx is done, so the call must be idempotent.
func callLeader[In, Out any](ctx context.Context, n *Node, name string, serve callHandler[In, Out], in In) (out Out, err error) {
	err = retryCall(ctx, func() (err error) {
		out, err = callLeaderOnce(ctx, n, name, serve, in)
		return err
	})
	return out, err
}

// retryCall repeats a call to the leader until it succeeds, fails permanently, or ctx is done.
func retryCall(ctx context.Context, attempt func() error) error {
	for {
		err := attempt()
		if err == nil || !isRetryable(err) || ctx.Err() != nil {
			return err
		}
		if retry.Sleep(ctx, retryPause) != nil {
			return fmt.Errorf("%w: %w", err, context.Cause(ctx))
		}
	}
}

// callLeaderOnce is callLeader without retries. A remote call is cancelled if the leader
// changes.
func callLeaderOnce[In, Out any](ctx context.Context, n *Node, name string, serve callHandler[In, Out], in In) (out Out, err error) {
	if err := n.fatalError(); err != nil {
		return out, fmt.Errorf("%w: %w: %w", ErrOutcomeUnknown, errNodeFailed, err)
	}
	changed := n.leaderChanged.wait()
	leader := n.leaderID()
	switch leader {
	case "":
		return out, n.noLeaderError()
	case n.cfg.NodeID:
		return serve(n, ctx, in)
	}
	ctx, cancel := n.withCancelOn(ctx, changed)
	defer cancel()
	ctx, stop := context.WithTimeout(ctx, 4*n.cfg.Timing.Call)
	defer stop()
	return call[In, Out](ctx, n.calls, leader, name, in)
}

// withCancelOn returns a child context of ctx that is cancelled when the given channel is
// closed, or when the node closes or fails.
func (n *Node) withCancelOn(ctx context.Context, changed <-chan struct{}) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		select {
		case <-changed:
		case <-n.closing:
		case <-n.failing:
		case <-ctx.Done():
		}
		cancel()
	})
	return ctx, func() { cancel(); watcher.Wait() }
}

// leaderID returns the id of the leader, or "" if there is none.
func (n *Node) leaderID() string {
	_, id := n.raft.LeaderWithID()
	return string(id)
}

// noLeaderError returns the error for a call made while no leader is known.
func (n *Node) noLeaderError() error {
	if n.raft.State() == raft.Shutdown {
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, ErrClosed)
	}
	return fmt.Errorf("%w, and no leader is known; retry when a majority of the nodes is running and connected", ErrNotLeader)
}

// Apply sends a command to the leader, and waits until the leader has applied or rejected it.
// It retries during elections. When Apply returns, this node may not have applied the command
// yet.
//
// If ctx is done first, the error is [ErrOutcomeUnknown]. It is safe to resend the
// command after that error.
func (n *Node) Apply(ctx context.Context, c offsets.Command) error {
	frame, err := offsets.Encode(c)
	if err != nil {
		return err
	}
	if change, ok := c.(offsets.Configure); ok {
		err = n.applyConfigure(ctx, change, frame)
	} else {
		_, err = callLeader(ctx, n, "apply", (*Node).serveApply, frame)
	}
	if err != nil {
		return fmt.Errorf("apply %T: %w", c, explainOldLeader(c, err))
	}
	return nil
}

// confirmRequest asks the leader whether a connector is still assigned to a node. Generation
// identifies the assignment; it increases each time the connector is assigned.
type confirmRequest struct {
	Connector  string             `json:"connector"`
	Generation offsets.Generation `json:"generation"`
	Node       string             `json:"node"`
}

// Confirm asks the leader whether the connector is still assigned to this node. The generation
// g identifies the assignment. A nil result means that the assignment was current at some point
// during the call. The check does not rely on clocks.
func (n *Node) Confirm(ctx context.Context, connector string, g offsets.Generation) error {
	if _, err := callLeader(ctx, n, "confirm", (*Node).serveConfirm, confirmRequest{connector, g, n.cfg.NodeID}); err != nil {
		return fmt.Errorf("cannot confirm with the leader that connector %s is still assigned to this node (assignment %d): %w", connector, g, err)
	}
	return nil
}

// Sync waits until this node's copy of the cluster state includes all commands that were
// committed before the call.
func (n *Node) Sync(ctx context.Context) error {
	index, err := callLeader(ctx, n, "index", (*Node).serveIndex, nothing{})
	if err != nil {
		return err
	}
	return n.waitForIndex(ctx, index)
}

// waitForIndex waits until this node has applied the command at index.
func (n *Node) waitForIndex(ctx context.Context, index uint64) error {
	for {
		changed := n.fsm.changed.wait()
		if n.fsm.appliedIndex() >= index {
			return nil
		}
		select {
		case <-changed:
		case <-n.closing:
			return ErrClosed
		case <-n.failing:
			return n.fatalError()
		case <-ctx.Done():
			return fmt.Errorf("this node has not yet applied entry %d of the raft log: %w", index, context.Cause(ctx))
		}
	}
}

type nothing struct{}

// serveApply validates an encoded command and commits it to the raft log. It runs on the
// leader, as do serveConfirm, serveIndex, serveLoad and serveTables.

func (n *Node) serveApply(ctx context.Context, frame []byte) (nothing, error) {
	c, err := offsets.Decode(frame)
	if err != nil {
		// Reject the command here, because an undecodable raft log entry would halt every node.
		return nothing{}, err
	}
	switch c := c.(type) {
	case offsets.Configure:
		return nothing{}, n.serveConfigure(ctx, c)
	case offsets.PutConnector:
		n.configMu.Lock()
		defer n.configMu.Unlock()
		if stored, err := n.isFileStored(ctx, c); stored || err != nil {
			return nothing{}, err
		}
	case offsets.DeleteConnector:
		n.configMu.Lock()
		defer n.configMu.Unlock()
	}
	if err := n.checkLevel(ctx, c); err != nil {
		return nothing{}, err
	}
	return nothing{}, n.commitFrame(ctx, frame)
}

func (n *Node) serveConfirm(ctx context.Context, c confirmRequest) (nothing, error) {
	err := n.barrier(ctx)
	if err == nil {
		n.Read(func(s *offsets.State) { err = s.Owns(c.Node, c.Connector, c.Generation) })
	}
	return nothing{}, err
}

func (n *Node) serveIndex(ctx context.Context, _ nothing) (uint64, error) {
	if err := n.barrier(ctx); err != nil {
		return 0, err
	}
	return n.fsm.appliedIndex(), nil
}

func (n *Node) serveLoad(ctx context.Context, connector string) (Stored, error) {
	if err := n.barrier(ctx); err != nil {
		return Stored{}, err
	}
	var o Stored
	n.Read(func(s *offsets.State) {
		o = Stored{
			Offset: s.Offset(connector), Writer: s.Writer(connector), Session: s.Session(connector), Tables: s.NewestTable(connector),
			Generation: s.Generation(connector), Node: s.Placement(connector).Node, Level: s.Level(), Config: s.Config(connector),
		}
	})
	return o, nil
}

func (n *Node) serveTables(ctx context.Context, q tablesRequest) (page tablesPage, err error) {
	if err := n.barrier(ctx); err != nil {
		return page, err
	}
	size := 0
	n.Read(func(s *offsets.State) {
		for _, t := range s.Tables(q.Connector, s.NewestTable(q.Connector)) {
			if t.Version <= q.After {
				page.Skipped++
				continue
			}
			if last := len(page.Tables) - 1; size > maxPage && page.Tables[last].Version != t.Version {
				page.More = true
				return
			}
			page.Tables, size = append(page.Tables, t), size+t.Size()
		}
	})
	return page, nil
}

// commitCommand encodes, commits and applies a command. This node must be the leader.
func (n *Node) commitCommand(ctx context.Context, c offsets.Command) error {
	frame, err := offsets.Encode(c)
	if err != nil {
		return err
	}
	return n.commitFrame(ctx, frame)
}

// commitFrame commits and applies an encoded command. This node must be the leader.
func (n *Node) commitFrame(ctx context.Context, frame []byte) error {
	began := time.Now()
	var f raft.ApplyFuture
	err := n.awaitFuture(ctx, func() raft.Future {
		f = n.raft.Apply(frame, 0)
		return f
	})
	if err != nil {
		return err
	}
	n.metrics.observeCommit(began)
	refusal, _ := f.Response().(error)
	return refusal
}

// errNodeFailed is returned for calls to the leader after this node has had a fatal error and
// must exit.
var errNodeFailed = errors.New("this node has failed")

// isRetryable reports whether sending the same command again may help. Errors caused by an
// election are temporary. A rejected command and a failure of this node or its disk are
// permanent.
func isRetryable(err error) bool {
	if errors.Is(err, ErrClosed) || errors.Is(err, ErrStorage) || errors.Is(err, errNodeFailed) {
		return false
	}
	return errors.Is(err, ErrNotLeader) || errors.Is(err, ErrOutcomeUnknown)
}
