package kafka

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/virtual"
)

// The second lane takes half of the partitions with large batches, but no first batch of a
// transaction.
func TestLane_Shares(t *testing.T) {
	f := func(name string, size, verified int, want ...int) {
		t.Helper()
		k := newGroupModel().k
		k.owner, k.batcher.active = producer{id: 1}, k.ledger.openInterval()
		for i := range 4 {
			p := &partition{topic: &topic{}, leader: 1, joined: k.batcher.active, hint: size, pipelined: i < verified}
			k.push(p, &batch{buf: make([]byte, size)})
		}
		var got []int
		for _, l := range []*lane{k.senders[1].main, k.senders[1].second} {
			if l != nil {
				r, _ := l.nextRequest()
				got = append(got, len(r.writes))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the lanes take %v, want %v", name, got, want)
		}
	}
	f("small batches", 100, 4, 4)
	f("large batches", bulkBatchSize, 4, 2, 2)
	f("the first batches of a transaction", bulkBatchSize, 0, 4)
	f("some first batches", bulkBatchSize, 3, 3, 1)
}

// TestLane_KeepsOrder writes a backlog through both lanes, and some of their requests fail.
func TestLane_KeepsOrder(t *testing.T) {
	const n, size = 300, 64 << 10
	c := fakeCluster(t, kfake.SeedTopics(6, "orders"))
	k := open(t, c.ListenAddrs(), func(c *Config) { c.BufferBytes, c.Dial = 4*n*size, newWireMonitor(t).dial })
	hold := func(d time.Duration) {
		k.mu.Lock()
		defer k.mu.Unlock()
		for _, p := range k.topics["orders"].partitions {
			p.notBefore = time.Now().Add(d)
			k.enqueue(p)
		}
	}
	numbered(t, k, shop, 0, 1, 1)
	flush(t, k)
	hold(time.Hour) // nothing is sent before all is there
	for i := 1; i < n; i++ {
		b := batchOf(shop, "key-"+itoa(i%50), itoa(i)+strings.Repeat(" ", size))
		if err := errors.Join(k.Append(t.Context(), b), k.Commit(t.Context(), at(i+1))); err != nil {
			t.Fatal(err)
		}
	}
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.NotEnoughReplicasAfterAppend, Count: 4})
	hold(0)
	flush(t, k)
	checkNumbered(t, consume(t, c.ListenAddrs(), n, "orders"), n)
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, s := range k.senders {
		if s.second == nil {
			t.Error("one lane has sent it all")
		}
	}
}

// A partition can be in a send queue while an earlier batch fails. It must move to the queue of
// its new leader.
func TestLane_LeaderChangeWhileQueued(t *testing.T) {
	k := newGroupModel().k
	k.owner, k.batcher = producer{id: 1}, nil
	p := &partition{topic: &topic{}, leader: 1, owner: k.owner, pipelined: true}
	k.push(p, &batch{})
	k.push(p, &batch{})
	old := k.senders[1]
	r, _ := old.main.nextRequest()
	r.readOutcomes() // the response lacks the partition
	k.recordFailedWrite(r, r.writes[0])
	old.main.finishRequest(r)
	k.setLeader(p, 2)
	if len(old.ready) != 0 || len(k.senders[2].ready) != 1 {
		t.Errorf("the old leader has %d queued partitions, and the new one %d", len(old.ready), len(k.senders[2].ready))
	}
}

// A write times out only if it makes no progress, and not while the broker throttles the client.
func TestLease_SlowLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		l := &lease{Conn: near, client: &client{timeout: 15 * time.Second}}
		l.client.throttle.until = map[int32]time.Time{0: time.Now().Add(time.Minute)}
		const size = 4 << 20
		go func() {
			virtual.Sleep(time.Minute)
			for range size / (16 << 10) {
				virtual.Sleep(time.Second)
				_, _ = io.CopyN(io.Discard, far, 16<<10)
			}
		}()
		if n, err := l.Write(make([]byte, size+1)); n != size || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("wrote %d bytes, want %d and a timeout: %v", n, size, err)
		}
	})
}
