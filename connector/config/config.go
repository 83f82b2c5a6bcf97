package config

import (
	"fmt"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/sink/format"
	"cdcd/sink/kafka"
	"cdcd/source"
)

// Config is a connector's configuration after Debezium's names were read. It
// may be printed: secrets print as such.
type Config struct {
	Name   string
	Flavor event.Flavor

	Host           string
	Port           uint16
	User           string
	Password       property.Secret
	ServerID       uint32 // our id as a replica
	TLS            source.TLS
	KeyInClear     bool // a login may fetch the server's RSA key without TLS
	ConnectTimeout time.Duration
	QueryTimeout   time.Duration // 0 for none
	// InitialStatements run on every connection for statements, and on none that
	// follows the binlog. They may hold values, and are never logged.
	InitialStatements []string

	Snapshot      SnapshotConfig
	Signals       SignalConfig
	Filter        *Filter
	Sources       Sources
	Format        format.Config // without RunID and Clock
	Sink          SinkOverrides
	Topics        kafka.TopicDefaults
	Heartbeat     HeartbeatConfig
	Notifications NotificationConfig
	SchemaChanges SchemaChangeConfig
	Delivery      Delivery
	Oversize      Oversize
	EventIDs      bool // headers cdcd.gtid and cdcd.seq
	Revisions     bool // headers cdcd.revision and cdcd.stream
	// TransactionTopic is where BEGIN and END of transactions go, after the
	// prefix; "" leaves transaction metadata out.
	TransactionTopic string
	// TransactionTimeout bounds a Kafka transaction; 0 for the sink's default.
	TransactionTimeout time.Duration
	ClassicProtocol    bool  // of Kafka transactions, whatever the brokers show
	QueueBytes         int64 // bound of what is read ahead, 0 for the default

	MetricTags map[string]string // labels of the connector's metrics, by name

	UnknownTables FailureMode // inconsistent.schema.handling.mode
	DamagedRows   FailureMode // event.processing.failure.handling.mode

	// Keys is the value of cdcd.key.compatibility. It is empty for auto: Format then has
	// Debezium's keys, and the connector decides from its stored state.
	Keys event.KeyVersion

	legacy        *legacyVariant // nil if release 0.2 had the same printers and transforms
	userReference string         // the references in database.user, for messages
}

// Delivery says whether records and position are written in Kafka transactions.
type Delivery string

// The modes of delivery: the values of exactly.once.support.
const (
	Required  Delivery = "required"  // exactly once, or not at all
	Requested Delivery = "requested" // exactly once where the brokers can
	Disabled  Delivery = "disabled"  // at least once
)

// Oversize says what becomes of a transaction that takes longer than one of Kafka
// may.
type Oversize string

// The values of cdcd.transaction.oversize.
const (
	FailOversize  Oversize = "fail"
	SplitOversize Oversize = "split" // readers see it in parts
)

// Parse reads a connector's properties. The error lists every problem;
// no secret is in it, nor in a warning. References to secrets are read now, so
// that a connector that is started again sees a changed one.
func Parse(name string, props map[string]string) (Config, []property.Warning, error) {
	return Worker{}.ParseConfig(name, props)
}

// parse reads a configuration, by [property.Parse] or [property.Inspect]. Where there are
// errors the config is not to be used.
func parse(name string, g mergedProps, read func(map[string]string) (property.Values, []property.Warning, error)) *parser {
	v, warnings, err := read(g.props)
	p := &parser{given: g, v: v, warnings: warnings, errs: []error{err}}
	keys := keyVersion(v)
	p.legacy = keys == event.LegacyKeys
	c := Config{
		Name:          name,
		Keys:          keys,
		Flavor:        flavor(v.Text("connector.class")),
		Filter:        newFilter(v),
		Sources:       p.sources(),
		Topics:        p.topics(),
		Sink:          p.sink(),
		Heartbeat:     p.heartbeat(),
		Notifications: p.notifications(),
		Signals:       p.signals(),
		SchemaChanges: SchemaChangeConfig{
			Publish:       v.Bool("include.schema.changes"),
			OnlyTables:    v.Bool("schema.history.internal.store.only.captured.tables.ddl"),
			OnlyDatabases: v.Bool("schema.history.internal.store.only.captured.databases.ddl"),
		},
		Delivery:           Delivery(v.Choice("exactly.once.support")),
		Oversize:           Oversize(v.Choice("cdcd.transaction.oversize")),
		ClassicProtocol:    v.Choice("cdcd.transaction.protocol") == "classic",
		EventIDs:           v.Bool("cdcd.event.headers"),
		Revisions:          v.Bool("cdcd.revision.headers"),
		TransactionTimeout: v.Duration("producer.override.transaction.timeout.ms"),
		QueueBytes:         v.Int("max.queue.size.in.bytes"),
		MetricTags:         p.metricTags(),
		UnknownTables:      failureMode(v.Choice("inconsistent.schema.handling.mode")),
		DamagedRows:        failureMode(v.Choice("event.processing.failure.handling.mode")),
	}
	if v.Bool("provide.transaction.metadata") {
		c.TransactionTopic = v.Text("topic.transaction")
	}
	c.Signals.Kafka = c.Signals.Kafka.beside(c.Sink.Kafka)
	p.server(&c)
	p.checkConnectorOptions()
	c.Snapshot = p.snapshot(c.Flavor)
	c.Format = p.format(&c)
	c.legacy = p.legacyVariant(&c)
	p.config = c
	return p
}

// flavor tells the connectors apart by the name of their class.
func flavor(class string) event.Flavor {
	if strings.Contains(strings.ToLower(class), "mariadb") {
		return event.MariaDB
	}
	return event.MySQL
}

// parser gathers what is wrong while values become a Config.
type parser struct {
	given    mergedProps
	v        property.Values
	config   Config
	warnings []property.Warning
	errs     []error
	patterns java.PatternBudget // limits the patterns that the property table does not check

	legacy         bool               // build the keys of release 0.2
	keyDifferences []property.Warning // the arguments of the calls of legacyKeys
}

func (p *parser) fail(name, format string, args ...any) {
	if p.v.Wrong(name) {
		return // one cause, one error
	}
	p.errs = append(p.errs, property.Error{Name: property.PublicName(name), Text: p.v.Redact(name, fmt.Sprintf(format, args...))})
}

func (p *parser) warn(name, text string) {
	p.warnings = append(p.warnings, property.Warning{Name: name, Text: p.v.Redact(name, text)})
}

func (p *parser) server(c *Config) {
	v := p.v
	c.Host = strings.Trim(v.Text("database.hostname"), "[] ")
	c.Port = uint16(v.Int("database.port"))
	c.User, c.userReference = v.Text("database.user"), v.Reference("database.user")
	c.Password = v.Secret("database.password")
	c.ServerID = uint32(v.Int("database.server.id"))
	if id := v.Int("database.server.id"); id != int64(c.ServerID) {
		p.warn("database.server.id", fmt.Sprintf("has more than 32 bits: the server sees %d, as from Debezium", c.ServerID))
	}
	c.KeyInClear = v.Bool("driver.allowPublicKeyRetrieval") || v.Bool("database.allowPublicKeyRetrieval")
	c.ConnectTimeout = v.Duration("connect.timeout.ms")
	c.QueryTimeout = v.Duration("database.query.timeout.ms")
	c.InitialStatements = source.SplitStatements(v.Text("database.initial.statements"))
	c.TLS = source.TLS{
		Trust: v.Text("database.ssl.truststore"), TrustPassword: v.Secret("database.ssl.truststore.password"),
		Identity: v.Text("database.ssl.keystore"), IdentityPassword: v.Secret("database.ssl.keystore.password"),
	}
	mode, err := source.ParseTLSMode(c.Flavor, v.Choice("database.ssl.mode"))
	if err != nil {
		p.fail("database.ssl.mode", "%v", err)
	}
	c.TLS.Mode = mode
}

func (p *parser) topics() kafka.TopicDefaults {
	t := kafka.TopicDefaults{
		AutoCreate:  p.v.Bool("topic.creation.enable"),
		Partitions:  int32(p.v.Int("topic.creation.default.partitions")),
		Replication: int16(p.v.Int("topic.creation.default.replication.factor")),
		Configs:     p.v.Under("topic.creation.default."),
	}
	for _, name := range []string{"partitions", "replication.factor", "include", "exclude"} {
		delete(t.Configs, name)
	}
	for name, n := range map[string]int64{"partitions": int64(t.Partitions), "replication.factor": int64(t.Replication)} {
		if n == 0 && p.v.Set("topic.creation.default."+name) {
			p.fail("topic.creation.default."+name, "want a number from 1, or -1 for the broker's default")
		}
	}
	return t
}

// SchemaChangeConfig says which statements are published.
type SchemaChangeConfig struct {
	Publish       bool // on the topic that is named as the prefix
	OnlyTables    bool // those that touch captured tables
	OnlyDatabases bool // those of captured databases
}
