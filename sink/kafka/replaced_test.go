package kafka

import (
	"context"
	"encoding/binary"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/internal/test/env/virtual"
	"cdcd/sink/format"
)

// TestReplacedBrokers replaces the one broker that is configured: the sink goes on with
// its successor, and so does one that is opened later.
func TestReplacedBrokers(t *testing.T) {
	c := fakeCluster(t, kfake.NumBrokers(3), kfake.SeedTopics(3, "orders"))
	orders := &format.Topic{Name: "orders"}
	named, seen := c.ListenAddrs()[:1], &Brokers{}
	k := open(t, named, func(c *Config) { c.Seen = seen })
	numbered(t, k, orders, 0, 10, 7)
	flush(t, k)
	if err := c.RemoveNode(0); err != nil {
		t.Fatal(err)
	}
	id, _, err := c.AddNode(-1, 0)
	if err != nil {
		t.Fatal(err)
	}
	for p := range int32(3) {
		if err := c.MoveTopicPartition("orders", p, id); err != nil {
			t.Fatal(err)
		}
	}
	numbered(t, k, orders, 10, 10, 7)
	flush(t, k)
	later := open(t, named, func(c *Config) { c.Seen = seen })
	numbered(t, later, orders, 20, 10, 7)
	flush(t, later)
	checkNumbered(t, consume(t, c.ListenAddrs(), 30, "orders"), 30)
}

// TestThrottled sends nothing to a broker before its pause is over.
func TestThrottled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dial := virtualCluster(t, kfake.SeedTopics(1, "orders"))
		var until atomic.Int64
		var early atomic.Int32
		c.ControlKey(int16(kmsg.EndTxn), func(kmsg.Request) (kmsg.Response, error, bool) {
			c.KeepControl()
			if time.Now().UnixNano() < until.Load() {
				early.Add(1)
			}
			return nil, nil, false
		})
		x, _ := owned(t, c.ListenAddrs(), &raft{}, func(c *TxnConfig) { c.Dial = dial })
		mustTransact(t, x, &format.Topic{Name: "orders"}, 0, 1)
		resp := kmsg.NewPtrProduceResponse()
		resp.ThrottleMillis = 300
		start := time.Now()
		x.k.client.throttle.recordResponse(x.coordinator.broker, resp, start)
		until.Store(start.Add(300 * time.Millisecond).UnixNano())
		mustTransact(t, x, &format.Topic{Name: "orders"}, 1, 2)
		if early.Load() > 0 || virtual.Since(start) < 300*time.Millisecond {
			t.Errorf("sent after %s", virtual.Since(start))
		}
	})
}

// TestThrottled_IsSaid once for a while: every answer of a busy connector has a pause.
func TestThrottled_IsSaid(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	th, now := throttle{log: zap.New(core)}, time.Now()
	resp := kmsg.NewPtrProduceResponse()
	for i, millis := range []int32{300, 5000, 5000, 5000} {
		resp.ThrottleMillis = millis
		th.recordResponse(1, resp, now.Add(time.Duration(i/3)*throttleLogInterval))
	}
	if logs.Len() != 2 {
		t.Errorf("said %d times", logs.Len())
	}
}

// TestLargeRequests has a broker close the connection on requests above a size, as some
// services do: smaller ones are sent.
func TestLargeRequests(t *testing.T) {
	c := fakeCluster(t, kfake.SeedTopics(8, "orders"), kfake.ListenFn(func(network, address string) (net.Listener, error) {
		l, err := net.Listen(network, address)
		return strictListener{l}, err
	}))
	x, _ := owned(t, c.ListenAddrs(), &raft{}, nil)
	b := &format.Batch{}
	for i := range 200 {
		addRecord(b, &format.Topic{Name: "orders"}, "key-"+strconv.Itoa(i), string(make([]byte, 1000)))
	}
	if err := x.Append(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	if err := x.Commit(t.Context(), at(1)); err != nil {
		t.Fatal(err)
	}
	mustFlush(t, x)
	if got := committedRecords(t, c.ListenAddrs(), "orders", 200); len(got) != 200 {
		t.Errorf("%d records", len(got))
	}
}

type strictListener struct{ net.Listener }

func (l strictListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return strictConn{c}, err
}

// strictConn ends at a request of more than 60 kB. The length comes first, in a read of
// its own.
type strictConn struct{ net.Conn }

func (c strictConn) Read(b []byte) (int, error) {
	if len(b) > 60_000 {
		_ = c.Close()
	}
	return c.Conn.Read(b)
}

// TestSilentHandshake has a broker that never answers one login: another connection is
// made.
func TestSilentHandshake(t *testing.T) {
	c := fakeCluster(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "u", "p"))
	var swallowed atomic.Bool
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		if err == nil && swallowed.CompareAndSwap(false, true) {
			return silentConn{conn}, nil
		}
		return conn, err
	}
	k := open(t, c.ListenAddrs(), func(c *Config) {
		c.SASL, c.Dial, c.RequestTimeout = SASL{Mechanism: "PLAIN", User: "u", Password: "p"}, dial, 300*time.Millisecond
	})
	numbered(t, k, &format.Topic{Name: "orders"}, 0, 3, 1)
	flush(t, k)
}

// silentConn loses the request that begins a login.
type silentConn struct{ net.Conn }

func (c silentConn) Write(b []byte) (int, error) {
	if len(b) > 6 && binary.BigEndian.Uint16(b[4:]) == uint16(kmsg.SASLHandshake) {
		return len(b), nil
	}
	return c.Conn.Write(b)
}
