package config

import (
	"fmt"
	"math"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/sink/kafka"
)

// SinkOverrides is what a connector's producer.override properties change in
// the daemon's settings. Zero values change nothing.
type SinkOverrides struct {
	Kafka           *KafkaOverride // nil for the daemon's cluster, in its way; fmt prints an address
	ClientID        string
	Compression     *kafka.Compression
	Linger          time.Duration
	BatchSize       int
	MaxRequestBytes int
	BufferBytes     int64
	RequestTimeout  time.Duration
	DeliveryTimeout time.Duration
}

// KafkaOverride is a connector's own Kafka cluster, or its own way to connect to the daemon's.
type KafkaOverride struct {
	Brokers []string      // nil for the daemon's
	Secure  *kafka.Config // only TLS, Trusted and SASL apply; nil uses the daemon's
}

// apply returns other settings with what is a connector's own in them. It may be nil.
func (o *KafkaOverride) apply(c kafka.Config) kafka.Config {
	if o != nil && o.Brokers != nil {
		c.Brokers, c.Seen = o.Brokers, nil // those that were seen are of another cluster
	}
	if o != nil && o.Secure != nil {
		c.TLS, c.Trusted, c.SASL = o.Secure.TLS, o.Secure.Trusted, o.Secure.SASL
	}
	return c
}

// Apply returns the daemon's settings with the overrides in them. The state topic lies where
// the records go.
func (o SinkOverrides) Apply(c kafka.Config) kafka.Config {
	c = o.Kafka.apply(c)
	if o.Compression != nil {
		c.Compression = *o.Compression
	}
	override(&c.ClientID, o.ClientID)
	override(&c.Linger, o.Linger)
	override(&c.BatchSize, o.BatchSize)
	override(&c.MaxRequestBytes, o.MaxRequestBytes)
	override(&c.BufferBytes, o.BufferBytes)
	override(&c.RequestTimeout, o.RequestTimeout)
	override(&c.DeliveryTimeout, o.DeliveryTimeout)
	return c
}

// KafkaTarget combines the connector's settings with the daemon's Kafka settings and the name of
// the cdcd cluster. known may be nil.
func (c Config) KafkaTarget(base kafka.Config, cluster string, known *kafka.Clusters) kafka.Target {
	base.Topics = c.Topics
	return kafka.Target{
		TxnConfig: kafka.TxnConfig{
			Config: c.Sink.Apply(base), Connector: c.Name, Cluster: cluster,
			Timeout: c.TransactionTimeout, Split: c.Oversize == SplitOversize, Classic: c.ClassicProtocol,
		},
		AtLeastOnce: c.Delivery == Disabled, Fallback: c.Delivery == Requested, Clusters: known,
	}
}

func override[T comparable](field *T, value T) {
	var zero T
	if value != zero {
		*field = value
	}
}

// leastBuffer is what a sink needs to get on.
const leastBuffer = 1 << 20

func (p *parser) sink() SinkOverrides {
	const prefix = "producer.override."
	o := SinkOverrides{
		ClientID:        p.v.Text(prefix + "client.id"),
		Linger:          p.v.Duration(prefix + "linger.ms"),
		BatchSize:       int(p.v.Int(prefix + "batch.size")),
		MaxRequestBytes: int(p.v.Int(prefix + "max.request.size")),
		BufferBytes:     p.v.Int(prefix + "buffer.memory"),
		RequestTimeout:  p.v.Duration(prefix + "request.timeout.ms"),
		DeliveryTimeout: p.v.Duration(prefix + "delivery.timeout.ms"),
	}
	if name := prefix + "buffer.memory"; p.v.Set(name) && o.BufferBytes < leastBuffer {
		o.BufferBytes = leastBuffer
		p.warn(name, fmt.Sprintf("is less than cdcd needs, and taken for %d", leastBuffer))
	}
	if o.DeliveryTimeout >= math.MaxInt32*time.Millisecond {
		o.DeliveryTimeout = 0 // for ever
	}
	o.Kafka = p.kafka(prefix)
	if name := prefix + "compression.type"; p.v.Set(name) {
		c, err := kafka.ParseCompression(p.v.Choice(name))
		if err != nil {
			p.fail(name, "%v", err)
		}
		o.Compression = &c
	}
	return o
}

// kafka reads a connector's own cluster, nil for the daemon's.
func (p *parser) kafka(prefix string) *KafkaOverride {
	o := KafkaOverride{Secure: p.kafkaSecurity(prefix)}
	if name := prefix + "bootstrap.servers"; p.v.Set(name) {
		c, err := kafka.ParseProperties(prefix, map[string]string{"bootstrap.servers": p.v.Text(name)})
		p.errs = append(p.errs, err)
		o.Brokers = c.Brokers
	}
	if o.Brokers == nil && o.Secure == nil {
		return nil
	}
	return &o
}

// kafkaSecurity reads the properties below a prefix that say how to connect to Kafka, nil
// where none is set.
func (p *parser) kafkaSecurity(prefix string) *kafka.Config {
	props := map[string]string{}
	for _, name := range property.KafkaSecurity() {
		if p.v.Set(prefix + name) {
			props[name] = strings.TrimSpace(p.v.Text(prefix + name))
		}
	}
	if len(props) == 0 {
		return nil
	}
	if protocol := prefix + "security.protocol"; !p.v.Set(protocol) {
		p.fail(protocol, "is to be set, too")
	}
	c, err := kafka.ParseProperties(prefix, props)
	p.errs = append(p.errs, err)
	return &c
}
