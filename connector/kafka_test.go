package connector

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/sink/format"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// overheard keeps what a broker is sent.
type overheard struct {
	mu   sync.Mutex // guards sent
	sent bytes.Buffer
}

func (o *overheard) has(text string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return bytes.Contains(o.sent.Bytes(), []byte(text))
}

func (o *overheard) listen(network, address string) (net.Listener, error) {
	l, err := net.Listen(network, address)
	return overheardListener{l, o}, err
}

type overheardListener struct {
	net.Listener
	to *overheard
}

func (l overheardListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return overheardConn{c, l.to}, err
}

type overheardConn struct {
	net.Conn
	to *overheard
}

func (c overheardConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.to.mu.Lock()
	defer c.to.mu.Unlock()
	c.to.sent.Write(b[:n])
	return n, err
}

// TestKafkaSink_ClientID: Kafka's quotas and metrics tell connectors apart by it.
func TestKafkaSink_ClientID(t *testing.T) {
	f := func(base, want string, props ...string) {
		t.Helper()
		var said overheard
		broker := kafkatest.Fake(t, kfake.ListenFn(said.listen))
		cfg := parsed(t, append(props, "exactly.once.support", "disabled")...)
		out, err := KafkaSink(kafka.Config{Brokers: broker.Brokers(), ClientID: base}, "c")(t.Context(), cfg, target.Hooks{Health: func(error) {}})
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		if !said.has(want) {
			t.Errorf("the client id is not %q", want)
		}
	}
	f("", "cdcd-shop")
	f("ours", "ours")
	f("ours", "theirs", "producer.override.client.id", "theirs")
}

// anyOwner lets whoever asks write.
type anyOwner struct{}

func (anyOwner) Confirm(context.Context) error { return nil }

func (anyOwner) Begin(context.Context, target.Claim) (target.Grant, error) {
	return target.Grant{Session: 1}, nil
}

// TestKafkaSink_OwnCluster: records and state of a connector with a Kafka cluster of its own
// are both there, and nothing of it is in the daemon's. Its brokers are not taken for those of
// others.
func TestKafkaSink_OwnCluster(t *testing.T) {
	daemons, own := kafkatest.Fake(t), kafkatest.Fake(t)
	open := KafkaSink(kafka.Config{Brokers: daemons.Brokers()}, "c")
	has := func(want *kafkatest.Cluster, props ...string) {
		t.Helper()
		cfg := parsed(t, append(props, "topic.creation.default.partitions", "1")...)
		out, err := open(t.Context(), cfg, target.Hooks{Health: func(error) {}, Committed: func(event.State) {}})
		if err != nil {
			t.Fatal(err)
		}
		defer out.Close()
		if err := out.(*kafka.Transactional).Takeover(t.Context(), anyOwner{}); err != nil {
			t.Fatal(err)
		}
		topic := &format.Topic{Name: "orders"}
		if err := errors.Join(
			out.Append(t.Context(), &format.Batch{Records: []format.Record{{Topic: topic}}}),
			out.Commit(t.Context(), event.State{N: 1}), out.Flush(t.Context()),
		); err != nil {
			t.Fatal(err)
		}
		for _, c := range []*kafkatest.Cluster{daemons, own} {
			for _, topic := range []string{"orders", target.StateTopic("shop")} {
				if there := c.Fake().TopicInfo(topic) != nil; there != (c == want) {
					t.Errorf("%q: %s is there: %v", props, topic, there)
				}
			}
		}
	}
	has(own, "producer.override.bootstrap.servers", strings.Join(own.Brokers(), ","))
	client, err := kgo.NewClient(kgo.SeedBrokers(own.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if _, err := kadm.NewClient(client).DeleteTopics(t.Context(), "orders", target.StateTopic("shop")); err != nil {
		t.Fatal(err)
	}
	has(daemons)
}

// TestParseConfig_OwnCluster: what is not said of it is as the daemon has it; signals come
// from where the records go.
func TestParseConfig_OwnCluster(t *testing.T) {
	base := kafka.Config{Brokers: []string{"daemon:9092"}, TLS: &tls.Config{ServerName: "daemon"}, SASL: kafka.SASL{Mechanism: "PLAIN", User: "daemon"}}
	f := func(brokers, user string, secure bool, props ...string) {
		t.Helper()
		c := parsed(t, append(props, "signal.enabled.channels", "kafka")...)
		for _, got := range []kafka.Config{c.Sink.Apply(base), c.Signals.Kafka.Apply(base)} {
			if got.Brokers[0] != brokers || got.SASL.User != user || (got.TLS != nil) != secure {
				t.Errorf("%q: %v, %s, %v", props, got.Brokers, got.SASL.User, got.TLS)
			}
		}
		if text := fmt.Sprintf("%v %+v %#v", c, c, c); strings.Contains(text, "s3cret") {
			t.Error("the password prints: " + text)
		}
	}
	const prefix = "producer.override."
	login := []string{prefix + "security.protocol", "SASL_PLAINTEXT", prefix + "sasl.mechanism", "SCRAM-SHA-512", prefix + "sasl.jaas.config", `x required username="own" password="s3cret";`}
	f("daemon:9092", "daemon", true)
	f("own:9092", "daemon", true, prefix+"bootstrap.servers", "own")
	f("daemon:9092", "own", false, login...)
	f("own:9092", "own", false, append(login, prefix+"bootstrap.servers", "own")...)
	f("own:9092", "", false, prefix+"bootstrap.servers", "own", prefix+"security.protocol", "PLAINTEXT")
	refused := func(want string, props ...string) {
		t.Helper()
		if _, _, err := config.Parse("shop", shop(props...)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%q: %v", props, err)
		}
	}
	refused("producer.override.security.protocol: is required if any ssl.* or sasl.* option is set", login[2:]...)
	refused("producer.override.bootstrap.servers: ", prefix+"bootstrap.servers", "own:x")
}

// TestReread_Kafka takes up a password that was changed, and no other cluster.
func TestReread_Kafka(t *testing.T) {
	settings := func(brokers, password string) config.Config {
		const prefix = "producer.override."
		return parsed(t, prefix+"bootstrap.servers", brokers, prefix+"security.protocol", "SASL_PLAINTEXT", prefix+"sasl.mechanism", "PLAIN",
			prefix+"sasl.jaas.config", `x required username="u" password="`+password+`";`, "signal.enabled.channels", "kafka")
	}
	c := testRunner(settings("own", "old"), Deps{Metrics: NewMetrics("shop", nil), Reread: func() (config.Config, error) { return settings("other", "new"), nil }})
	c.lastErr = ErrUnavailable
	if err := c.reloadCredentials(); err != nil {
		t.Fatal(err)
	}
	for _, got := range []kafka.Config{c.cfg.Sink.Apply(kafka.Config{}), c.cfg.Signals.Kafka.Apply(kafka.Config{})} {
		if got.Brokers[0] != "own:9092" || got.SASL.Password != "new" {
			t.Errorf("%v, %s", got.Brokers, got.SASL.Password)
		}
	}
}
