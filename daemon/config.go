package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/goccy/go-yaml"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/base/redact"
	"cdcd/textfile"
)

// Config holds the contents of cdcd.yaml.
type Config struct {
	Node struct {
		ID   string `yaml:"id"`
		Data string `yaml:"data"`
	} `yaml:"node"`
	HTTP    httpConfig `yaml:"http"`
	Cluster struct {
		Name   string            `yaml:"name"`
		Listen string            `yaml:"listen"`
		Peers  map[string]string `yaml:"peers"`
		Timing string            `yaml:"timing"` // "lan" or "wan"
		TLS    struct {
			CA   string `yaml:"ca"`
			Cert string `yaml:"cert"`
			Key  string `yaml:"key"`
		} `yaml:"tls"`
		Insecure bool   `yaml:"insecure"`
		Secret   string `yaml:"secret"` // encrypts passwords in the raft log
	} `yaml:"cluster"`
	Secrets struct {
		Programs []string `yaml:"programs"` // programs that ${exec:…} may run
	} `yaml:"secrets"`
	Verify verifyConfig `yaml:"verify"`
	// Kafka holds the Kafka client properties, such as bootstrap.servers.
	Kafka kafkaProperties `yaml:"kafka"`
	// Pulsar holds the Pulsar settings, such as client.serviceUrl.
	Pulsar kafkaProperties `yaml:"pulsar"`
	// Worker holds the Kafka Connect worker properties, which apply to all connectors.
	Worker     kafkaProperties `yaml:"worker"`
	Connectors connectorFiles  `yaml:"connectors"`
}

// LoadConfig reads and validates cdcd.yaml. Relative paths are resolved against the file's
// directory. If validation fails, it returns the values that it could read and an error that
// lists every problem.
func LoadConfig(path string) (Config, error) { return loadConfig(path, property.References{}) }

// loadConfig resolves node.id with refs.
func loadConfig(path string, refs property.References) (Config, error) {
	var c Config
	text, err := textfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return c, fmt.Errorf("%w; use --config to specify the daemon's configuration file", err)
	}
	if err != nil {
		return c, err
	}
	if err := checkYAML(text); err != nil {
		return c, fmt.Errorf("%s: %w", path, err)
	}
	if err := yaml.Unmarshal(text, &c); err != nil {
		return Config{}, fmt.Errorf("%s: %w", path, simplifyYAMLError(text, err))
	}
	hideBareKeys(text, c.Kafka, c.Pulsar, c.Worker)
	unknown := yaml.UnmarshalWithOptions(text, &Config{}, yaml.Strict())
	dir := filepath.Dir(path)
	for _, p := range []*string{&c.Node.Data, &c.Verify.Directory, &c.Connectors.Directory, &c.Cluster.TLS.CA, &c.Cluster.TLS.Cert, &c.Cluster.TLS.Key, &c.HTTP.TLS.CA, &c.HTTP.TLS.Cert, &c.HTTP.TLS.Key} {
		if *p != "" && !filepath.IsAbs(*p) {
			*p = filepath.Join(dir, *p)
		}
	}
	if c.Node.ID, err = refs.Resolve(c.Node.ID); err != nil {
		return c, fmt.Errorf("%s: node.id: %w", path, err)
	}
	if err := errors.Join(simplifyYAMLError(text, unknown), c.validate()); err != nil {
		return c, fmt.Errorf("%s:\n%w", path, err)
	}
	return c, nil
}

func (c Config) validate() error {
	var errs []error
	required := func(name, value string) {
		if value == "" {
			errs = append(errs, fmt.Errorf("%s is required", name))
		}
	}
	identifier := func(name, value string) {
		const limit = 255 // the node protocol encodes the length in one byte
		required(name, value)
		if len(value) > limit {
			errs = append(errs, fmt.Errorf("%s is longer than %d bytes", name, limit))
		}
	}
	identifier("node.id", c.Node.ID)
	required("node.data", c.Node.Data)
	identifier("cluster.name", c.Cluster.Name)
	if len(c.Kafka) > 0 {
		required("kafka.bootstrap.servers", c.Kafka["bootstrap.servers"])
	} else if !c.hasSink() {
		errs = append(errs, errors.New("kafka.bootstrap.servers is required, unless pulsar.client.serviceUrl is set"))
	}
	required("connectors", c.Connectors.Directory)
	errs = append(errs, c.Connectors.validate(), redact.CheckJoined(c.Kafka), redact.CheckJoined(c.Pulsar), redact.CheckJoined(c.Worker))
	address := func(name, value string) {
		required(name, value)
		if _, _, err := net.SplitHostPort(value); value != "" && (err != nil || mayHaveCredentials(value)) {
			errs = append(errs, fmt.Errorf("%s is not host:port", name))
		}
	}
	address("http.listen", c.HTTP.Listen)
	address("cluster.listen", c.Cluster.Listen)
	if slices.ContainsFunc(slices.Collect(maps.Values(c.Cluster.Peers)), mayHaveCredentials) {
		errs = append(errs, errors.New("cluster.peers has an address that is not host:port; write only the host and port, without a scheme or credentials"))
	}
	if _, ok := c.Cluster.Peers[c.Node.ID]; len(c.Cluster.Peers) > 0 && !ok && !hasReference(c.Node.ID) {
		errs = append(errs, fmt.Errorf("cluster.peers does not include this node, %q; add it, or correct node.id", c.Node.ID))
	}
	if t := c.Cluster.Timing; t != "" && !strings.EqualFold(t, "lan") && !strings.EqualFold(t, "wan") {
		errs = append(errs, errors.New("cluster.timing: must be lan or wan"))
	}
	if t := c.Cluster.TLS; (t.CA == "") != (t.Cert == "") || (t.Cert == "") != (t.Key == "") {
		errs = append(errs, errors.New("cluster.tls needs ca, cert and key; set all three or none"))
	}
	for i, program := range c.Secrets.Programs {
		if !filepath.IsAbs(program) || strings.ContainsFunc(program, unicode.IsSpace) {
			errs = append(errs, fmt.Errorf("secrets.programs: entry %d must be the absolute path of a program, without spaces or arguments", i+1))
		}
	}
	return errors.Join(append(errs, c.HTTP.validate(), c.Verify.validate())...)
}

// mayHaveCredentials reports whether an address contains the login or the parameters of a URL.
// Addresses appear in logs and in the status.
func mayHaveCredentials(address string) bool { return strings.ContainsAny(address, "@?=") }

// ConnectorWorker returns the settings that all connectors share.
func (c Config) ConnectorWorker() config.Worker {
	w := config.Worker{
		Properties: c.Worker, Kafka: c.Kafka, References: c.references(), CheckSink: c.checkSink,
		Cluster: c.Cluster.Name, DataDir: c.Node.Data, HasPeers: len(c.Cluster.Peers) > 1,
	}
	if abs, err := filepath.Abs(w.DataDir); err == nil && w.DataDir != "" {
		w.DataDir = abs
	}
	return w
}

// ClusterConfig returns this node's configuration for package cluster.
func (c Config) ClusterConfig() cluster.Config {
	timing := cluster.LAN()
	if strings.EqualFold(c.Cluster.Timing, "wan") {
		timing = cluster.WAN()
	}
	return cluster.Config{
		NodeID: c.Node.ID, DataDir: c.Node.Data, Name: c.Cluster.Name,
		Listen: c.Cluster.Listen, Peers: c.Cluster.Peers, Timing: timing,
		TLS: cluster.TLS(c.Cluster.TLS), Insecure: c.Cluster.Insecure, Version: Version(),
	}
}
