package pulsar

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/problem"
)

// PropertyError is a problem with one property. It never contains a secret.
type PropertyError struct {
	Name string // as the user wrote it, including the prefix
	Err  error
}

func (e *PropertyError) Error() string { return e.Name + ": " + e.Err.Error() }
func (e *PropertyError) Unwrap() error { return e.Err }

// Problem implements [problem.Typed].
func (e *PropertyError) Problem() problem.Kind { return problem.Kind{Subject: e.Name} }

// ParseProperties parses the settings that Debezium Server accepts below debezium.sink.pulsar.
// It reads no files, and treats an empty value as unset. The error joins a [*PropertyError] for
// each problem, whose name starts with prefix.
//
// It does not require client.serviceUrl, so that a connector's settings can be validated before
// [MergeProperties] adds the node's.
func ParseProperties(prefix string, props map[string]string) (Config, error) {
	p := parser{prefix: prefix, values: map[string]string{}, spellings: map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(props)) {
		p.add(name, props[name])
	}
	c := &p.config
	c.tenant = p.namespacePart("tenant", "public")
	c.namespace = p.namespacePart("namespace", "default")
	c.nullKey = cmp.Or(p.values["null.key"], "default")
	c.timeout = cmp.Or(p.duration("timeout", time.Millisecond), p.duration("producer.sendTimeoutMs", time.Millisecond))
	p.parseServiceURL()
	p.parseClient()
	p.parseProducer()
	p.parseTLS()
	p.parseAuth()
	return p.config, errors.Join(p.errs...)
}

// parser collects a Config and its errors. Its maps are keyed by canonical property name.
type parser struct {
	prefix    string
	values    map[string]string
	spellings map[string]string // the names as the user wrote them
	config    Config
	errs      []error
}

// add stores a supported property, and reports any other.
func (p *parser) add(spelling, value string) {
	name, known := canonicalName(spelling)
	switch {
	case !known:
		p.failf(spelling, "%w", problem.Errorf("config.property-name", "unknown property%s", suggestName(spelling)))
		return
	case p.spellings[name] != "":
		p.failf(name, "%w", problem.Errorf("config.property-name", "is also set as %s%s; remove one of them", p.prefix, spelling))
		return
	}
	p.spellings[name] = spelling
	reason, refused := refusedProperties[name]
	switch {
	case value == "":
	case refused:
		p.failf(name, "%s; remove the property", reason)
	case slices.Contains(ignoredProperties, name):
		p.warn(name, "it only tunes the Java client")
	default:
		p.values[name] = value
	}
}

func (p *parser) fullName(name string) string { return p.prefix + cmp.Or(p.spellings[name], name) }

func (p *parser) failf(name, format string, args ...any) {
	p.errs = append(p.errs, &PropertyError{p.fullName(name), fmt.Errorf(format, args...)})
}

func (p *parser) warn(name, reason string) {
	p.config.Warnings = append(p.config.Warnings, &PropertyError{p.fullName(name), errors.New("has no effect: " + reason)})
}

func (p *parser) text(name string) string { return strings.TrimSpace(p.values[name]) }

// choice returns the index of the property's value in options, or 0 if it is unset.
func (p *parser) choice(name string, options ...string) int {
	value := cmp.Or(p.text(name), options[0])
	i := slices.IndexFunc(options, func(o string) bool { return strings.EqualFold(o, value) })
	if i < 0 {
		p.failf(name, "unsupported value; want %s", strings.Join(options, " or "))
	}
	return max(i, 0)
}

func (p *parser) isTrue(name string) bool  { return p.choice(name, "false", "true") == 1 }
func (p *parser) isFalse(name string) bool { return p.choice(name, "true", "false") == 1 }

// number returns 0 if the property is unset.
func (p *parser) number(name string) uint32 {
	n, err := strconv.ParseUint(cmp.Or(p.text(name), "0"), 10, 31)
	if err != nil {
		p.failf(name, "want a whole number from 0 to %d", math.MaxInt32)
	}
	return uint32(n)
}

// count is like number, for a setting from which the client sizes an allocation.
func (p *parser) count(name string, limit uint32) uint32 {
	n := p.number(name)
	if n > limit {
		p.failf(name, "want at most %d", limit)
	}
	return n
}

func (p *parser) duration(name string, unit time.Duration) time.Duration {
	return time.Duration(int64(p.number(name)) * int64(unit))
}

// parsePath rejects a key in place of its path, because errors about a file quote the path.
func (p *parser) parsePath(name, path string) propertyFile {
	if strings.Contains(path, "-----BEGIN") || strings.HasPrefix(path, "data:") || strings.ContainsFunc(path, unicode.IsControl) {
		p.failf(name, "want the path of a file, not its contents")
		return propertyFile{}
	}
	return propertyFile{p.fullName(name), path}
}

var namespacePattern = regexp.MustCompile(`^[-=:.\w]+$`)

func (p *parser) namespacePart(name, fallback string) string {
	value := cmp.Or(p.text(name), fallback)
	if !namespacePattern.MatchString(value) || strings.Contains(value, partitionInfix) {
		p.failf(name, "want one name of letters, digits and -_=:. that does not contain %s", partitionInfix)
	}
	return value
}

// parseServiceURL never quotes the URL in an error, because it may contain a password.
func (p *parser) parseServiceURL() {
	c := &p.config
	c.tls.enabled = p.isTrue("client.useTls")
	if p.text(serviceURL) == "" {
		return
	}
	scheme, hosts, _ := strings.Cut(p.text(serviceURL), "://")
	port := "6650"
	switch scheme = strings.ToLower(scheme); scheme {
	case "pulsar":
	case "pulsar+ssl":
		c.tls.enabled, port = true, "6651"
	default:
		// For an HTTP URL, the library would overwrite the settings of http.DefaultTransport.
		p.failf(serviceURL, "want pulsar://host:6650 or pulsar+ssl://host:6651; lookups over HTTP are not supported")
		return
	}
	for host := range strings.SplitSeq(strings.ReplaceAll(strings.TrimSuffix(hosts, "/"), ";", ","), ",") {
		address, ok := parseAddress(strings.TrimSpace(host), port)
		if !ok {
			p.failf(serviceURL, "want only hosts and ports after the scheme, as in pulsar://a:6650,b:6650")
			return
		}
		c.addresses = append(c.addresses, address)
	}
	if c.tls.enabled {
		scheme = "pulsar+ssl"
	}
	c.ServiceURL = scheme + "://" + strings.Join(c.addresses, ",")
}

func parseAddress(host, defaultPort string) (address string, ok bool) {
	u, err := url.Parse("//" + host)
	if err != nil || u.Host != host || u.Hostname() == "" || (strings.Contains(u.Hostname(), ":") && host[0] != '[') {
		return "", false
	}
	port := cmp.Or(u.Port(), defaultPort)
	n, err := strconv.ParseUint(port, 10, 16)
	return net.JoinHostPort(u.Hostname(), port), err == nil && n > 0
}

func (p *parser) parseClient() {
	p.config.bufferBytes = int(p.number("client.memoryLimitBytes"))
	p.config.client = pulsar.ClientOptions{
		ConnectionTimeout:       cmp.Or(p.duration("client.connectionTimeoutMs", time.Millisecond), 10*time.Second),
		OperationTimeout:        cmp.Or(p.duration("client.operationTimeoutMs", time.Millisecond), 30*time.Second),
		KeepAliveInterval:       p.duration("client.keepAliveIntervalSeconds", time.Second),
		MaxConnectionsPerBroker: int(p.number("client.connectionsPerBroker")),
		ListenerName:            p.text("client.listenerName"),
		Description:             cmp.Or(p.text("client.description"), "cdcd"),
	}
	if p.isTrue("client.enableTransaction") {
		p.warn("client.enableTransaction", "cdcd does not use Pulsar transactions")
	}
}

func (p *parser) parseProducer() {
	c := &p.config
	c.shared = p.choice("producer.accessMode", "Exclusive", "Shared", "WaitForExclusive") == 1
	c.chunking = p.isTrue("producer.chunkingEnabled")
	c.murmur3 = p.choice("producer.hashingScheme", "JavaStringHash", "Murmur3_32Hash") == 1
	// Every message has a key, so both routing modes choose the partition by its hash.
	p.choice("producer.messageRoutingMode", "RoundRobinPartition", "SinglePartition")
	codecs := []pulsar.CompressionType{pulsar.NoCompression, pulsar.LZ4, pulsar.ZLib, pulsar.ZSTD, pulsar.SNAPPY}
	batchers := []pulsar.BatcherBuilderType{pulsar.KeyBasedBatchBuilder, pulsar.DefaultBatchBuilder}
	c.producer = pulsar.ProducerOptions{
		CompressionType:         codecs[p.choice("producer.compressionType", "NONE", "LZ4", "ZLIB", "ZSTD", "SNAPPY")],
		BatcherBuilderType:      batchers[p.choice("producer.batcherBuilder", "KEY_BASED", "DEFAULT")],
		DisableBatching:         p.isFalse("producer.batchingEnabled"),
		BatchingMaxPublishDelay: p.duration("producer.batchingMaxPublishDelayMicros", time.Microsecond),
		BatchingMaxMessages:     uint(p.number("producer.batchingMaxMessages")),
		BatchingMaxSize:         uint(p.number("producer.batchingMaxBytes")),
		MaxPendingMessages:      int(p.count("producer.maxPendingMessages", 100_000)),
	}
	if p.text("producer.chunkMaxMessageSize") != "-1" { // Java's default
		c.producer.ChunkMaxMessageSize = uint(p.number("producer.chunkMaxMessageSize"))
	}
	if c.chunking && strings.EqualFold(p.text("producer.batchingEnabled"), "true") {
		p.failf("producer.batchingEnabled", "cannot be combined with producer.chunkingEnabled; remove one of them")
	}
	if p.text("producer.producerName") != "" {
		p.warn("producer.producerName", "each session uses a new name for its producers, so that broker deduplication cannot drop a message")
	}
}
