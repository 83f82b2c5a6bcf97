package kafka

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/wait"
)

// pacedBatcher drives a txnBatcher with a simulated clock. Nothing is sent.
type pacedBatcher struct {
	*txnBatcher
	now time.Time
}

func newPacedBatcher(interval, roundTrip time.Duration) *pacedBatcher {
	g := &pacedBatcher{txnBatcher: newGroupModel().k.batcher, now: time.Now()}
	g.limits = limits{age: 200 * time.Millisecond, interval: interval, maxExtension: 6 * time.Second, bytes: 64 << 20, stream: 16 << 20}
	g.k.client.latency.record(roundTrip)
	return g
}

// addAfter adds a source transaction of the given size after a pause.
func (g *pacedBatcher) addAfter(pause time.Duration, size int) {
	g.now = g.now.Add(pause)
	if size > 0 {
		g.k.ledger.addRecord(size)
	}
	g.addBoundary(at(1), g.now)
}

func TestPacing_Delay(t *testing.T) {
	const ms = time.Millisecond
	f := func(name string, interval time.Duration, first int, pause time.Duration, second, flushes int, want time.Duration) {
		t.Helper()
		g := newPacedBatcher(interval, 0)
		g.addAfter(0, first)
		in := g.activateNext(g.now)
		g.k.ledger.ackBatch(in)
		g.k.ledger.takeCompleted(nil)
		g.markCommitted(in, g.now)
		g.addAfter(pause, second)
		g.flushWaiters = flushes
		if got := max(0, g.nextTransactionDelay(g.now)); got != want {
			t.Errorf("%s: the delay is %s, want %s", name, got, want)
		}
	}
	f("sustained load", 20*ms, 100, 5*ms, 100, 0, 15*ms)
	f("after a quiet moment", 20*ms, 100, 20*ms, 100, 0, 0)
	f("after a commit without records", 20*ms, 0, 5*ms, 100, 0, 0)
	f("disabled", 0, 100, 0, 100, 0, 0)
	f("backlog", 20*ms, 100, 5*ms, minCommitBytes, 0, 0)
	f("the end of a backlog", 20*ms, minCommitBytes, 5*ms, 100, 0, 0)
	f("flush", 20*ms, 100, 5*ms, 100, 1, 0)
}

// A backlog's transaction outlasts the size and age limits and an idle link, until ten round
// trips have passed.
func TestPacing_Backlog(t *testing.T) {
	f := func(name string, roundTrip, backlog, want time.Duration) {
		t.Helper()
		g := newPacedBatcher(0, roundTrip)
		g.more = true
		g.addAfter(0, minCommitBytes)
		in := g.activateNext(g.now)
		for !in.closed {
			g.addAfter(10*time.Millisecond, minCommitBytes)
			g.more = g.now.Sub(in.began) < backlog
			g.closeIfIdle(g.now)
		}
		if got := g.now.Sub(in.began); got != want {
			t.Errorf("%s: the transaction lasted %s, want %s", name, got, want)
		}
	}
	f("long link", 70*time.Millisecond, time.Hour, 700*time.Millisecond)
	f("the backlog ends", 70*time.Millisecond, 50*time.Millisecond, 50*time.Millisecond)
	f("bounded by the timeout", 10*time.Second, time.Hour, 6*time.Second)
}

// A paced sink commits without Flush, at a bounded rate, and does not poll the coordinator
// after a pause.
func TestPacing_Requests(t *testing.T) {
	t.Parallel()
	const interval, n = 200 * time.Millisecond, 100
	c, m := fakeCluster(t), newWireMonitor(t)
	var committed commits
	x, _ := owned(t, c.ListenAddrs(), &raft{}, func(c *TxnConfig) { c.Interval, c.Dial, c.OnCommit = interval, m.dial, committed.add })
	start := time.Now()
	pace := time.NewTicker(5 * time.Millisecond)
	defer pace.Stop()
	for i := range n {
		if err := transact(t.Context(), x, shop, i, i+1); err != nil {
			t.Fatal(err)
		}
		<-pace.C
	}
	wait.Until(t, "the last transaction is committed", func() bool {
		all := committed.all()
		return len(all) > 0 && all[len(all)-1] == n
	})
	limit := 1 + int(time.Since(start)/interval) //nolint:forbidigo // a slow machine only raises the limit
	checkTxns(t, c.ListenAddrs(), "orders", n)
	m.mu.Lock()
	defer m.mu.Unlock()
	if ends, polls := m.requests[kmsg.EndTxn], m.requests[kmsg.DescribeTransactions]; ends > limit || polls >= ends {
		t.Errorf("%d commits and %d polls, want at most %d commits and fewer polls", ends, polls, limit)
	}
}

func TestMarkerWait_IsNeeded(t *testing.T) {
	now := time.Now()
	s := markerWait{committed: now}
	if !s.isNeeded(now, time.Millisecond) || s.isNeeded(now.Add(maxPollDelay), 0) || s.isNeeded(now, 20*time.Millisecond) {
		t.Error("want a poll only directly after a commit, on a short link")
	}
}

func TestThroughputMeter(t *testing.T) {
	var m throughputMeter
	now := time.Now()
	for _, perMillisecond := range []int{100_000, 100} {
		for range 2000 {
			now = now.Add(time.Millisecond)
			m.record(perMillisecond, now, 70*time.Millisecond)
		}
		if want := int64(700 * perMillisecond); m.bytes != want {
			t.Errorf("%d bytes in ten round trips, want %d", m.bytes, want)
		}
	}
}

// Complete source transactions do not wait for the end of a large one.
func TestPacing_LargeTransactionFollows(t *testing.T) {
	for _, complete := range []int{100, minCommitBytes} {
		g := newPacedBatcher(0, 70*time.Millisecond)
		g.more = true
		g.addAfter(0, complete)
		g.k.ledger.addRecord(3 << 20)
		if !g.activateNext(g.now).closed {
			t.Errorf("a transaction of %d bytes stays open", complete)
		}
	}
}

func TestPacing_PerLeader(t *testing.T) {
	const ms = time.Millisecond
	f := func(interval, want time.Duration, leaders ...int32) {
		t.Helper()
		g := newPacedBatcher(interval, 0)
		g.limits.perLeader = true
		in := g.k.ledger.openInterval()
		for _, leader := range leaders {
			in.parts = append(in.parts, &partition{leader: leader})
		}
		if got := g.pacingInterval(in); got != want {
			t.Errorf("an interval of %s with the leaders %v becomes %s, want %s", interval, leaders, got, want)
		}
	}
	f(18*ms, 18*ms, 1, 1)
	f(18*ms, 54*ms, 1, 2, 1, 3)
	f(18*ms, 60*ms, 1, 2, 3, 4)
	f(500*ms, 500*ms, 1, 2, 3)
	f(0, 0, 1, 2, 3)
}
