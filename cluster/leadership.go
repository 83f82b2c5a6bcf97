package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"cdcd/retry"
)

// establishTimeout limits each step that a new leader takes before it is ready.
const establishTimeout = 5 * time.Second

// leadership tracks whether this node is ready to act as the leader.
type leadership struct {
	mu          sync.Mutex // guards the fields below
	term        int        // a local count of leadership changes, not the raft term
	established bool
	lastTick    time.Time // when this process was last known to be running
	resumed     time.Time // when the last pause of this process was detected
}

// nextTerm records that this node gained or lost leadership, and marks it as not ready to lead.
// It returns the new value of l.term, a local counter that is not the raft term.
func (l *leadership) nextTerm() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.term++
	l.established = false
	return l.term
}

// markEstablished marks the leader as ready after a verification that began at start, unless
// leadership has changed again since the given term. If the process was paused in the meantime,
// the verification is stale: the leader is not ready, and the caller must verify again.
func (l *leadership) markEstablished(term int, start time.Time) (stale bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.term != term { // ignore a late call from an earlier period of leadership
		return false
	}
	stale = l.resumed.After(start)
	l.established = !stale
	return stale
}

func (l *leadership) isCurrent(term int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.term == term
}

func (l *leadership) isEstablished() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.established
}

// tick records that the process is running. A gap of more than limit since the previous tick is
// a pause. If a ready leader was paused, tick marks it as not ready and returns the length of the
// pause and the term in which to verify its leadership. Otherwise it returns zeros.
//
// Both changes are made under one lock, because a recent tick makes a ready leader active.
func (l *leadership) tick(now time.Time, limit time.Duration) (pause time.Duration, term int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	previous := l.lastTick
	l.lastTick = now
	if previous.IsZero() || now.Sub(previous) <= limit {
		return 0, 0
	}
	l.resumed = now
	if !l.established {
		return 0, 0
	}
	l.term++
	l.established = false
	return now.Sub(previous), l.term
}

// isActiveSince reports whether this node is ready to act as the leader and its process was
// seen running, not paused, after the given time.
func (l *leadership) isActiveSince(since time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.established && l.lastTick.After(since)
}

// isActiveLeader reports whether this node may decide which nodes are live and where connectors
// run. It must be the leader, and its process must not have just been paused long enough for
// another leader to be elected.
func (n *Node) isActiveLeader() bool {
	return n.lead.isActiveSince(time.Now().Add(-n.cfg.Timing.Heartbeat))
}

// watchPauses detects that the process was paused, for example by SIGSTOP, and makes a leader
// verify its leadership again. Another leader may have been elected during the pause without
// this node knowing yet.
func (n *Node) watchPauses(ctx context.Context) {
	for {
		if pause, term := n.lead.tick(time.Now(), n.cfg.Timing.Heartbeat); pause > 0 {
			n.logger.Warn("this process was paused; verifying that it is still the leader", zap.Duration("for", pause))
			n.tasks.Go(func() { n.establishLeadership(ctx, term) })
		}
		if retry.Sleep(ctx, untilTick(n.cfg.Timing.Beat/2)) != nil {
			return
		}
	}
}

// watchLeader notifies leaderChanged whenever the leader changes.
func (n *Node) watchLeader(ctx context.Context, seen <-chan raft.Observation) {
	for {
		select {
		case <-seen:
			n.leaderChanged.notify()
		case <-ctx.Done():
			return
		}
	}
}

// watchLeadership handles raft's leadership notifications. It must not block, because raft
// waits for the receiver.
func (n *Node) watchLeadership(ctx context.Context, notify <-chan bool) {
	for {
		select {
		case <-ctx.Done():
			return
		case leader := <-notify:
			term := n.lead.nextTerm()
			n.logger.Info("leadership changed", zap.Bool("leader", leader))
			if leader {
				n.tasks.Go(func() { n.establishLeadership(ctx, term) })
			}
		}
	}
}

// establishLeadership waits until all entries committed by earlier leaders are applied. If that
// fails, it transfers leadership. If the transfer also fails, it fails the node, which would
// otherwise stay leader without making progress.
func (n *Node) establishLeadership(ctx context.Context, term int) {
	err := n.verifyLeadership(ctx, term)
	// Raft rejects a barrier during a leadership transfer, which either ends the term or times out.
	for errors.Is(err, ErrNotLeader) && retry.Sleep(ctx, n.cfg.Timing.Beat) == nil && n.lead.isCurrent(term) {
		err = n.verifyLeadership(ctx, term)
	}
	if err == nil {
		n.leaderChanged.notify() // wakes callers that tried before the leader was ready
		return
	}
	if ctx.Err() != nil || n.fatalError() != nil || !n.lead.isCurrent(term) {
		return // the node is stopping or leadership has changed again
	}
	n.logger.Warn("cannot establish leadership; transferring it to another node", zap.Error(err))
	err = n.awaitFuture(ctx, func() raft.Future { return n.raft.LeadershipTransfer() })
	if err != nil && n.lead.isCurrent(term) && n.raft.State() == raft.Leader {
		n.fail(fmt.Errorf("this node was elected leader, but could neither become ready nor transfer leadership: %w; restart it", err))
	}
}

// verifyLeadership commits a barrier and marks the leader as ready. It repeats the barrier if the
// process was paused in between.
func (n *Node) verifyLeadership(ctx context.Context, term int) error {
	for {
		start := time.Now()
		if err := runEstablishStep(ctx, n.barrier); err != nil {
			return err
		}
		if err := runEstablishStep(ctx, n.setInitialLevel); err != nil {
			return err
		}
		n.liveness.startTerm(time.Now())
		if stale := n.lead.markEstablished(term, start); !stale {
			return nil
		}
	}
}

// runEstablishStep runs one step of a new leader's preparation and cancels it after
// establishTimeout.
func runEstablishStep(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer watchdog(establishTimeout, cancel)()
	return step(ctx)
}
