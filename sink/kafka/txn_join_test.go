package kafka

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/simnet"
	"cdcd/internal/test/env/virtual"
)

// writeTime is how long a distantCluster's coordinator needs to add partitions.
const writeTime = 3 * time.Millisecond

// distantCluster has three brokers, which all lead partitions of the topic shop. It needs a synctest bubble.
type distantCluster struct {
	*kfake.Cluster
	sink *Transactional
	host *simnet.Host
	next int // the next source transaction

	mu       sync.Mutex // guards the following fields
	began    time.Time
	arrivals map[kmsg.Key][]time.Duration
	addTime  time.Duration
}

func startDistant(t *testing.T, version int, roundTrip time.Duration) *distantCluster {
	t.Helper()
	var network simnet.Network
	c := &distantCluster{host: network.Host(), addTime: writeTime, arrivals: map[kmsg.Key][]time.Duration{}}
	c.Cluster = fakeCluster(t, append(levelOpts(version), kfake.Ports(1, 2, 3), kfake.ListenFn(network.Listen), kfake.SeedTopics(4, shop.Name))...)
	for i := range int32(4) {
		check(t, c.MoveTopicPartition(shop.Name, i, i%3))
		c.host.SetLink(c.ListenAddrs()[i%3], simnet.Link{Delay: roundTrip / 2})
	}
	c.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.mu.Lock()
		key, addTime := kmsg.Key(req.Key()), c.addTime
		c.arrivals[key] = append(c.arrivals[key], virtual.Since(c.began))
		c.mu.Unlock()
		if key == kmsg.AddPartitionsToTxn {
			c.SleepControl(func() { virtual.Sleep(addTime) })
		}
		return nil, nil, false
	})
	c.sink, _ = owned(t, c.ListenAddrs(), &raft{}, func(cfg *TxnConfig) { cfg.Dial, cfg.Interval = c.host.Dial, 18*time.Millisecond })
	for range 10 { // opens the connections and measures the link
		c.commit(t, writeTime)
	}
	return c
}

// commit writes one transaction, and returns when its requests arrived.
func (c *distantCluster) commit(t *testing.T, addTime time.Duration) map[kmsg.Key][]time.Duration {
	t.Helper()
	swap := func() (old map[kmsg.Key][]time.Duration) {
		c.mu.Lock()
		defer c.mu.Unlock()
		old, c.arrivals, c.began, c.addTime = c.arrivals, map[kmsg.Key][]time.Duration{}, time.Now(), addTime
		return old
	}
	swap()
	mustTransact(t, c.sink, shop, c.next, c.next+1)
	c.next++
	virtual.Sleep(100 * time.Millisecond)
	return swap()
}

func TestJoin_Timeline(t *testing.T) {
	const ms = time.Millisecond
	f := func(name string, version int, roundTrip, add, produce, end, wake time.Duration) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got := startDistant(t, version, roundTrip).commit(t, writeTime)
				got[kmsg.Produce] = slices.Compact(got[kmsg.Produce])
				for key, want := range map[kmsg.Key]time.Duration{kmsg.AddPartitionsToTxn: add, kmsg.Produce: produce, kmsg.EndTxn: end, kmsg.DescribeTransactions: wake} {
					if !slices.Equal(got[key], []time.Duration{want}) {
						t.Errorf("%s arrived after %v, want %v", key.Name(), got[key], want)
					}
				}
			})
		})
	}
	f("a short link awaits the addition", 2, 2*ms, 1*ms, 6*ms, 8*ms, 20*ms)
	f("a long link overlaps it", 2, 20*ms, 10*ms, 13*ms, 33*ms, 50*ms)
	f("the classic protocol always awaits it", 1, 20*ms, 10*ms, 33*ms, 53*ms, 70*ms)
}

// A slow coordinator delays the request that completes a transaction, which must still precede the next addition.
func TestJoin_AdditionFollowsCompletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slowWrite = 8 * time.Millisecond
		c := startDistant(t, 2, 20*time.Millisecond)
		for range 5 {
			c.commit(t, slowWrite)
		}
		for range 2 { // the second is ready when the first has committed
			check(t, transact(t.Context(), c.sink, shop, c.next, c.next+1))
			c.next++
			virtual.Sleep(10 * time.Millisecond)
		}
		check(t, c.sink.Flush(t.Context()))
		c.mu.Lock()
		defer c.mu.Unlock()
		if wakes, adds := c.arrivals[kmsg.DescribeTransactions], c.arrivals[kmsg.AddPartitionsToTxn]; len(wakes) == 0 || len(adds) != 2 || adds[1] != wakes[0]+slowWrite {
			t.Errorf("DescribeTransactions arrived after %v, and the additions after %v", wakes, adds)
		}
	})
}

func TestJoin_RejectionsRaiseEstimate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startDistant(t, 2, 20*time.Millisecond)
		c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.AddPartitionsToTxn}, Err: kerr.ConcurrentTransactions, Count: 5})
		for range 5 {
			c.commit(t, writeTime)
		}
		if got := c.sink.estimateTimes().write; got != 2*writeTime {
			t.Errorf("got %v, want %v", got, 2*writeTime)
		}
	})
}

// Two slow additions must not delay the next eight transactions.
func TestWakeDelay_AllowsForSlowWritesOnlyIfIdle(t *testing.T) {
	const ms = time.Millisecond
	times := coordinatorTimes{roundTrip: 20 * ms, write: 3 * ms, slowWrite: 9 * ms}
	for next, want := range map[time.Duration]time.Duration{0: 17 * ms, 30 * ms: 24 * ms, idleWait: 36 * ms} {
		if got := times.wakeDelay(next); got != want {
			t.Errorf("with the next transaction in %v: got %v, want %v", next, got, want)
		}
	}
}

// An addition that fails, or arrives during a later transaction, causes no takeover.
func TestJoin_Faults(t *testing.T) {
	for _, roundTrip := range []time.Duration{2 * time.Millisecond, 20 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			c := startDistant(t, 2, roundTrip)
			for _, err := range []*kerr.Error{kerr.ConcurrentTransactions, kerr.NotCoordinator, kerr.UnknownTopicOrPartition, kerr.ProducerFenced, kerr.UnsupportedVersion} {
				fault := c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.AddPartitionsToTxn}, Err: err, Count: 1})
				want := 1
				if err == kerr.ConcurrentTransactions && roundTrip < writeTime {
					want = 2
				}
				if got := len(c.commit(t, writeTime)[kmsg.AddPartitionsToTxn]); got != want || fault.Hits() != 1 {
					t.Errorf("%s at %v: %d additions and %d faults, want %d and 1", err.Message, roundTrip, got, fault.Hits(), want)
				}
			}
			if end := c.commit(t, 2*maxMarkerWait)[kmsg.EndTxn][0]; end >= 2*maxMarkerWait {
				t.Errorf("the commit waited %v for the addition", end)
			}
			for range 12 {
				c.commit(t, writeTime)
			}
			checkTxns(t, c.ListenAddrs(), shop.Name, c.next, kgo.Dialer(c.host.Dial))
		})
	}
}

func TestJoin_FencedOwnerCannotCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startDistant(t, 2, 20*time.Millisecond)
		successor, _ := owned(t, c.ListenAddrs(), &raft{session: 1}, func(cfg *TxnConfig) { cfg.Dial = c.host.Dial })
		check(t, transact(t.Context(), c.sink, shop, c.next, c.next+1))
		if err := c.sink.Flush(t.Context()); !needsTakeover(err) {
			t.Errorf("Flush returned %v, want a ResolveError", err)
		}
		mustTransact(t, successor, shop, c.next, c.next+1)
		checkTxns(t, c.ListenAddrs(), shop.Name, c.next+1, kgo.Dialer(c.host.Dial))
	})
}
