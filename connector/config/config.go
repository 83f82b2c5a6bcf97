package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/base/java"
	"cdcd/internal/base/relogin"
	"cdcd/internal/cloud/awsauth"
	"cdcd/internal/problem"
	"cdcd/internal/verify/repair"
	"cdcd/sink/format"
	"cdcd/sink/kafka"
	"cdcd/source"
)

// Config is a connector's parsed configuration. It is safe to print, because secrets are
// masked.
type Config struct {
	Name   string
	Flavor event.Flavor

	Host           string
	Port           uint16
	Servers        *source.ServerList // nil unless database.hostname is a list; Host and Port are its first entry
	User           string
	Password       property.Secret
	IAM            *awsauth.RDS                        // nil unless logins use IAM tokens
	Keeper         *relogin.Keeper[source.Credentials] // see [source.Config.Keeper]
	ServerID       uint32                              // the connector's server ID as a replica
	TLS            source.TLS
	KeyInClear     bool // a login may fetch the server's RSA key without TLS
	ConnectTimeout time.Duration
	QueryTimeout   time.Duration // 0 disables the timeout
	// LimitSignalSQL applies QueryTimeout to a signal's filter. The default timeout does not apply,
	// because a valid filter may scan a large table for hours.
	LimitSignalSQL bool
	// InitialStatements run on every connection except the binlog connection. They may contain
	// sensitive values and are never logged.
	InitialStatements []string

	// MarksFailedTables is set by cdcd.table.failure.handling.mode=mark.
	MarksFailedTables bool

	Snapshot      SnapshotConfig
	Signals       SignalConfig
	Filter        *Filter
	Sources       Sources
	Format        format.Config // record encoding; the caller sets RunID and Clock
	Sink          SinkOverrides
	Topics        kafka.TopicDefaults
	Heartbeat     HeartbeatConfig
	Notifications NotificationConfig
	SchemaChanges SchemaChangeConfig
	Delivery      Delivery
	Oversize      Oversize
	Large         LargeConfig
	Archive       *archive.Config // nil unless cdcd.archive.enabled is true
	EventIDs      bool            // add the headers cdcd.gtid and cdcd.seq
	Revisions     bool            // add the headers cdcd.revision and cdcd.stream
	// TransactionTopic is the name, without the topic prefix, of the topic for BEGIN and END
	// events. If it is empty, transaction metadata is disabled.
	TransactionTopic string
	// TransactionTimeout is the Kafka transaction timeout; 0 selects the sink's default.
	TransactionTimeout time.Duration
	CommitInterval     time.Duration // minimum time between Kafka transactions; 0 disables pacing
	ClassicProtocol    bool          // always use Kafka's original transaction protocol
	QueueBytes         int64         // max.queue.size.in.bytes; 0 selects the default

	// SinkType is cdcd.sink.type. It and the next three fields are zero for Kafka.
	SinkType             string
	SinkOptions          map[string]property.Secret // the properties below cdcd.sink.<type>.
	TextKeys, TextValues bool                       // the converter writes UTF-8 text

	MetricTags map[string]string // extra labels for the connector's metrics

	UnknownTables FailureMode // inconsistent.schema.handling.mode
	DamagedRows   FailureMode // event.processing.failure.handling.mode

	MaxDeadLetters int64 // cdcd.dead.letter.max.consecutive

	SourceLogsCascades bool // cdcd.source.logs.cascades
	Repair             repair.Policy

	ContractText string // cdcd.contracts; Format.Contracts holds the parsed contracts

	// Keys selects the encoding of record keys: that of cdcd 0.2 or of Debezium. It is empty if
	// cdcd.key.compatibility=auto. The connector then chooses at startup, based on its stored
	// state, and Config.Format initially holds Debezium's encoding.
	Keys event.KeyVersion

	// legacy is the record format that cdcd 0.2 would use. It is nil if Format is the same.
	legacy  *legacyVariant
	routing func() (string, bool) // see Routing; a function, so that fmt cannot print a secret
	drops   func() (string, bool) // see DropOptions
	rules   func() (string, bool) // see ColumnRules
	// userReference is the unresolved ${…} reference in database.user. Login errors show it
	// instead of the user name.
	userReference string
}

// Delivery selects whether records and the position are written in Kafka transactions.
type Delivery string

// The values of exactly.once.support.
const (
	Required  Delivery = "required"  // exactly once; fail if the brokers do not support it
	Requested Delivery = "requested" // exactly once if the brokers support it
	Disabled  Delivery = "disabled"  // at least once
)

// Oversize selects how to handle a source transaction that would exceed the Kafka transaction
// timeout.
type Oversize string

// The values of cdcd.transaction.oversize.
const (
	FailOversize  Oversize = "fail"
	SplitOversize Oversize = "split" // split it across several Kafka transactions
)

// Parse parses a connector's properties. The error lists every problem. Errors and warnings
// contain no secrets. References such as ${env:NAME} are resolved on each call, so a restarted
// connector picks up changed secrets.
func Parse(name string, props map[string]string) (Config, []property.Warning, error) {
	return Worker{}.ParseConfig(name, props)
}

// parse builds a Config and returns the parser that holds it. The Config is invalid if the
// parser has errors. Pass [property.Parse] or [property.Inspect] to read the properties.
func parse(name string, g mergedProps, read func(map[string]string) (property.Values, []property.Warning, error)) *parser {
	v, warnings, err := read(g.props)
	p := &parser{merged: g, v: v, warnings: warnings, errs: []error{err}}
	keys := keyVersion(v)
	p.legacy = keys == event.LegacyKeys
	c := Config{
		Name:          name,
		Keys:          keys,
		Flavor:        flavorOfClass(v.Text("connector.class")),
		Filter:        newFilter(v),
		Sources:       p.parseSources(),
		Topics:        p.parseTopicDefaults(),
		Sink:          p.parseSinkOverrides(),
		Heartbeat:     p.parseHeartbeat(),
		Notifications: p.parseNotifications(),
		Signals:       p.parseSignals(),
		SchemaChanges: SchemaChangeConfig{
			Publish:       v.Bool("include.schema.changes"),
			OnlyTables:    v.Bool("schema.history.internal.store.only.captured.tables.ddl"),
			OnlyDatabases: v.Bool("schema.history.internal.store.only.captured.databases.ddl"),
		},
		Delivery:           Delivery(v.Choice("exactly.once.support")),
		Oversize:           Oversize(v.Choice("cdcd.transaction.oversize")),
		CommitInterval:     v.Duration("cdcd.commit.interval.ms"),
		ClassicProtocol:    v.Choice("cdcd.transaction.protocol") == "classic",
		EventIDs:           v.Bool("cdcd.event.headers"),
		Revisions:          v.Bool("cdcd.revision.headers"),
		TransactionTimeout: v.Duration("producer.override.transaction.timeout.ms"),
		QueueBytes:         v.Int("max.queue.size.in.bytes"),
		SourceLogsCascades: v.Bool("cdcd.source.logs.cascades"),
		MetricTags:         p.metricTags(),
		UnknownTables:      failureMode(v.Choice("inconsistent.schema.handling.mode")),
		DamagedRows:        failureMode(v.Choice("event.processing.failure.handling.mode")),
	}
	if v.Bool("provide.transaction.metadata") {
		c.TransactionTopic = v.Text("topic.transaction")
	}
	c.Signals.Kafka = c.Signals.Kafka.withProducerDefaults(c.Sink.Kafka)
	p.parseConnection(&c)
	p.checkConnectorOptions()
	c.Snapshot = p.parseSnapshot(c.Flavor)
	c.Format = p.parseFormat(&c)
	p.parseDeadLetters(&c)
	p.parseContracts(&c)
	c.Filter.lineage.Rules = p.parseHiding(&c)
	c.Large = p.parseLarge(&c)
	p.parseCompaction(&c)
	c.MarksFailedTables = p.v.Choice("cdcd.table.failure.handling.mode") == "mark"
	p.parseSinkType(&c)
	c.Repair = p.parseRepair(&c)
	p.reportDeferred()
	c.legacy, c.routing = p.legacyVariant(&c), encodeProperties(v, namingProperties)
	c.drops, c.rules = encodeProperties(v, dropProperties), encodeColumnRules(v, c.Format.Mappers)
	p.config = c
	return p
}

// flavorOfClass returns the server flavor for a connector class name.
func flavorOfClass(class string) event.Flavor {
	if strings.Contains(strings.ToLower(class), "mariadb") {
		return event.MariaDB
	}
	return event.MySQL
}

// parser builds a Config from property values and collects errors and warnings.
type parser struct {
	merged   mergedProps
	v        property.Values
	config   Config
	warnings []property.Warning
	errs     []error
	used     []string // the options whose deferred errors apply
	// patterns limits the total size of the regular expressions that [property.Parse] does not
	// check, such as those of transforms.
	patterns java.PatternBudget

	legacy         bool               // encode record keys as cdcd 0.2 did
	keyDifferences []property.Warning // settings whose records differ from those of cdcd 0.2
}

func (p *parser) fail(name, format string, args ...any) {
	if p.v.Wrong(name) {
		return // the property already has an error
	}
	p.errs = append(p.errs, property.Error{Name: property.PublicName(name), Text: p.v.Redact(name, fmt.Sprintf(format, args...)), Code: problem.CodeAmong(args)})
}

func (p *parser) warn(name, text string) {
	p.warnings = append(p.warnings, property.Warning{Name: name, Text: p.v.Redact(name, text)})
}

// isConfigured reports whether a property has a value, even an invalid or unresolved one.
func (p *parser) isConfigured(name string) bool { return p.v.Set(name) || p.v.Wrong(name) }

// use marks an option as used for reportDeferred, and returns its name.
func (p *parser) use(name string) string {
	p.used = append(p.used, name)
	return name
}

// reportDeferred reports an invalid option as an error if it is used, and otherwise as a warning.
func (p *parser) reportDeferred() {
	for _, e := range p.v.Deferred() {
		if slices.Contains(p.used, e.Name) {
			p.errs = append(p.errs, e)
		} else {
			p.warn(e.Name, "has no effect in this configuration, and is invalid: "+e.Text)
		}
	}
}

func (p *parser) parseConnection(c *Config) {
	v := p.v
	p.parseServers(c)
	c.User, c.userReference = v.Text("database.user"), v.Reference("database.user")
	c.Password = v.Secret("database.password")
	c.ServerID = uint32(v.Int("database.server.id"))
	if id := v.Int("database.server.id"); id != int64(c.ServerID) {
		p.warn("database.server.id", fmt.Sprintf("exceeds 32 bits and is truncated to %d, as in Debezium", c.ServerID))
	}
	c.KeyInClear = v.Bool("driver.allowPublicKeyRetrieval") || v.Bool("database.allowPublicKeyRetrieval")
	c.ConnectTimeout = v.Duration("connect.timeout.ms")
	c.QueryTimeout, c.LimitSignalSQL = v.Duration("database.query.timeout.ms"), v.Set("database.query.timeout.ms")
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
	c.IAM = p.parseIAM(c)
}

// SchemaChangeConfig selects the DDL statements to publish.
type SchemaChangeConfig struct {
	Publish       bool // publish DDL to the topic named by topic.prefix
	OnlyTables    bool // publish only DDL for captured tables
	OnlyDatabases bool // publish only DDL for captured databases
}
