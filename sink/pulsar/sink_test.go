package pulsar

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"runtime/pprof"
	"slices"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/event"
	"cdcd/internal/test/env/pulsartest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/target"
)

// sinkTest is a connector in a new namespace. Its position is the number of the next change.
type sinkTest struct {
	*testing.T
	broker             *pulsartest.Broker
	to                 Target
	logs               *observer.ObservedLogs
	state              event.State
	confirmErr, health error
	skipped            int
	session            uint64
}

func newSinkTest(t *testing.T, b *pulsartest.Broker, settings ...string) *sinkTest {
	t.Helper()
	t.Parallel()
	props := map[string]string{serviceURL: b.ServiceURL, "namespace": b.Namespace(t)}
	for _, s := range settings {
		name, value, _ := strings.Cut(s, "=")
		props[name] = value
	}
	core, logs := observer.New(zap.WarnLevel)
	return &sinkTest{T: t, broker: b, logs: logs, to: Target{Config: mustParse(t, props), Cluster: "x", Connector: "c", Text: true, Logger: zap.New(core)}}
}

func (t *sinkTest) Confirm(context.Context) error { return t.confirmErr }

func (t *sinkTest) Begin(context.Context, target.Claim) (target.Grant, error) {
	t.session++
	return target.Grant{Session: t.session, N: t.state.N}, nil
}

func (t *sinkTest) must(errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func (t *sinkTest) path(topic string) string { return "public/" + t.to.Config.namespace + "/" + topic }

func (t *sinkTest) open() *sink {
	t.Helper()
	opened, err := t.to.Open(t.Context(), target.Hooks{
		Committed: func(s event.State) { t.state = s },
		Skipped:   func(n int) { t.skipped += n },
		Health: func(err error) {
			if errors.Is(err, errTimeout) {
				t.health = err
			}
		},
	})
	t.must(err)
	s := opened.(*sink)
	t.Cleanup(func() { t.close(s) })
	t.must(s.Takeover(t.Context(), t), s.Resume(t.Context(), target.Replay{State: t.state, Fresh: t.state.N == 0, Expired: func(p event.Position) func(string) bool {
		return func(id string) bool {
			n, _ := strconv.ParseUint(id, 10, 64)
			return n < p.Offset
		}
	}}))
	t.commit(s, t.state.Position.Offset)
	return s
}

func (t *sinkTest) close(s *sink) {
	t.must(s.Close())
	<-s.released
}

// commit stores a position with current bookmarks.
func (t *sinkTest) commit(s *sink, next uint64) {
	t.Helper()
	s.bookmarks.encodedAt = time.Time{}
	t.must(s.Commit(t.Context(), event.State{Position: event.Position{Offset: next}}), s.Flush(t.Context()))
}

func (t *sinkTest) append(s *sink, from, to int) error {
	var records []testRecord
	for n := from; n < to; n++ {
		records = append(records, change(strconv.Itoa(n%7), n))
	}
	return s.Append(t.Context(), batchOf(records...))
}

// runSession commits up to one change, publishes up to another, and stops.
func (t *sinkTest) runSession(committed, published int) {
	t.Helper()
	s := t.open()
	t.must(t.append(s, int(t.state.Position.Offset), committed))
	t.commit(s, uint64(committed))
	t.must(t.append(s, committed, published), s.Flush(t.Context()))
	t.close(s)
}

func (t *sinkTest) editBookmarks(edit func(*bookmarks)) {
	m, _ := parseBookmarks(t.state.Marks)
	edit(&m)
	t.state.Marks = m.encode()
}

// admin sends a request about the topic t.
func (t *sinkTest) admin(method, suffix, body string) string {
	t.Helper()
	return string(t.broker.Admin(t, method, "persistent/"+t.path("t")+suffix, body))
}

// expectChanges checks that the topic has each of count changes once, in order for each key.
func (t *sinkTest) expectChanges(count int) {
	t.Helper()
	all, seen := t.broker.Consume(t, t.path("t")), map[string]int{}
	for _, m := range all {
		if n, _ := strconv.Atoi(m.Properties()["cdcd.message.id"]); n/7 != seen[m.Key()] || !strings.HasPrefix(m.ProducerName(), "cdcd-x-c-") {
			t.Fatalf("message %d of key %s is change %d from %s", seen[m.Key()], m.Key(), n, m.ProducerName())
		}
		seen[m.Key()]++
	}
	if len(all) != count {
		t.Errorf("%d messages, want %d", len(all), count)
	}
}

func (t *sinkTest) expectWarnings(want ...any) {
	t.Helper()
	var got []any
	for _, e := range t.logs.TakeAll() {
		got = append(got, e.ContextMap()["reason"])
	}
	if !slices.Equal(got, want) {
		t.Errorf("warnings %q, want %q", got, want)
	}
}

func (t *sinkTest) expectFailure(s *sink, want error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, err := range []error{s.Wait(ctx), t.append(s, 0, 1), s.Flush(ctx)} {
		if e, ok := errors.AsType[*clientError](err); !ok || e.permanent || !errors.Is(err, want) {
			t.Fatalf("got %v, want a retryable %v", err, want)
		}
	}
}

func TestSink_RepeatedCrashes(t *testing.T) {
	for setting, partitions := range map[string]int{"batcherBuilder=KEY_BASED": 3, "batcherBuilder=DEFAULT": 0, "chunkingEnabled=true": 0} {
		t.Run(setting, func(t *testing.T) {
			c := newSinkTest(t, sharedBroker(t), "producer."+setting, "producer.chunkMaxMessageSize=2")
			c.broker.Admin(t, "POST", "namespaces/"+c.path("deduplication"), "true")
			c.broker.CreateTopic(t, c.path("t"), partitions)
			c.runSession(0, 200) // stores no partition's bookmark
			c.runSession(50, 60)
			c.runSession(250, 300)
			c.runSession(250, 250) // commits without opening the topic
			c.runSession(350, 350)
			c.runSession(400, 400)
			c.expectChanges(400)
			c.expectWarnings()
			if c.skipped != 260 {
				t.Errorf("skipped %d messages, want 260", c.skipped)
			}
		})
	}
}

func TestSink_RecoveryHoldsTimeBookmark(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t), "client.memoryLimitBytes=10000")
	old := time.Unix(1_000_000_000, 0)
	c.runSession(0, 0)
	c.editBookmarks(func(m *bookmarks) { m.since.time = old })
	s := c.open()
	for n, held := range []bool{true, true, false} {
		r := change("k", n)
		r.value = strings.Repeat("x", 8000)
		c.must(s.Append(t.Context(), batchOf(r)))
		c.commit(s, uint64(n+1))
		if m, _ := parseBookmarks(c.state.Marks); m.since.time.Equal(old) != held {
			t.Errorf("after change %d, the time bookmark is %v", n, m.since)
		}
	}
}

func TestSink_RecreatedTopic(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	c.runSession(10, 20)
	c.admin("DELETE", "?force=true", "")
	for range 2 {
		c.runSession(10, 20)
		c.expectWarnings(reasonDeleted)
	}
	if n := len(c.broker.Consume(t, c.path("t"))); n != 10 {
		t.Errorf("%d messages, want 10", n)
	}
}

func TestSink_IdleDisconnect(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	s := c.open()
	c.must(c.append(s, 0, 10), s.Flush(t.Context()))
	c.admin("PUT", "/unload", "")
	c.expectFailure(s, errDisconnected)
	c.close(s)
	c.to.Text = false // a producer without a schema may follow one with a schema
	c.runSession(20, 20)
	c.expectChanges(20)
}

func TestSink_Ownership(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	owner, early, stale := c.open(), c.open(), c.open()
	c.must(c.append(owner, 0, 5), owner.Flush(t.Context()))
	if err := c.append(early, 5, 6); err == nil || !strings.Contains(err.Error(), fixPreviousSession) {
		t.Errorf("second producer: %v", err)
	}
	c.close(owner)
	c.confirmErr = errors.New("moved")
	if err := c.append(stale, 5, 6); !errors.Is(err, target.ErrNotOwner) {
		t.Errorf("previous owner: %v", err)
	}
	c.expectChanges(5)
}

func TestSink_Shared(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t), "producer.accessMode=Shared")
	for _, s := range []*sink{c.open(), c.open()} {
		c.must(c.append(s, 0, 5), s.Flush(t.Context()))
	}
	if n := len(c.broker.Consume(t, c.path("t"))); n != 10 || c.state.Marks != "" {
		t.Errorf("%d messages and the bookmarks %q, want 10 and none", n, c.state.Marks)
	}
}

// Another cluster's replicator is an ordinary shared producer.
func TestSink_BesideSharedProducer(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	replicator, err := c.broker.Client(t).CreateProducer(pulsar.ProducerOptions{Topic: "persistent://" + c.path("t"), Schema: pulsar.NewStringSchema(nil)})
	c.must(err)
	defer replicator.Close()
	if err := c.append(c.open(), 0, 1); err == nil || !strings.Contains(err.Error(), fixShared) {
		t.Errorf("got %v", err)
	}
}

// frozenProducer behaves as if the broker did not respond.
type frozenProducer struct {
	pulsar.Producer
	sent int
	thaw <-chan struct{}
}

func (p *frozenProducer) SendAsync(context.Context, *pulsar.ProducerMessage, func(pulsar.MessageID, *pulsar.ProducerMessage, error)) {
	p.sent++
}

func (*frozenProducer) FlushWithCtx(context.Context) error { return nil }

func (p *frozenProducer) Close() { <-p.thaw }

func TestSink_FrozenBroker(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t), "timeout=200", "client.memoryLimitBytes=10000")
	s, p := c.open(), &frozenProducer{thaw: t.Context().Done()}
	s.topics["t"] = &topic{partitions: []*partition{{producer: p, maxSlots: 100}}, listedAt: time.Now()}
	s.producers.Store(p, nil)
	err := errors.Join(c.append(s, 0, 1), s.Commit(t.Context(), event.State{}), c.append(s, 1, 100))
	c.expectFailure(s, errTimeout)
	c.must(s.Close())
	if !errors.Is(err, errTimeout) || p.sent > 10 || c.state.N != 1 || c.health == nil {
		t.Errorf("error %v, %d messages sent, %d commits, health %v", err, p.sent, c.state.N, c.health)
	}
}

// Each session ends with messages in flight. The library must not panic or keep a goroutine.
func TestSink_BrokerFaults(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" || os.Getenv("CDCD_TEST_PULSAR") != "" {
		t.Skip("needs CDCD_TEST_ALL=1 and a private broker")
	}
	c := newSinkTest(t, pulsartest.Start(t, pulsartest.Config{}))
	c.broker.CreateTopic(t, c.path("t"), 3)
	const sessions, step = 20, 2000
	pprof.Do(t.Context(), pprof.Labels("test", "sessions"), func(ctx context.Context) {
		for i := range sessions {
			s := c.open()
			c.must(c.append(s, int(c.state.Position.Offset), i*step))
			c.must(s.Commit(ctx, event.State{Position: event.Position{Offset: uint64(i * step)}}), c.append(s, i*step, (i+2)*step))
			switch {
			case i == sessions-1:
				c.broker.Kill()
				c.expectFailure(s, errDisconnected)
			case i%10 == 1:
				c.must(c.broker.Freeze(), s.Close(), c.broker.Thaw())
			}
			c.close(s)
		}
	})
	wait.Until(c, "the sessions' goroutines end", func() bool {
		var profile strings.Builder
		c.must(pprof.Lookup("goroutine").WriteTo(&profile, 1))
		return !strings.Contains(profile.String(), `"test":"sessions"`)
	})
	c.must(c.broker.Restart(t.Context()))
	c.runSession((sessions+1)*step, (sessions+1)*step)
	c.expectChanges((sessions + 1) * step)
	c.expectWarnings()
}

func TestSink_LargestMessage(t *testing.T) {
	noise := make([]byte, 12<<20)
	_, _ = rand.Read(noise)
	for _, setting := range []string{"compressionType=NONE", "compressionType=LZ4", "chunkingEnabled=true"} {
		t.Run(setting, func(t *testing.T) {
			c := newSinkTest(t, sharedBroker(t), "producer."+setting, "producer.maxPendingMessages=3")
			c.broker.CreateTopic(t, c.path("t"), 0)
			// A broker would fill its disk by retrying an entry that is too large for the bookie.
			defer c.admin("DELETE", "?force=true", "")
			s, b := c.open(), batchOf(testRecord{"t", string(noise[:20_000]), string(noise), []string{"h", string(noise[:20_000])}})
			size := sort.Search(len(noise), func(n int) bool {
				b.Records[0].ValueLen = int32(n + 1)
				return s.CheckSize(t.Context(), b, 0) != nil
			})
			if m, _ := s.Measure(t.Context(), batchOf(testRecord{value: string(noise)}), 0); !m.TooLarge || m.Limit > size {
				t.Errorf("measured %+v, but the limit is %d", m, size)
			}
			if limit := s.client.maxMessageSize; size < limit*9/10 || (size > limit) != s.Config.chunking {
				t.Errorf("the largest value has %d bytes, and the broker accepts %d", size, limit)
			}
			b.Records[0].ValueLen = int32(size)
			c.must(s.Append(t.Context(), b), c.append(s, 0, 1), s.Flush(t.Context()))
			if all := c.broker.Consume(t, c.path("t")); len(all) != 2 || !slices.Equal(all[0].Payload(), noise[:size]) {
				t.Errorf("%d messages, or a different value", len(all))
			}
		})
	}
}

func TestSink_TopicSizeLimitKeepsOrder(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	c.broker.CreateTopic(t, c.path("t"), 0)
	c.admin("POST", "/maxMessageSize", "300000")
	wait.Until(c, "the policy applies", func() bool { return c.admin("GET", "/maxMessageSize", "") == "300000" })
	c.admin("PUT", "/unload", "") // loading applies the policy
	records := []testRecord{change("0", 0), change("0", 7), change("0", 14), change("0", 21)}
	for i, size := range []int{200_000, 400_000, 200_000, 200_000} {
		records[i].value = strings.Repeat("x", size)
	}
	s := c.open()
	if err := errors.Join(s.Append(t.Context(), batchOf(records...)), s.Flush(t.Context())); err == nil || !strings.Contains(err.Error(), "/t: server error: NotAllowedError") || !strings.Contains(err.Error(), "400000 bytes") {
		t.Errorf("got %v, want the broker's rejection", err)
	}
	c.close(s)
	c.expectChanges(1)
}

func TestSink_AddedPartitions(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	c.broker.CreateTopic(t, c.path("t"), 1)
	s := c.open()
	c.must(c.append(s, 0, 7))
	c.admin("POST", "/partitions", "2")
	s.topics["t"].listedAt = time.Time{}
	c.must(c.append(s, 7, 14), s.Flush(t.Context()))
	c.close(s)
	c.expectChanges(14)
	if len(c.broker.Consume(t, c.path("t-partition-1"))) != 3 {
		t.Error("the new partition did not receive its three keys")
	}
	c.runSession(7, 7)
	c.expectWarnings(reasonMoved)
}
