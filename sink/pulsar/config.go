package pulsar

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/sink/target"
	"cdcd/textfile"
)

// Config holds a connector's Pulsar settings. Create it with [ParseProperties]. Printing a
// Config reveals no secret.
type Config struct { //nolint:recvcheck // Format must also apply to a value
	ServiceURL string           // empty if client.serviceUrl is not set
	Warnings   []*PropertyError // the properties that have no effect

	tenant, namespace string
	nullKey           string        // the message key of a record without a key
	timeout           time.Duration // the longest wait for an acknowledgement; 0 selects the default
	bufferBytes       int           // limits unacknowledged messages; 0 selects the default
	shared            bool          // other producers may write to the topics
	chunking          bool          // large messages are split into Pulsar's chunks
	murmur3           bool          // partitions follow Murmur3_32Hash instead of JavaStringHash

	addresses   []string // host:port of each host in ServiceURL
	proxyTarget string   // the broker to which a probe asks a proxy to connect; see dialTopic
	tls         tlsSettings
	auth        authSettings
	client      pulsar.ClientOptions
	producer    pulsar.ProducerOptions
}

// Format prints only the destination, because fmt cannot redact a secret in an unexported field.
func (c Config) Format(f fmt.State, _ rune) {
	_, _ = fmt.Fprintf(f, "%s %s/%s", c.ServiceURL, c.tenant, c.namespace)
}

// propertyFile is a file that a property refers to.
type propertyFile struct {
	property, path string
}

func (f propertyFile) read() ([]byte, error) {
	text, err := textfile.ReadReferenced(f.path)
	return textfile.Decode(text), f.annotate(err)
}

// annotate adds the property's name to a non-nil error.
func (f propertyFile) annotate(err error) error {
	if err == nil {
		return nil
	}
	return &PropertyError{f.property, err}
}

// CheckFiles reads the certificates and credentials, without using the network.
func (c *Config) CheckFiles() error {
	_, err := c.tls.load()
	return errors.Join(err, c.auth.checkFiles())
}

// producerOptions returns the options that all producers share. Limits that the user did not
// set are 0.
func (c *Config) producerOptions() pulsar.ProducerOptions {
	o := c.producer
	o.SendTimeout = -1 // later messages could overtake one that timed out
	o.EnableChunking = c.chunking
	o.DisableBatching = o.DisableBatching || c.chunking
	if !c.shared {
		o.ProducerAccessMode = pulsar.ProducerAccessModeExclusive
	}
	return o
}

func (c *Config) fullNamespace() string { return c.tenant + "/" + c.namespace }

// topicName returns the full Pulsar name of a topic.
func (c *Config) topicName(name string) (string, error) {
	var reason string
	switch {
	case strings.TrimSpace(name) == "":
		reason = "it is empty"
	case strings.Contains(name, "/"):
		reason = "it contains a slash"
	case strings.Contains(name, partitionInfix):
		reason = "Pulsar reserves " + partitionInfix + " for partitions"
	default:
		return "persistent://" + c.fullNamespace() + "/" + name, nil
	}
	return "", target.Permanent(fmt.Errorf("invalid Pulsar topic name %q: %s; change topic.prefix, or rename the topic with a transform", name, reason))
}

// partitionInfix precedes the index in a partition's name. The client library treats every name
// that contains it as a partition.
const partitionInfix = "-partition-"
