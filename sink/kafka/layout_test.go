package kafka

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/virtual"
	"cdcd/sink/format"
)

// TestIdle: clients that have nothing to send do not ask for brokers again and again.
func TestIdle(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, dial := virtualCluster(t, kfake.SeedTopics(1, "orders"))
		for range 10 {
			k := open(t, c.ListenAddrs(), func(c *Config) { c.Dial = dial })
			numbered(t, k, shop, 0, 1, 1)
			flush(t, k)
		}
		var asked atomic.Int32
		c.ControlKey(int16(kmsg.Metadata), func(kmsg.Request) (kmsg.Response, error, bool) {
			c.KeepControl()
			asked.Add(1)
			return nil, nil, false
		})
		virtual.Sleep(time.Second)
		if n := asked.Load(); n > 3 {
			t.Errorf("10 clients asked for metadata %d times in a second", n)
		}
	})
}

// TestMovedBroker has a broker come back at another address.
func TestMovedBroker(t *testing.T) {
	t.Parallel()
	c := fakeCluster(t, kfake.NumBrokers(2), kfake.SeedTopics(2, "orders"))
	orders := &format.Topic{Name: "orders"}
	lead := func() {
		for p := range int32(2) {
			if err := c.MoveTopicPartition("orders", p, 1); err != nil {
				t.Fatal(err)
			}
		}
	}
	lead()
	// The sink must find the new address without waiting for a request to time out.
	k := open(t, c.ListenAddrs()[:1], func(c *Config) { c.RequestTimeout = time.Hour })
	numbered(t, k, orders, 0, 10, 7)
	flush(t, k)
	if err := c.RemoveNode(1); err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.AddNode(1, 0); err != nil {
		t.Fatal(err)
	}
	lead()
	numbered(t, k, orders, 10, 10, 7)
	flush(t, k)
	checkNumbered(t, consume(t, c.ListenAddrs(), 20, "orders"), 20)
}
