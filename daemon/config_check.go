package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"regexp"
	"slices"
	"strings"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/api/access"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/problem"
)

// CheckConfig loads cdcd.yaml, and returns the warnings and errors that a starting node reports about
// it. It writes nothing. Unless resolve is set, it resolves no reference and uses no network.
// An unavailable file, API token or cluster.secret is only a warning, because the node may have it.
func CheckConfig(ctx context.Context, path string, resolve bool) (_ Config, warnings []string, _ error) {
	var nodeID property.References
	if !resolve {
		nodeID = nodeID.Offline()
	}
	cfg, err := loadConfig(path, nodeID)
	if err != nil {
		return cfg, nil, err
	}
	core, logs := observer.New(zap.WarnLevel)
	c := configCheck{Config: cfg, resolve: resolve}
	c.checkAll(ctx, path, zap.New(core))
	for _, entry := range logs.All() {
		text, values := entry.Message, entry.ContextMap()
		for _, field := range entry.Context {
			text += fmt.Sprintf(", %s=%v", field.Key, values[field.Key])
		}
		c.warnings = append(c.warnings, strings.Replace(text, ", warning=", ": ", 1))
	}
	if err = errors.Join(c.errs...); err != nil {
		err = fmt.Errorf("%s:\n%w", path, err)
	}
	return cfg, c.warnings, err
}

// configCheck collects the results of [CheckConfig].
type configCheck struct {
	Config

	resolve  bool
	warnings []string
	errs     []error
}

func (c *configCheck) checkAll(ctx context.Context, path string, log *zap.Logger) {
	worker := c.ConnectorWorker()
	if !c.resolve {
		worker.References = worker.References.Offline()
	}
	s, err := parseSettings(c.Config, worker, nil, log)
	c.add("", err)
	_, invalid := s.Kafka.SASL.NewMechanism()
	if err == nil {
		c.add("kafka.sasl.mechanism: ", problem.Kind{Subject: "kafka.sasl.mechanism"}.Wrap(invalid))
	}
	c.add("", c.checkNodePulsar(worker.References, log))

	c.checkPorts(ctx)
	scan := scanConnectors(c.Config, path)
	c.add("", scan.err)
	c.Connectors.logSkipped(log, scan.skipped)
	c.checkSecret(scan.files)

	if _, err := c.HTTP.accessRules(worker.References.Offline()); err != nil {
		c.add("", err)
	} else if _, err := c.HTTP.accessRules(worker.References); err != nil {
		c.warnUnavailable(err)
	}
	_, err = access.TLS(c.HTTP.TLS).Server(log)
	c.add("http.tls: ", err)

	// The certificate must name the node, whose id may be unresolved.
	if node := c.ClusterConfig(); node.TLS.Cert == "" || !hasReference(node.NodeID) {
		node.Logger = log
		c.add("cluster: ", node.CheckSecurity(ctx))
	}
}

// checkPorts does not listen, because the node may be running.
func (c *configCheck) checkPorts(ctx context.Context) {
	parse := func(key, address string) (host string, port int) {
		host, service, _ := net.SplitHostPort(address) // loadConfig has validated the address
		port, err := net.DefaultResolver.LookupPort(ctx, "tcp", service)
		c.add(key+": ", err)
		if net.ParseIP(host).IsUnspecified() {
			host = ""
		}
		return host, port
	}
	httpHost, httpPort := parse("http.listen", c.HTTP.Listen)
	peerHost, peerPort := parse("cluster.listen", c.Cluster.Listen)
	if httpPort != 0 && httpPort == peerPort && (httpHost == peerHost || httpHost == "" || peerHost == "") {
		c.add("", errors.New("http.listen and cluster.listen need different ports; change one of them"))
	}
}

func (c *configCheck) checkSecret(files []configfile.Connector) {
	secret := c.Cluster.Secret
	if secret == "" && len(c.Cluster.Peers) <= 1 {
		return // secretKey would create the key file
	}
	if _, err := c.references().Offline().ResolveKey(secret); err != nil || (hasReference(secret) && !c.resolve) {
		c.add("cluster.secret: ", err)
		return
	}
	if _, err := c.references().ResolveKey(secret); err != nil {
		c.warnUnavailable(fmt.Errorf("cluster.secret: %w", err))
		return
	}
	key, err := secretKey(c.Config, files)
	c.add("", err)
	if key.IsWeak() {
		c.warnings = append(c.warnings, "cluster.secret is easy to guess; use a random string, such as the output of: openssl rand -base64 32")
	}
}

// add classifies each of the joined errors.
func (c *configCheck) add(prefix string, err error) {
	if err == nil {
		return
	}
	if inner := errors.Unwrap(err); inner != nil {
		if heading, ok := strings.CutSuffix(err.Error(), "\n"+inner.Error()); ok {
			c.add(prefix+heading+" ", inner)
			return
		}
	}
	// An error with two %w also has this method, but is one message.
	if list, ok := err.(interface{ Unwrap() []error }); ok && errors.Join(list.Unwrap()...).Error() == err.Error() {
		for _, one := range list.Unwrap() {
			c.add(prefix, one)
		}
		return
	}
	switch err = fmt.Errorf("%s%w", prefix, err); {
	case !c.resolve && c.isCausedByReference(err):
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		c.warnUnavailable(err)
	default:
		c.errs = append(c.errs, err)
	}
}

func (c *configCheck) warnUnavailable(err error) {
	c.warnings = append(c.warnings, err.Error()+"; make sure that it is available to the node")
}

var referenceSyntax = regexp.MustCompile(`\$\{[A-Za-z][\w-]*:[^}]*\}`)

func hasReference(value string) bool { return referenceSyntax.MatchString(value) }

// sinkDependencies lists the other properties on which the validity of a property depends.
var sinkDependencies = map[string][]string{
	"ssl.truststore.location":              {"ssl.truststore.password"},
	"ssl.keystore.location":                {"ssl.keystore.password", "ssl.key.password"},
	"ssl.keystore.certificate.chain":       {"ssl.keystore.key"},
	"security.protocol":                    {"sasl.mechanism"},
	"sasl.jaas.config":                     {"sasl.mechanism"},
	"sasl.oauthbearer.jwt.retriever.class": {"sasl.oauthbearer.token.endpoint.url"},
	"client.serviceUrl":                    {"client.useTls"},
	"client.tlsTrustStorePath":             {"client.tlsTrustStorePassword"},
	"client.tlsKeyStorePath":               {"client.tlsKeyStorePassword"},
	"client.tlsCertificateFilePath":        {"client.tlsKeyFilePath"},

	"sasl.kerberos.service.name":                  {"sasl.jaas.config"},
	"sasl.oauthbearer.assertion.private.key.file": {"sasl.oauthbearer.assertion.private.key.passphrase"},
}

// isCausedByReference reports whether an error about a Kafka or Pulsar property may only mean that
// the parser received an unresolved reference.
func (c *configCheck) isCausedByReference(err error) bool {
	k := problem.Of(err)
	subject, _, _ := strings.Cut(k.Subject, ":") // an option of a JAAS line may follow
	section, name, _ := strings.Cut(subject, ".")
	props := c.Kafka
	if section == pulsarType {
		props = c.Pulsar
	}
	isUnresolved := func(name string) bool {
		_, malformed := c.references().Offline().Resolve(props[name])
		return malformed == nil && hasReference(props[name])
	}
	return (isUnresolved(name) && k.Code != "config.property-name") || slices.ContainsFunc(sinkDependencies[name], isUnresolved)
}
