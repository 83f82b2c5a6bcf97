package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"cdcd/cluster/internal/wire"
	"cdcd/offsets"
	"cdcd/retry"
)

// Node is one member of the cluster. Its methods may be called concurrently.
type Node struct {
	cfg      Config
	timeouts diskTimeouts
	logger   *zap.Logger

	raft       *raft.Raft
	futures    futures
	fsm        *fsm
	wire       *wire.Wire
	calls      *rpcEndpoint
	gate       *gate
	transport  transport
	votes      *voteGuard
	bolt       io.Closer
	compressor *compressor
	metrics    *metrics
	mirrors    *offsetMirror
	lead       leadership
	liveness   *liveness // the heartbeats received while this node is the leader
	// membershipMu serializes three tasks of the leader: storing which nodes are live, removing
	// a node, and finalizing an upgrade.
	membershipMu sync.Mutex
	// configMu is held by the leader while it changes or deletes a connector's configuration.
	configMu sync.Mutex
	// oldLeaderMu serializes connector configuration changes if the leader's release is too old
	// to detect conflicting changes itself.
	oldLeaderMu sync.Mutex
	heartbeater *heartbeater
	runner      atomic.Pointer[Runner] // runs this node's connectors; nil until Run is called
	excluded    []string               // the node ids that cdcd cluster recover excluded
	raftStarted atomic.Bool            // set once raft has read its log

	leaderChanged broadcast
	waitReason    atomic.Pointer[string] // why this node has not joined its cluster yet, or nil
	// initialLevel is the highest storage format level (an offsets.Level) that all nodes of a new
	// cluster support.
	initialLevel atomic.Uint64
	removed      atomic.Bool // other nodes report that this node is no longer a member

	failure atomic.Pointer[error] // the first fatal error
	failing chan struct{}         // closed on the first fatal error
	closing chan struct{}         // closed when raft is shut down

	stop      context.CancelFunc
	tasks     sync.WaitGroup
	closeOnce sync.Once
	closeErr  error
}

// Read calls fn with this node's copy of the cluster state, which may lag behind the leader's.
// fn must not retain the state or block.
func (n *Node) Read(fn func(*offsets.State)) { n.fsm.read(fn) }

// WaitLeader waits until this node is either the leader and ready for requests, or a follower
// that knows the leader.
func (n *Node) WaitLeader(ctx context.Context) error {
	for {
		err := n.Ready()
		if err == nil || n.fatalError() != nil || errors.Is(err, ErrClosed) {
			return err
		}
		if retry.Sleep(ctx, 10*time.Millisecond) != nil {
			return fmt.Errorf("%w: %w", err, context.Cause(ctx))
		}
	}
}

// barrier waits until the local cluster state includes all commands that were committed before
// the call. It commits a raft log entry, so success also proves that this node was still the
// leader after the call began.
func (n *Node) barrier(ctx context.Context) error {
	return n.awaitFuture(ctx, func() raft.Future { return n.raft.Barrier(0) })
}

// awaitFuture waits for a raft future until ctx is done or the node fails or closes. Raft
// itself ignores contexts, blocks on a hung disk, and leaves some futures incomplete at
// shutdown.
func (n *Node) awaitFuture(ctx context.Context, start func() raft.Future) error {
	done := n.futures.start(func() error { return start().Error() })
	select {
	case err := <-done:
		if err == nil || n.fatalError() == nil {
			return translateRaftError(err)
		}
		// Raft keeps only the text of a disk error. Return the original error instead, so that
		// errors.Is can match it.
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, n.fatalError())
	case <-n.failing:
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, n.fatalError())
	case <-n.closing:
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, ErrClosed)
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, context.Cause(ctx))
	}
}

// fail records a fatal error. Only the first one is kept.
func (n *Node) fail(err error) {
	if n.failure.CompareAndSwap(nil, &err) {
		close(n.failing)
	}
}

// fatalError returns the error recorded by fail, or nil.
func (n *Node) fatalError() error {
	if err := n.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// watchFailure calls Config.OnFatal after a fatal error. OnFatal may wait for raft to shut
// down, so it cannot be called from Node.fail, which may run in a raft goroutine.
func (n *Node) watchFailure(ctx context.Context) {
	select {
	case <-n.failing:
		n.cfg.OnFatal(n.fatalError())
	case <-ctx.Done():
	}
}

// Close writes the queued connector offsets to the raft log, transfers leadership and stops the
// node. It may be called more than once.
func (n *Node) Close() error {
	n.closeOnce.Do(func() { n.closeErr = n.stopAll() })
	return n.closeErr
}

func (n *Node) stopAll() error {
	n.mirrors.close() // writes the queued offsets, so raft must still be running
	n.transferLeadership()
	close(n.closing)
	n.stop()
	err := n.shutdownRaft()
	n.calls.close()
	n.tasks.Wait()
	n.futures.wait()
	err = errors.Join(err, n.wire.Close())
	n.metrics.unregister()
	if err != nil {
		// Leave raft.db open: if a disk write is hanging, closing it would block.
		return err
	}
	return n.bolt.Close()
}

// transferLeadership makes another node the leader, if this node is the leader and has peers.
func (n *Node) transferLeadership() {
	if others, err := n.raftMembers(); n.raft.State() != raft.Leader || err != nil || len(others) < 2 || n.fatalError() != nil {
		return
	}
	err := n.futures.runWithTimeout(n.timeouts.shutdown, func() error { return n.raft.LeadershipTransfer().Error() })
	if err != nil {
		n.logger.Warn("leadership transfer failed during shutdown; the other nodes must elect a new leader", zap.Error(err))
	}
}

// shutdownRaft stops raft, with a timeout in case the disk hangs. It closes raft's connections
// because raft waits for its outgoing calls, and a peer that is also stopping never responds.
func (n *Node) shutdownRaft() error {
	err := n.futures.runWithTimeout(n.timeouts.shutdown, func() error {
		end := n.raft.Shutdown()
		n.wire.End(wire.ForRaft)
		return end.Error()
	})
	if err != nil {
		return errors.Join(fmt.Errorf("%w: shut down raft: %w", ErrStorage, err), n.transport.Close())
	}
	return nil
}
