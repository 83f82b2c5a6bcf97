package kafka

import (
	"crypto/rand"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/internal/test/env/virtual"
	"cdcd/sink/target"
)

func TestWatch_LateWrite(t *testing.T) {
	for name, tt := range map[string]struct {
		before, after     int // the new session's commits around the other write
		stranger, noFetch bool
		want              []string
		warnings          int
	}{
		"at the end":           {before: 1, want: []string{causeLate}},
		"between two commits":  {before: 1, after: 1, want: []string{causeLate}},
		"before the first one": {after: 1},
		"of another connector": {before: 1, after: 1, stranger: true, warnings: 1},
		"without the Read ACL": {before: 1, noFetch: true, warnings: 1},
	} {
		runWatched(t, name, true, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			other := c.sink
			if tt.stranger {
				k, err := Open(t.Context(), c.target.Config)
				check(t, err)
				defer k.Close()
				other = k
			}
			if tt.noFetch {
				fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: "orders", Err: kerr.TopicAuthorizationFailed, Count: -1})
			}
			c.watch.withLock(func() { c.watch.cfg.Damaged = func(string, []string) {} })
			core, logs := observer.New(zap.WarnLevel)
			c.target.Logger = zap.New(core)
			c.start(t)
			c.write(t, tt.before)
			writeOther := func() {
				check(t, errors.Join(other.Append(t.Context(), batchOf(c.topic, "a", "0")), other.Commit(t.Context(), at(1)), other.Flush(t.Context())))
			}
			writeOther()
			c.write(t, tt.after)
			virtual.Sleep(time.Minute)
			if tt.stranger {
				writeOther()
				virtual.Sleep(time.Minute)
			}
			c.expect(t, tt.want...)
			if got := logs.FilterMessageSnippet("another producer").Len(); got != tt.warnings {
				t.Errorf("got %d warnings, want %d", got, tt.warnings)
			}
		})
	}
}

// TestWatch_LateSecondGap places a renewed producer ID and several fetches between a harmless gap and a late write.
func TestWatch_LateSecondGap(t *testing.T) {
	runWatched(t, "distant", true, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		earlier := c.sink
		c.watch.withLock(func() { c.watch.cfg.Damaged = func(string, []string) {} })
		write := func(to target.Sink, value string) {
			check(t, errors.Join(to.Append(t.Context(), batchOf(c.topic, "a", value)), to.Commit(t.Context(), at(1)), to.Flush(t.Context())))
		}
		c.takeOver(t)
		c.write(t, 1)
		c.watch.withLock(func() { p := c.watch.topics["orders"].partitions[0]; p.gaps = []gap{{p.firstOffset, p.committed.End}} })
		fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.UnknownProducerID, Count: 1})
		large := make([]byte, gapFetchBytes/2)
		_, _ = rand.Read(large)
		for range 3 {
			write(c.sink, string(large))
		}
		write(earlier, "0")
		c.write(t, 1)
		c.watch.Start(nil)
		virtual.Sleep(time.Minute)
		c.expect(t, causeLate)
	})
}

func TestWatch_LateAbortMarker(t *testing.T) {
	runWatched(t, "switched mode", false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.join(t)
		c.crash()
		core, logs := observer.New(zap.WarnLevel)
		c.target.Logger, c.target.AtLeastOnce = zap.New(core), true
		c.start(t)
		c.write(t, 1)
		virtual.Sleep(20 * time.Minute)
		c.expect(t)
		c.watch.withLock(func() {
			if p := c.watch.topics["orders"].partitions[0]; p.inspected != p.committed.End+1 || logs.Len() > 0 {
				t.Errorf("inspected up to offset %d and logged %v, want %d and nothing", p.inspected, logs.All(), p.committed.End+1)
			}
		})
	})
}

func TestOpen_DiscardsUnsent(t *testing.T) {
	k, err := Open(t.Context(), Config{Brokers: fakeCluster(t).ListenAddrs()})
	check(t, err)
	defer k.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()
	client, err := k.cfg.DialBroker(t.Context(), "tcp", l.Addr().String())
	check(t, err)
	server, err := l.Accept()
	check(t, errors.Join(err, client.Close()))
	defer server.Close()
	if _, err := io.ReadAll(server); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v after a close, want a reset", err)
	}
}
