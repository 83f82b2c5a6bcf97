package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/segmentio/kafka-go/sasl"
	"github.com/segmentio/kafka-go/sasl/plain"
	"github.com/segmentio/kafka-go/sasl/scram"
	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/base/relogin"
	"cdcd/internal/problem"
	"cdcd/sink/login"
)

// Config holds the connection and producer settings. Every field except Brokers is optional.
type Config struct {
	Brokers  []string    // bootstrap addresses, as host:port
	ClientID string      // used in broker logs and quotas; default "cdcd"
	TLS      *tls.Config // nil disables TLS
	// Trusted returns the root CAs for each new TLS connection. If it is nil, TLS.RootCAs is
	// used.
	Trusted func() (*x509.CertPool, error)
	SASL    SASL
	// Seen caches discovered broker addresses, so that a reopened sink can connect even if all
	// bootstrap brokers are gone. It may be nil.
	Seen *Brokers
	// Dial opens connections in place of a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	Compression     Compression
	BatchSize       int           // bytes per batch, after compression; default 1 MiB
	Linger          time.Duration // how long a batch waits to fill; 0 sends as soon as the broker is free
	MaxRequestBytes int           // bytes per Produce request; default 4 MiB
	BufferBytes     int64         // limit on buffered bytes; default 32 MiB
	Topics          TopicDefaults

	// RequestTimeout limits each request to a broker. The default is 15 s.
	RequestTimeout time.Duration
	// DeliveryTimeout is how long a record is retried before the sink fails. Zero means no
	// limit, so the sink survives any Kafka outage.
	DeliveryTimeout time.Duration

	Logger *zap.Logger
	Events Events
	// OnCommit is called with each source position passed to Commit, once Kafka has
	// acknowledged all records before it. It is called in order from one goroutine, and must
	// not call Flush or Close.
	OnCommit func(event.State)

	// discardsUnsent makes a close or a crash reset the connections. The operating system would otherwise
	// deliver their requests when a network outage ends, after the records of the next session.
	discardsUnsent bool
}

// TopicDefaults holds the settings for creating missing topics.
type TopicDefaults struct {
	AutoCreate  bool
	Partitions  int32             // 0 uses the broker's num.partitions
	Replication int16             // 0 uses the broker's default.replication.factor
	Configs     map[string]string // topic settings such as cleanup.policy
	// Groups replace the settings above for some data topics. The first match applies.
	Groups []TopicGroup
	// Streams lists the topics of stream contracts. The sink refuses to write to them, or to
	// create them, with compaction.
	Streams []string
	// Compacts, if set, chooses the cleanup.policy of a topic whose group has none. It is compact
	// if the function returns true, the topic's first record has a key, and the topic is not one of
	// Streams. Otherwise it is delete.
	Compacts func(topic string) bool
}

// TopicGroup holds the complete settings for creating some of the topics. Its fields have the
// same meaning as those of [TopicDefaults].
type TopicGroup struct {
	Name        string
	Matches     func(topic string) (bool, error)
	Partitions  int32
	Replication int16
	Configs     map[string]string
}

// findGroup returns the first group that matches a data topic, or else the default group.
func (d TopicDefaults) findGroup(topic string) (TopicGroup, error) {
	for _, g := range d.Groups {
		if matches, err := g.Matches(topic); err != nil {
			return g, fmt.Errorf("%w %s: %w", errTopicGroup, g.Name, err)
		} else if matches {
			return g, nil
		}
	}
	return TopicGroup{Name: defaultGroup, Partitions: d.Partitions, Replication: d.Replication, Configs: d.Configs}, nil
}

// creationGroup returns the group with which to create a data topic.
func (d TopicDefaults) creationGroup(topic string, keyless bool) (TopicGroup, error) {
	g, err := d.findGroup(topic)
	if err != nil {
		return g, err
	}
	if d.compactsStream(topic, g.Configs["cleanup.policy"]) {
		return g, fmt.Errorf("%w; put the topic in another group, or change topic.creation.%s.cleanup.policy", errCompactedStream, g.Name)
	}
	return d.withPolicy(g, topic, keyless), nil
}

// withPolicy applies d.Compacts to the settings of a topic.
func (d TopicDefaults) withPolicy(g TopicGroup, topic string, keyless bool) TopicGroup {
	if d.Compacts == nil || g.Configs["cleanup.policy"] != "" {
		return g
	}
	configs := map[string]string{"cleanup.policy": "delete"}
	if !keyless && d.Compacts(topic) && !slices.Contains(d.Streams, topic) {
		// The rows must survive if a table loses its key, and the operator disables compaction.
		configs = map[string]string{"cleanup.policy": "compact", "retention.ms": "-1"}
	}
	maps.Copy(configs, g.Configs)
	g.Configs = configs
	return g
}

func (d TopicDefaults) compactsStream(topic, policy string) bool {
	return strings.Contains(policy, "compact") && slices.Contains(d.Streams, topic)
}

var errCompactedStream = problem.New("contract.compacted-stream", "a stream contract requires cleanup.policy=delete, because compaction would keep only the last event of each key")

const defaultGroup = "default"

var errTopicGroup = problem.New("config.topic-group", "cannot evaluate topic creation group")

// maxPartitions returns the largest configured partition count, and at least 1.
func (d TopicDefaults) maxPartitions() int {
	n := max(1, d.Partitions)
	for _, g := range d.Groups {
		n = max(n, g.Partitions)
	}
	return int(n)
}

// SASL holds the authentication settings. The zero value disables SASL.
type SASL struct {
	Mechanism string // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM or GSSAPI
	User      string // used by PLAIN and SCRAM
	Password  string
	OAuth     *login.OAuth   // used by OAUTHBEARER
	AWS       *login.AWS     // used by AWS_MSK_IAM
	GSSAPI    sasl.Mechanism // the Kerberos login, which [ParseProperties] creates

	keeper *relogin.Keeper[SASL] // see WithReload
}

// NewMechanism returns the configured mechanism, or nil if SASL is disabled.
func (s SASL) NewMechanism() (sasl.Mechanism, error) {
	switch s.Mechanism {
	case "":
		return nil, nil
	case "PLAIN":
		return plain.Mechanism{Username: s.User, Password: s.Password}, nil
	case "SCRAM-SHA-256":
		return newScram(scram.SHA256, s.User, s.Password)
	case "SCRAM-SHA-512":
		return newScram(scram.SHA512, s.User, s.Password)
	case "OAUTHBEARER":
		if s.OAuth != nil {
			return oauthBearer(s.OAuth), nil
		}
	case "GSSAPI":
		if s.GSSAPI != nil {
			return s.GSSAPI, nil
		}
	case "AWS_MSK_IAM":
		if s.AWS != nil {
			return mskIAM(s.AWS), nil
		}
	}
	return nil, failure().New("sink: the SASL mechanism is not one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM, GSSAPI")
}

func (c Config) withDefaults() (Config, error) {
	if len(c.Brokers) == 0 {
		return c, failure().New("sink: no Kafka brokers configured")
	}
	if _, err := newCompressor(c.Compression); err != nil {
		return c, err
	}
	setDefault(&c.ClientID, "cdcd")
	setDefault(&c.BatchSize, 1<<20)
	setDefault(&c.MaxRequestBytes, 4<<20)
	setDefault(&c.BufferBytes, 32<<20)
	setDefault(&c.RequestTimeout, 15*time.Second)
	setDefault(&c.Topics.Partitions, -1)
	setDefault(&c.Topics.Replication, -1)
	if c.Logger == nil {
		c.Logger = zap.NewNop()
	}
	if c.OnCommit == nil {
		c.OnCommit = func(event.State) {}
	}
	c.Events = c.Events.withDefaults()
	return c, nil
}

// setDefault assigns value to *field if *field is zero.
func setDefault[T comparable](field *T, value T) {
	*field = cmp.Or(*field, value)
}
