package cluster

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
)

// TestLeadership_StoodStill: a paused leader may have been replaced. Its first grant after the
// pause must follow a new verification, which restarts the liveness timers.
func TestLeadership_StoodStill(t *testing.T) {
	nodes := elected(t, steady(three(t)))
	leader, others := split(t, nodes)
	beat := heartbeat{Node: others[0].cfg.NodeID, Boot: "b"}
	wait.Until(t, "it gives a grant", func() bool { _, err := leader.serveBeat(soon(t), beat); return err == nil })
	leader.lead.mu.Lock()
	woke := time.Now() // under the lock, because watchPauses may react as soon as it is released
	leader.lead.lastTick = woke.Add(-time.Hour)
	leader.lead.mu.Unlock()
	wait.Until(t, "it leads again", func() bool {
		_, err := leader.serveBeat(soon(t), beat)
		if err != nil && !errors.Is(err, ErrNotLeader) {
			t.Fatalf("after the pause: %v", err)
		}
		return err == nil
	})
	leader.liveness.mu.Lock()
	defer leader.liveness.mu.Unlock()
	if began := leader.liveness.leaderSince; began.Before(woke) || began.After(time.Now()) {
		t.Errorf("its term began %s after it woke", began.Sub(woke))
	}
}

func TestLeadership_PauseOfReadyLeader(t *testing.T) {
	var l leadership
	now := time.Now()
	l.tick(now, time.Second)
	l.markEstablished(l.nextTerm(), now)
	active := func() bool { return l.isActiveSince(now.Add(-time.Second)) }

	now = now.Add(time.Second)
	if pause, _ := l.tick(now, time.Second); pause != 0 || !active() {
		t.Fatalf("after a gap within the limit: pause %s, active %t", pause, active())
	}
	now = now.Add(time.Minute)
	if active() {
		t.Error("active before the pause is detected")
	}
	pause, term := l.tick(now, time.Second)
	if pause != time.Minute || active() {
		t.Errorf("after the pause is detected: pause %s, active %t", pause, active())
	}
	if stale := l.markEstablished(term, now); stale || !active() {
		t.Errorf("after the verification: stale %t, active %t", stale, active())
	}
}

func TestLeadership_PauseDuringVerification(t *testing.T) {
	var l leadership
	start := time.Now()
	l.tick(start, time.Second)
	term := l.nextTerm()

	resumed := start.Add(time.Minute)
	if pause, _ := l.tick(resumed, time.Second); pause != 0 {
		t.Error("tick requests a second, concurrent verification")
	}
	if stale := l.markEstablished(term, start); !stale || l.isEstablished() {
		t.Errorf("verified before the pause: stale %t, ready %t", stale, l.isEstablished())
	}
	if stale := l.markEstablished(term, resumed); stale || !l.isEstablished() {
		t.Errorf("verified after the pause: stale %t, ready %t", stale, l.isEstablished())
	}
	l.nextTerm()
	if stale := l.markEstablished(term, start); stale || l.isEstablished() {
		t.Errorf("verified in an earlier term: stale %t, ready %t", stale, l.isEstablished())
	}
}

// A request can arrive after a pause, before the leader has detected the pause. All heartbeats
// then look old, so the leader would accept a twin of a live node, or report that node as down.
func TestLeadership_RequestsRefusedAfterPause(t *testing.T) {
	n := &Node{cfg: Config{Timing: Timing{Heartbeat: time.Second}}, raft: opened(t, single(t)).raft}
	paused := time.Now().Add(-time.Minute)
	n.lead.tick(paused, time.Second)
	n.lead.markEstablished(n.lead.nextTerm(), paused)
	if _, err := n.serveReturn(t.Context(), member{Node: "n2", Boot: "twin"}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("return: got %v, want %v", err, ErrNotLeader)
	}
	if _, err := n.serveRemove(t.Context(), member{Node: "n2"}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("remove: got %v, want %v", err, ErrNotLeader)
	}
	if _, err := n.serveView(t.Context(), nothing{}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("view: got %v, want %v", err, ErrNotLeader)
	}
}

func TestServeBeat_MembersOnly(t *testing.T) {
	leader, _ := split(t, elected(t, steady(three(t))))
	wait.Until(t, "it is ready", func() bool { return leader.isActiveLeader() })
	if _, err := leader.serveBeat(soon(t), heartbeat{Node: "n9", Boot: "b"}); !errors.Is(err, ErrUnknownNode) {
		t.Errorf("a stranger: %v", err)
	}
}

// TestRemove_FinishesWhatWasBegun: the node is no member any more when the leader
// is lost, and the next one is asked again.
func TestRemove_FinishesWhatWasBegun(t *testing.T) {
	nodes := started(t, three(t))
	leader, others := split(t, nodes)
	gone := others[0].cfg.NodeID
	wait.Until(t, "it is ready", func() bool { return leader.isActiveLeader() })
	if err := leader.Apply(soon(t), offsets.SetLive{Nodes: map[string]bool{gone: true}}); err != nil {
		t.Fatal(err)
	}
	if err := leader.raft.RemoveServer(raft.ServerID(gone), 0, enough).Error(); err != nil {
		t.Fatal(err)
	}
	if err := dialled(t, others[1]).Remove(soon(t), gone); err != nil {
		t.Fatal(err)
	}
	if leader.hasStoredNode(gone) {
		t.Error("it is still remembered")
	}
	wait.Until(t, "it says so itself", func() bool { return errors.Is(others[0].Ready(), errRemoved) })
	if err := dialled(t, leader).Remove(soon(t), gone); !errors.Is(err, ErrUnknownNode) {
		t.Errorf("once more: %v", err)
	}
}

// TestRemove_OnlyByALeaderThatIsReady: another one may not know yet whom the state
// remembers, and would take half a removal for a whole one.
func TestRemove_OnlyByALeaderThatIsReady(t *testing.T) {
	n := opened(t, single(t))
	n.lead.nextTerm()
	if _, err := n.serveRemove(soon(t), member{Node: "n9"}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("remove: %v", err)
	}
}

// Raft rejects both a barrier and another transfer while a transfer is in progress.
func TestLeadership_VerificationDuringTransfer(t *testing.T) {
	cfgs := three(t)
	for i := range cfgs {
		cfgs[i].Timing = single(t).Timing // a long lease, so that the leader does not change
		cfgs[i].Timing.Call = time.Second
	}
	leader, others := split(t, started(t, cfgs))
	wait.Until(t, "it is ready", leader.isActiveLeader)
	// The target hangs when it receives the transfer, which is then in progress until it times out.
	var received atomic.Bool
	others[0].raft.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if o.Data == raft.Candidate {
			received.Store(true)
			<-t.Context().Done()
		}
		return false
	}))
	leader.raft.LeadershipTransferToServer(raft.ServerID(others[0].cfg.NodeID), raft.ServerAddress(others[0].cfg.Listen))
	wait.Until(t, "the transfer is in progress", received.Load)

	term := leader.lead.nextTerm() // as after a pause
	leader.establishLeadership(soon(t), term)
	if err := leader.fatalError(); err != nil || (!leader.lead.isEstablished() && leader.lead.isCurrent(term)) {
		t.Errorf("ready %t, fatal error %v", leader.lead.isEstablished(), err)
	}
}
