package incremental

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/kafka"
)

func typeName(v any) string { return fmt.Sprintf("%T", v) }

// channelsTest is the stream's side of a connector's channels.
type channelsTest struct {
	t    *testing.T
	c    *Channels
	logs *observer.ObservedLogs
	n    uint64 // signals that were taken
}

func newChannelsTest(t *testing.T, cfg config.SignalConfig, open TopicOpener) *channelsTest {
	t.Helper()
	core, logs := observer.New(zapcore.InfoLevel)
	cfg.Poll = time.Millisecond
	return &channelsTest{t: t, logs: logs, c: &Channels{Config: cfg, Inbox: NewInbox(), Logger: zap.New(core), OpenTopic: open}}
}

// run runs the channels; end ends them and waits.
func (h *channelsTest) run(begin *event.Signals) (end func()) { return h.c.Start(h.t.Context(), begin) }

// next receives a signal as the stream does, and marks it durable.
func (h *channelsTest) next() Request {
	h.t.Helper()
	select {
	case a := <-h.c.Inbox.requests:
		if a.Done != nil {
			h.n++
			h.c.Inbox.onDurable(h.n, a)
			h.c.Inbox.Durable(&event.Signals{Taken: h.n})
		}
		return a
	case <-time.After(wait.Timeout):
		h.t.Fatal("no signal comes")
	}
	return Request{}
}

// until waits until cond is true. It prints the log after a timeout.
func (h *channelsTest) until(cond func() bool) {
	h.t.Helper()
	if !wait.Within(wait.Timeout, cond) {
		h.t.Fatalf("not within %s; logged: %v", wait.Timeout, h.logs.All())
	}
}

// logged waits for a message.
func (h *channelsTest) logged(part string) {
	h.t.Helper()
	h.until(func() bool {
		return slices.ContainsFunc(h.logs.All(), func(e observer.LoggedEntry) bool {
			return strings.Contains(e.Message+fmt.Sprint(e.ContextMap()), part)
		})
	})
}

func TestSignalChannels_None(t *testing.T) {
	h := newChannelsTest(t, config.SignalConfig{}, nil)
	h.run(nil)()
}

func TestSignalChannels_File(t *testing.T) {
	f := newSignalFile(t)
	h := newChannelsTest(t, config.SignalConfig{File: f.path}, nil)
	f.write(f.path, pauseLine+resumeLine)
	end := h.run(nil)
	for _, want := range []string{"1", "2"} {
		if a := h.next(); a.ID != want || a.Next != 0 {
			t.Errorf("got %+v, want %s", a, want)
		}
	}
	end()
}

// topicTest is a topic of signals on an embedded broker.
type topicTest struct {
	*channelsTest
	kafka  *kafkatest.Cluster
	writer *kgo.Client
	closed string // the address of the sink's broker, where nobody listens
}

const signalTopic = "demo-signal"

func newTopicTest(t *testing.T) *topicTest {
	t.Helper()
	broker := kafkatest.Fake(t)
	writer, err := kgo.NewClient(kgo.SeedBrokers(broker.Brokers()...), kgo.DefaultProduceTopic(signalTopic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(writer.Close)
	cfg := config.SignalConfig{Kafka: config.SignalTopic{Name: signalTopic, Key: "demo", Brokers: broker.Brokers()}}
	closed := daemontest.Address(t)
	return &topicTest{newChannelsTest(t, cfg, KafkaTopics(kafka.Config{Brokers: []string{closed}})), broker, writer, closed}
}

func (k *topicTest) write(key string, values ...string) {
	k.t.Helper()
	for _, v := range values {
		if err := k.writer.ProduceSync(k.t.Context(), kgo.KeyStringRecord(key, v)).FirstErr(); err != nil {
			k.t.Fatal(err)
		}
	}
}

func (k *topicTest) takes(want ...string) {
	k.t.Helper()
	var got []string
	for range want {
		a := k.next()
		got = append(got, fmt.Sprintf("%s %d", a.ID, a.Next))
		if a.Done != nil {
			k.t.Error("a record waits to be removed")
		}
	}
	if !slices.Equal(got, want) {
		k.t.Errorf("got %q, want %q", got, want)
	}
}

func TestSignalChannels_Kafka(t *testing.T) {
	k := newTopicTest(t)
	end := k.run(nil)
	k.logged("cannot read the signal channel") // there is no topic yet
	k.kafka.CreateTopic(t, signalTopic, 2, nil)
	k.write("demo", pauseLine, "s3cret", `{"type":"unheard-of","data":"s3cret"}`, "", resumeLine)
	k.takes("1 1", "2 5")
	k.logged("the signal channel has recovered")
	k.logged("offset:1")
	k.logged("offset:2")
	k.write("other", pauseLine)
	k.write("Demo", pauseLine)
	k.write("demo", pauseLine)
	k.takes("1 8")
	end()
	for _, e := range k.logs.All() {
		if strings.Contains(fmt.Sprint(e.Message, e.ContextMap()), "s3cret") {
			t.Errorf("logged: %v", e)
		}
	}

	end = k.run(&event.Signals{Offset: 5}) // the next session: what comes after the state
	k.takes("1 8")
	end()
	end = k.run(&event.Signals{Offset: 8})
	k.write("demo", resumeLine)
	k.takes("2 9")
	end()
}

// TestSignalChannels_KafkaTopicMadeAgain reads it from its first record, whatever the
// offset of before was.
func TestSignalChannels_KafkaTopicMadeAgain(t *testing.T) {
	k := newTopicTest(t)
	k.kafka.CreateTopic(t, signalTopic, 1, nil)
	k.write("demo", pauseLine)
	end := k.run(&event.Signals{Offset: 7})
	k.takes("1 1")
	k.logged("reading the topic from the earliest offset")
	end()
}

// TestSignalChannels_KafkaWithoutID: a record has the same id whenever it is read.
func TestSignalChannels_KafkaWithoutID(t *testing.T) {
	k := newTopicTest(t)
	k.kafka.CreateTopic(t, signalTopic, 1, nil)
	k.write("demo", `{"type":"pause-snapshot"}`, `{"type":"pause-snapshot"}`)
	ids := func() [2]string {
		defer k.run(nil)()
		return [2]string{k.next().ID, k.next().ID}
	}
	if a, b := ids(), ids(); a != b || a[0] == a[1] || len(a[0]) != 36 {
		t.Errorf("%q and %q", a, b)
	}
}

// TestSignalChannels_KafkaAway: brokers that are gone end nothing.
func TestSignalChannels_KafkaAway(t *testing.T) {
	k := newTopicTest(t)
	k.c.Config.Kafka.Brokers = nil // those of the sink
	end := k.run(nil)
	k.logged(k.closed)
	end()
}
