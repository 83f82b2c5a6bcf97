package kafka

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// backlogRecords fill about 20 batches of a sink from openMonitored.
const backlogRecords = 200

// openMonitored opens a sink with small batches whose traffic m checks. mode is at-least-once,
// classic or auto.
func openMonitored(t *testing.T, m *wireMonitor, brokers []string, mode string) target.Sink {
	t.Helper()
	change := func(c *Config) {
		c.Dial, c.BatchSize, c.Topics.Partitions, c.Topics.Replication = m.dial, 1200, 1, int16(len(brokers))
	}
	if mode == "at-least-once" {
		return open(t, brokers, change)
	}
	x, _ := owned(t, brokers, &raft{}, func(c *TxnConfig) {
		change(&c.Config)
		c.Classic = mode == "classic"
	})
	return x
}

// writeBacklog writes the nth run of backlogRecords records, and waits for its commit.
func writeBacklog(ctx context.Context, s target.Sink, topic *format.Topic, n int) error {
	b := &format.Batch{}
	for i := range backlogRecords {
		addRecord(b, topic, "key", itoa(n*backlogRecords+i)+strings.Repeat(" ", 100))
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return errors.Join(s.Append(ctx, b), s.Commit(ctx, at(n+1)), s.Flush(ctx))
}

// checkFullWindow injects a fault while a partition's window is full. The same sink must then
// deliver every record once and in order, and also the next transaction.
func checkFullWindow(t *testing.T, brokers []string, topic *format.Topic, mode string, fault func(*monitoredConn)) {
	t.Helper()
	m := newWireMonitor(t)
	s := openMonitored(t, m, brokers, mode)
	m.atFullWindow(topic.Name, fault)
	for n := range 2 {
		if err := writeBacklog(t.Context(), s, topic, n); err != nil {
			t.Fatal(err)
		}
	}
	checkNumbered(t, committedRecords(t, brokers, topic.Name, 2*backlogRecords), 2*backlogRecords)
}

func loseResponses(c *monitoredConn) { c.loseResponses = true }

// loseLastBytes truncates the withheld requests in the middle, and ends the connection there.
func loseLastBytes(c *monitoredConn) {
	_, _ = c.Conn.Write(c.withheld[:len(c.withheld)/2])
	_ = c.Conn.Close()
}

// failProduce makes the broker fail the nth next Produce request for the topic orders.
func failProduce(c *kfake.Cluster, n int, err *kerr.Error) {
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: "orders", Err: err, When: func(kmsg.Request) bool {
		n--
		return n <= 0
	}})
}

func TestPipelining_Faults(t *testing.T) {
	t.Parallel()
	f := func(name string, fault func(*testing.T, *kfake.Cluster) func(*monitoredConn)) {
		for mode, version := range map[string]int{"at-least-once": 2, "classic": 1, "auto": 2} {
			t.Run(name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				c := fakeCluster(t, append(levelOpts(version), kfake.NumBrokers(3))...)
				checkFullWindow(t, c.ListenAddrs(), shop, mode, fault(t, c))
			})
		}
	}
	f("new topic", func(_ *testing.T, c *kfake.Cluster) func(*monitoredConn) {
		failProduce(c, 1, kerr.UnknownTopicOrPartition) // the leader does not know the topic yet
		return func(*monitoredConn) {}
	})
	f("leader change", func(t *testing.T, c *kfake.Cluster) func(*monitoredConn) {
		t.Helper()
		return func(*monitoredConn) {
			if err := c.MoveTopicPartition("orders", 0, (c.LeaderFor("orders", 0)+1)%3); err != nil {
				t.Error(err)
			}
		}
	})
	f("lost responses", func(*testing.T, *kfake.Cluster) func(*monitoredConn) { return loseResponses })
	f("lost requests", func(*testing.T, *kfake.Cluster) func(*monitoredConn) { return loseLastBytes })
	for _, err := range []*kerr.Error{kerr.NotEnoughReplicas, kerr.NotEnoughReplicasAfterAppend, kerr.MessageTooLarge} {
		for _, n := range []int{1, 3, 5} {
			f(err.Message+"/batch="+itoa(n), func(_ *testing.T, c *kfake.Cluster) func(*monitoredConn) {
				return func(*monitoredConn) { failProduce(c, n, err) }
			})
		}
	}
}

// All batches of the window get new sequence numbers if the broker rejected them all.
func TestPipelining_NewProducer(t *testing.T) {
	t.Parallel()
	c := fakeCluster(t)
	checkFullWindow(t, c.ListenAddrs(), shop, "at-least-once", func(*monitoredConn) {
		failProduce(c, 2, kerr.UnknownProducerID)
	})
}

// A batch is neither split nor renumbered while the broker may have stored a later one. The
// sink stops with a retryable error instead.
func TestPipelining_LaterBatchInDoubt(t *testing.T) {
	t.Parallel()
	for _, rejection := range []*kerr.Error{kerr.MessageTooLarge, kerr.UnknownProducerID} {
		c, m := fakeCluster(t), newWireMonitor(t)
		s := openMonitored(t, m, c.ListenAddrs(), "at-least-once")
		m.atFullWindow("orders", func(*monitoredConn) {
			failProduce(c, 1, rejection)
			failProduce(c, 1, kerr.NotLeaderForPartition)
		})
		err := writeBacklog(t.Context(), s, shop, 0)
		stopped, ok := errors.AsType[target.Error](err)
		if !ok {
			t.Fatalf("%s: got %v, want a target.Error", rejection.Message, err)
		}
		_ = s.Close()
		if _, retry := stopped.Retry(); !retry || len(m.batches["orders"]) != 1+maxBatchesInFlight {
			t.Errorf("%s: %d batches were sent; retryable: %t", rejection.Message, len(m.batches["orders"]), retry)
		}
	}
}

// checkPipelining runs the connection faults on a real broker, each with a new topic.
func checkPipelining(t *testing.T, brokers []string) {
	t.Helper()
	for _, mode := range []string{"at-least-once", "classic", "auto"} {
		t.Run(mode+"-responses", func(t *testing.T) { checkFullWindow(t, brokers, unique(t), mode, loseResponses) })
		t.Run(mode+"-requests", func(t *testing.T) { checkFullWindow(t, brokers, unique(t), mode, loseLastBytes) })
	}
}

// TestPipelining_LeaderKilled kills a real leader that is receiving a full window.
func TestPipelining_LeaderKilled(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("takes a minute; set CDCD_TEST_ALL=1")
	}
	c := kafkatest.Start(t, kafkatest.Config{Brokers: 3, Own: true})
	for _, mode := range []string{"at-least-once", "classic", "auto"} {
		t.Run(mode, func(t *testing.T) {
			m, topic, leader := newWireMonitor(t), unique(t), 0
			s := openMonitored(t, m, c.Brokers(), mode)
			m.atFullWindow(topic.Name, func(conn *monitoredConn) {
				leader, conn.loseResponses = slices.Index(c.Brokers(), conn.RemoteAddr().String()), true
				_, _ = conn.Conn.Write(conn.withheld[:len(conn.withheld)/2])
				time.Sleep(100 * time.Millisecond) //nolint:forbidigo // the time of the fault: the leader may replicate the first batches
				if err := c.Kill(leader); err != nil {
					t.Error(err)
				}
			})
			err := writeBacklog(t.Context(), s, topic, 0)
			if needsTakeover(err) { // the leader was also the coordinator
				_ = s.Close()
				x, last := owned(t, c.Brokers(), &raft{}, nil)
				err = nil
				if last == 0 {
					err = writeBacklog(t.Context(), x, topic, 0)
				}
			}
			if err := errors.Join(err, c.Resume(t.Context(), leader)); err != nil {
				t.Fatal(err)
			}
			c.Settle(t)
			checkNumbered(t, committedRecords(t, c.Brokers(), topic.Name, backlogRecords), backlogRecords)
		})
	}
}
