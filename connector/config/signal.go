package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/schema"
	"cdcd/sink/kafka"
	"cdcd/source"
)

// SignalConfig configures a connector's signal channels and incremental snapshots.
type SignalConfig struct {
	// Table is the signal table, or zero if there is none. It holds signals and the watermarks
	// of incremental snapshots, and is always captured; see [Filter.Signals].
	Table  schema.ID
	Source bool // read signals from Table (the "source" channel)
	Kafka  SignalTopic
	File   string        // the signal file; empty if disabled
	Poll   time.Duration // the poll interval for the signal topic and file

	Chunk      int // rows that an incremental snapshot reads at a time, at least 1
	Watermarks Watermarks
	ReadOnly   ReadOnly
}

// SignalTopic configures the Kafka signal channel. The zero value disables it.
type SignalTopic struct {
	Name    string        // the topic name; empty if the channel is disabled
	Key     string        // the record key that addresses this connector: topic.prefix
	Brokers []string      // bootstrap brokers; nil selects the producer's
	Wait    time.Duration // the poll timeout; 0 returns immediately
	// Secure returns the consumer's TLS and SASL settings. If it is nil, the sink's settings
	// apply. It is a function so that fmt cannot print the credentials.
	Secure func() kafka.Config
}

// Apply returns the Kafka settings for the signal consumer. It starts from the producer's
// settings c, and overrides the brokers and security settings if t specifies them.
func (t SignalTopic) Apply(c kafka.Config) kafka.Config {
	o := KafkaOverride{Brokers: t.Brokers}
	if t.Secure != nil {
		o.Secure = new(t.Secure())
	}
	return o.apply(c)
}

// withProducerDefaults fills in unset brokers and security settings from the connector's
// producer overrides.
func (t SignalTopic) withProducerDefaults(o *KafkaOverride) SignalTopic {
	if o != nil && t.Brokers == nil {
		t.Brokers = o.Brokers
	}
	if o != nil && t.Secure == nil && o.Secure != nil {
		t.Secure = func() kafka.Config { return *o.Secure }
	}
	return t
}

// Watermarks selects how an incremental snapshot marks the end of a chunk in the signal table.
type Watermarks string

// The values of incremental.snapshot.watermarking.strategy.
const (
	InsertInsert Watermarks = "insert_insert" // insert a closing watermark row
	InsertDelete Watermarks = "insert_delete" // delete the opening watermark row
)

// ReadOnly selects whether incremental snapshots avoid writing to the server.
type ReadOnly string

// The values of read.only.
const (
	ReadOnlyUnset ReadOnly = ""
	ReadOnlyTrue  ReadOnly = "true"
	ReadOnlyFalse ReadOnly = "false"
)

// ReadOnlyFor reports whether incremental snapshots avoid writing watermarks to the server. If
// read.only is unset, this is true for MariaDB and for MySQL with GTIDs, because those servers
// can report which transactions a query saw.
func (s SignalConfig) ReadOnlyFor(info source.ServerInfo) bool {
	if s.ReadOnly != ReadOnlyUnset {
		return s.ReadOnly == ReadOnlyTrue
	}
	return info.TracksSnapshots()
}

// parseSignals reads the properties of signals and incremental snapshots.
func (p *parser) parseSignals() SignalConfig {
	v := p.v
	s := SignalConfig{
		Table:      signalTable(v),
		Poll:       v.Duration("signal.poll.interval.ms"),
		Chunk:      int(v.Int("incremental.snapshot.chunk.size")),
		Watermarks: Watermarks(v.Choice("incremental.snapshot.watermarking.strategy")),
	}
	if v.Set("read.only") {
		s.ReadOnly = ReadOnlyFalse
		if v.Bool("read.only") {
			s.ReadOnly = ReadOnlyTrue
		}
	}
	if IsSystemDatabase(s.Table.Database) {
		p.fail("signal.data.collection", "the signal table must be in a user database, because system databases are never captured")
	}
	channels := p.signalChannels()
	s.Source = slices.Contains(channels, "source") && s.Table != schema.ID{}
	if slices.Contains(channels, "kafka") {
		s.Kafka = p.signalTopic()
	}
	if slices.Contains(channels, "file") {
		if s.File = strings.TrimSpace(v.Text("signal.file")); s.File == "" {
			p.fail("signal.file", "is empty, but the file signal channel requires a path")
		}
	}
	return s
}

// signalChannels returns the enabled channels in lower case. It warns about channels that
// require a Java process.
func (p *parser) signalChannels() []string {
	var names []string
	for _, name := range p.v.List("signal.enabled.channels") {
		name = strings.ToLower(name)
		if name == "jmx" || name == "in-process" {
			p.warn("signal.enabled.channels", name+" has no effect: send signals over HTTP, with POST /connectors/<name>/signals, which is always on")
		}
		names = append(names, name)
	}
	return names
}

func (p *parser) signalTopic() SignalTopic {
	prefix := p.v.Text("topic.prefix")
	t := SignalTopic{
		Name:    cmp.Or(strings.TrimSpace(p.v.Text("signal.kafka.topic")), prefix+"-signal"),
		Key:     prefix,
		Brokers: p.v.List("signal.kafka.bootstrap.servers"),
		Wait:    p.v.Duration("signal.kafka.poll.timeout.ms"),
	}
	if own := p.kafkaSecurity("signal.consumer."); own != nil {
		t.Secure = func() kafka.Config { return *own }
	}
	return t
}

// keepReleasedSignalLogin removes the options that cdcd 0.3 ignores, if the signal consumer has a
// login without them.
func (p *parser) keepReleasedSignalLogin(prefix string, props map[string]string) map[string]string {
	released := maps.Clone(props)
	var ignored []string
	for name := range props {
		if strings.HasPrefix(name, "sasl.kerberos.") || strings.HasPrefix(name, "sasl.oauthbearer.assertion.") {
			ignored = append(ignored, name)
			delete(released, name)
		}
	}
	if len(ignored) == 0 {
		return props
	}
	if c, err := kafka.ParseProperties(prefix, released); err != nil || c.SASL.GSSAPI != nil {
		for _, name := range property.KafkaSecurity() {
			p.use(prefix + name)
		}
		return props
	}
	p.warn(prefix+slices.Min(ignored), "has no effect, because the signal consumer uses another login, such as a client secret; remove that login to use this one")
	return released
}

// signalTable returns the signal table, or the zero ID if none is configured.
func signalTable(v property.Values) schema.ID {
	id := parseTableName(strings.TrimSpace(v.Text("signal.data.collection")))
	return schema.ID{Database: strings.TrimSpace(id.Database), Name: strings.TrimSpace(id.Name)}
}
