package kafka

import (
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/wait"
	"cdcd/sink/format"
)

// forgetful has a cluster say twice that it knows no topic: once as a broker that has
// just started, which knows no brokers either, and once as one that lags behind. It
// returns how often it still will.
func forgetful(c *kfake.Cluster) *atomic.Int32 {
	left := &atomic.Int32{}
	left.Store(2)
	c.ControlKey(int16(kmsg.Metadata), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		req := r.(*kmsg.MetadataRequest)
		if len(req.Topics) == 0 || left.Load() == 0 { // kafka-go asks for no topics
			return nil, nil, false
		}
		resp := req.ResponseKind().(*kmsg.MetadataResponse)
		for _, t := range req.Topics {
			m := kmsg.NewMetadataResponseTopic()
			m.Topic, m.ErrorCode = t.Topic, kerr.UnknownTopicOrPartition.Code
			resp.Topics = append(resp.Topics, m)
		}
		if left.Add(-1) == 0 {
			resp.Brokers = append(resp.Brokers, kmsg.NewMetadataResponseBroker())
		}
		return resp, nil, true
	})
	return left
}

// askLeaders requests metadata refreshes until the cluster reports its topics again.
func askLeaders(t *testing.T, k *Kafka, left *atomic.Int32) {
	t.Helper()
	wait.Until(t, "the sink refreshes its metadata", func() bool {
		if left.Load() == 0 {
			return true
		}
		k.mu.Lock()
		defer k.mu.Unlock()
		k.requestRefresh()
		return false
	})
}

// TestForgetfulBroker: a broker that starts, or lags behind, is no deletion of a topic.
func TestForgetfulBroker(t *testing.T) {
	orders := &format.Topic{Name: "orders"}
	t.Run("transactions", func(t *testing.T) {
		c := fakeCluster(t, kfake.SeedTopics(4, "orders"))
		x, _ := owned(t, c.ListenAddrs(), &raft{}, nil)
		mustTransact(t, x, orders, 0, 3)
		askLeaders(t, x.k, forgetful(c))
		mustTransact(t, x, orders, 3, 6)
		checkTxns(t, c.ListenAddrs(), "orders", 6)
	})
	t.Run("no creation", func(t *testing.T) {
		c := fakeCluster(t, kfake.SeedTopics(4, "orders"))
		forgetful(c)
		k := open(t, c.ListenAddrs(), func(c *Config) { c.Topics.AutoCreate = false })
		numbered(t, k, orders, 0, 3, 1)
		flush(t, k)
		askLeaders(t, k, forgetful(c))
		numbered(t, k, orders, 3, 3, 1)
		flush(t, k)
		checkNumbered(t, consume(t, c.ListenAddrs(), 6, "orders"), 6)
	})
}
