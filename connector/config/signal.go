package config

import (
	"slices"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/schema"
	"cdcd/sink/kafka"
	"cdcd/source"
)

// SignalConfig says how signals reach a connector, and how incremental snapshots, which
// they ask for, read.
type SignalConfig struct {
	// Table holds signals in its rows, and what incremental snapshots write where they
	// write; zero for none. It is captured, see [Filter.Signals].
	Table  schema.ID
	Source bool // rows of Table are signals
	Kafka  SignalTopic
	File   string        // "" for no file
	Poll   time.Duration // how often Kafka and the file are looked at

	Chunk      int // rows that an incremental snapshot reads at a time, at least 1
	Watermarks Watermarks
	ReadOnly   ReadOnly
}

// SignalTopic is the topic of signals. The zero value is none.
type SignalTopic struct {
	Name    string        // "" for no topic
	Key     string        // of the records that are for this connector: the topic prefix
	Brokers []string      // nil for those of the sink
	Wait    time.Duration // for a record, when it is looked at; 0 for not at all
	// Secure is how to connect where that is not as the sink does, nil where it is. It
	// is a function, since fmt prints one as an address.
	Secure func() kafka.Config
}

// Apply returns the sink's settings as the reader of the topic needs them.
func (t SignalTopic) Apply(c kafka.Config) kafka.Config {
	if t.Brokers != nil {
		c.Brokers, c.Seen = t.Brokers, nil
	}
	if t.Secure != nil {
		own := t.Secure()
		c.TLS, c.Trusted, c.SASL = own.TLS, own.Trusted, own.SASL
	}
	return c
}

// beside returns the topic as it is read where the records go to a cluster of the
// connector's own.
func (t SignalTopic) beside(o *KafkaOverride) SignalTopic {
	if o != nil && t.Brokers == nil {
		t.Brokers = o.Brokers
	}
	if o != nil && t.Secure == nil && o.Secure != nil {
		t.Secure = func() kafka.Config { return *o.Secure }
	}
	return t
}

// Watermarks says how the end of a window is marked in the table of signals.
type Watermarks string

// The values of incremental.snapshot.watermarking.strategy.
const (
	InsertInsert Watermarks = "insert_insert" // by another row
	InsertDelete Watermarks = "insert_delete" // by deleting the row of the beginning
)

// ReadOnly says whether incremental snapshots do without writing to the server.
type ReadOnly string

// The values of read.only.
const (
	ReadOnlyUnset ReadOnly = ""
	ReadOnlyTrue  ReadOnly = "true"
	ReadOnlyFalse ReadOnly = "false"
)

// ReadOnlyFor tells whether incremental snapshots of a server do without writing to it:
// unless configured, where GTIDs, or MariaDB, say what a query saw.
func (s SignalConfig) ReadOnlyFor(info source.ServerInfo) bool {
	if s.ReadOnly != ReadOnlyUnset {
		return s.ReadOnly == ReadOnlyTrue
	}
	return info.TracksSnapshots()
}

// signals reads the properties of signals and incremental snapshots.
func (p *parser) signals() SignalConfig {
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
		p.fail("signal.data.collection", "the server's own schemas are never captured")
	}
	channels := p.signalChannels()
	s.Source = slices.Contains(channels, "source") && s.Table != schema.ID{}
	if slices.Contains(channels, "kafka") {
		s.Kafka = p.signalTopic()
	}
	if slices.Contains(channels, "file") {
		if s.File = strings.TrimSpace(v.Text("signal.file")); s.File == "" {
			p.fail("signal.file", "is empty")
		}
	}
	return s
}

// signalChannels are the names of the channels, in lower case. Those of a Java process
// are not there.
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
		Name:    strings.TrimSpace(p.v.Text("signal.kafka.topic")),
		Key:     prefix,
		Brokers: p.v.List("signal.kafka.bootstrap.servers"),
		Wait:    p.v.Duration("signal.kafka.poll.timeout.ms"),
	}
	if t.Name == "" {
		t.Name = prefix + "-signal"
	}
	if own := p.kafkaSecurity("signal.consumer."); own != nil {
		t.Secure = func() kafka.Config { return *own }
	}
	return t
}

// signalTable is the table of signals, zero for none.
func signalTable(v property.Values) schema.ID {
	id := tableNamed(strings.TrimSpace(v.Text("signal.data.collection")))
	return schema.ID{Database: strings.TrimSpace(id.Database), Name: strings.TrimSpace(id.Name)}
}
