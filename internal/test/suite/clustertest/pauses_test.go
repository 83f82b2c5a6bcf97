package clustertest

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/proxy"
)

// TestPauses stops the owner in the middle of a Kafka transaction for longer than
// its grant, and wakes it when another has followed: the brokers refuse what it
// still sends, and nobody ever sees it.
func TestPauses(t *testing.T) {
	pauses := 3
	if daemontest.Everything() {
		pauses = 30
	}
	n := daemontest.Seed(t)
	r := newRig(t, options{})
	defer r.tally.Print(t)
	stop := r.load(n)
	for i := range pauses {
		r.zombie([]kmsg.Key{kmsg.Produce, kmsg.EndTxn}[i%2])
	}
	r.caughtUp()
	stop()
	r.judge().Check(t)
}

// zombie pauses the owner with a request on its way to the broker, which arrives after the takeover. The
// owner resumes only then, because it would close the connection of a request that has timed out.
func (r *rig) zombie(key kmsg.Key) {
	r.t.Helper()
	n := r.owner()
	h := n.Kafka.Hold(key, proxy.Request)
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
	defer cancel()
	if err := h.Wait(ctx); err != nil {
		r.t.Fatal(err)
	}
	n.Pause()
	began, id := time.Now(), r.bank.Upcoming()
	r.Until(90*time.Second, "another node has taken over", func() bool { return r.arrived(id) })
	at, _ := r.tap.Arrived(id)
	before := refusals(n, key)
	h.Release()
	kind := "owner paused at " + key.Name()
	r.tally.Fault(kind)
	r.tally.Outage(kind, at.Sub(began))
	r.Until(time.Minute, "the late write is refused", func() bool { return refusals(n, key) > before })
	n.Resume()
	r.ended()
	r.Ready()
}

// refusals counts the requests of a node that brokers have refused because of another owner. While that owner's
// transaction changes its state, the coordinator returns CONCURRENT_TRANSACTIONS before it compares the epochs.
func refusals(n *Node, key kmsg.Key) int {
	return n.Kafka.Refusals(key, kerr.InvalidProducerEpoch.Code, kerr.ProducerFenced.Code, kerr.InvalidTxnState.Code, kerr.ConcurrentTransactions.Code)
}
