package kafka

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestLane_Shares: the second lane takes half of what is large, and of that only partitions
// that the broker knows to be in the transaction.
func TestLane_Shares(t *testing.T) {
	f := func(name string, size, verified int, want ...int) {
		t.Helper()
		k := newGroupModel().k
		k.owner, k.batcher.active = producer{id: 1}, k.ledger.openInterval()
		for i := range 4 {
			p := &partition{topic: &topic{}, leader: 1, joined: k.batcher.active}
			if i < verified {
				p.written = k.batcher.active
			}
			k.push(p, &batch{buf: make([]byte, size)})
		}
		s := k.senders[1]
		s.main.selectPartitions()
		started := s.second != nil
		if !started {
			s.second = s.startLane()
		}
		s.second.selectPartitions()
		if got := []int{len(s.main.taken), len(s.second.taken)}; !slices.Equal(got, want) || started != (want[1] > 0) {
			t.Errorf("%s: the lanes take %v, want %v; a second one was started: %t", name, got, want, started)
		}
	}
	f("little", 100, 4, 4, 0)
	f("much", secondLaneMinBytes, 4, 2, 2)
	f("the first batches of a transaction", secondLaneMinBytes, 0, 4, 0)
	f("some first batches", secondLaneMinBytes, 3, 1, 2)
}

// TestLane_KeepsOrder writes a backlog through both lanes, and some of their requests fail.
func TestLane_KeepsOrder(t *testing.T) {
	const n, size = 300, 64 << 10
	c := fakeCluster(t, kfake.SeedTopics(6, "orders"))
	k := open(t, c.ListenAddrs(), func(c *Config) { c.BufferBytes = 4 * n * size })
	hold := func(busy bool) {
		k.mu.Lock()
		defer k.mu.Unlock()
		for _, p := range k.topics["orders"].partitions {
			p.busy = busy
			k.enqueue(p)
		}
	}
	numbered(t, k, shop, 0, 1, 1)
	flush(t, k)
	hold(true) // nothing is sent before all is there
	for i := 1; i < n; i++ {
		b := batchOf(shop, "key-"+itoa(i%50), itoa(i)+strings.Repeat(" ", size))
		if err := errors.Join(k.Append(t.Context(), b), k.Commit(t.Context(), at(i+1))); err != nil {
			t.Fatal(err)
		}
	}
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.NotEnoughReplicasAfterAppend, Count: 4})
	hold(false)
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
