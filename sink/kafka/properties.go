package kafka

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"cdcd/keystore"
)

// ParseProperties reads where Kafka is, and how to connect to it, from Kafka's own
// properties. Errors name them after a prefix, without their values where these are
// secret; the error lists everything that is wrong.
func ParseProperties(prefix string, props map[string]string) (Config, error) {
	k := propertyParser{prefix: prefix, props: props, field: environment}
	return k.parse()
}

// ReadProperties is ParseProperties where any value, and what is in quotes in
// sasl.jaas.config, may have references that resolve replaces. One that leads nowhere, or
// to an empty text, is an error.
func ReadProperties(prefix string, props map[string]string, resolve func(string) (string, error)) (Config, error) {
	found := func(value string) (string, error) {
		text, err := resolve(value)
		if err == nil && text == "" && value != "" {
			err = fmt.Errorf("%s is empty", value)
		}
		return text, err
	}
	k := propertyParser{prefix: prefix, props: maps.Clone(props), field: found}
	for _, name := range slices.Sorted(maps.Keys(props)) {
		value := props[name]
		if name == jaasConfig && len(jaasOptions(value)) > 0 {
			continue // a password may have signs that mean something in the line
		}
		text, err := found(value)
		if err != nil {
			k.fail(name, ": %w", err)
			delete(k.props, name)
			continue
		}
		k.props[name] = text
	}
	return k.parse()
}

func (k *propertyParser) parse() (Config, error) {
	for _, name := range slices.Sorted(maps.Keys(k.props)) {
		set, ok := properties[name]
		switch {
		case ok:
		case slices.Contains(withoutEffect, name):
			continue
		default:
			k.fail(name, " is not known")
			continue
		}
		set(k, k.props[name])
	}
	k.security()
	return k.config, errors.Join(k.errs...)
}

type propertyParser struct {
	prefix string
	props  map[string]string
	field  func(string) (string, error) // resolves what is in quotes in sasl.jaas.config
	config Config
	tls    tls.Config
	errs   []error
}

func (k *propertyParser) fail(name, format string, args ...any) {
	k.errs = append(k.errs, fmt.Errorf("%s%s"+format, append([]any{k.prefix, name}, args...)...))
}

// properties are the names that are known. Those of the security protocol are read
// together, by security.
var properties = map[string]func(*propertyParser, string){
	"bootstrap.servers": func(k *propertyParser, v string) {
		var err error
		if k.config.Brokers, err = bootstrap(v); err != nil {
			k.fail("bootstrap.servers", ": %w", err)
		}
	},
	"client.id":                             func(k *propertyParser, v string) { k.config.ClientID = v },
	"security.protocol":                     func(*propertyParser, string) {},
	"sasl.mechanism":                        func(k *propertyParser, v string) { k.config.SASL.Mechanism = v },
	jaasConfig:                              (*propertyParser).jaas,
	tokenURL:                                func(*propertyParser, string) {}, // read by oauth, as the next three
	tokenClient:                             func(*propertyParser, string) {},
	tokenSecret:                             func(*propertyParser, string) {},
	tokenScope:                              func(*propertyParser, string) {},
	"sasl.login.callback.handler.class":     callbackHandler("sasl.login.callback.handler.class"),
	"sasl.client.callback.handler.class":    callbackHandler("sasl.client.callback.handler.class"),
	"acks":                                  (*propertyParser).acks,
	"ssl.truststore.type":                   storeType("ssl.truststore.type"),
	"ssl.truststore.location":               (*propertyParser).trust,
	"ssl.truststore.password":               func(*propertyParser, string) {}, // read with its store
	"ssl.truststore.certificates":           (*propertyParser).trustPEM,
	"ssl.keystore.type":                     storeType("ssl.keystore.type"),
	"ssl.keystore.location":                 (*propertyParser).identity,
	"ssl.keystore.password":                 func(*propertyParser, string) {},
	"ssl.keystore.certificate.chain":        (*propertyParser).identityPEM,
	"ssl.keystore.key":                      func(*propertyParser, string) {}, // read with its certificate
	"ssl.key.password":                      func(*propertyParser, string) {},
	"ssl.endpoint.identification.algorithm": (*propertyParser).identification,
}

// security puts together what the protocol asks for.
func (k *propertyParser) security() {
	protocol := strings.ToUpper(k.props["security.protocol"])
	switch protocol {
	case "", "PLAINTEXT", "SASL_PLAINTEXT":
	case "SSL", "SASL_SSL":
		k.tls.MinVersion = tls.VersionTLS12
		k.config.TLS = &k.tls
	default:
		k.fail("security.protocol", " %q: want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", protocol)
	}
	switch mechanism := k.props["sasl.mechanism"]; {
	case !strings.HasPrefix(protocol, "SASL_"):
		k.config.SASL = SASL{}
	case mechanism == "OAUTHBEARER":
		k.oauth()
	case mechanism == "AWS_MSK_IAM":
		k.aws()
	case mechanism == "" || k.props[jaasConfig] == "":
		k.fail("security.protocol", "=%s needs sasl.mechanism and sasl.jaas.config", protocol)
	}
}

// jaas reads username and password out of Kafka's login module line. Both may be
// references.
func (k *propertyParser) jaas(v string) {
	if _, tokens := tokenMechanisms[k.props["sasl.mechanism"]]; tokens {
		return // read by security
	}
	given, ok := k.jaasGiven(v, func(name string) bool { return name == "username" || name == "password" })
	if !ok {
		return
	}
	k.config.SASL.User, k.config.SASL.Password = given["username"], given["password"]
	if _, ok := given["password"]; !ok || k.config.SASL.User == "" {
		k.fail(jaasConfig, `: want … required username="…" password="…";`)
	}
}

// jaasGiven returns the options of the line that are wanted, with their references replaced.
func (k *propertyParser) jaasGiven(line string, wanted func(name string) bool) (given map[string]string, ok bool) {
	given = map[string]string{}
	options := jaasOptions(line)
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if !wanted(name) {
			continue
		}
		value, err := k.field(options[name])
		if err != nil {
			k.fail(jaasConfig, ": %s: %w", name, err)
			return nil, false
		}
		given[name] = value
	}
	return given, true
}

// environment replaces a value that is all of ${env:NAME}.
func environment(value string) (string, error) {
	if name, ok := strings.CutPrefix(value, "${env:"); ok {
		return os.Getenv(strings.TrimSuffix(name, "}")), nil
	}
	return value, nil
}

// withoutEffect are properties of Kafka's own client that a configuration for it may have
// beside those that say where Kafka is. What they are for cdcd does by its own rules.
var withoutEffect = []string{
	"client.dns.lookup", "connections.max.idle.ms", "default.api.timeout.ms", "enable.metrics.push", "metadata.max.age.ms",
	"reconnect.backoff.max.ms", "reconnect.backoff.ms", "request.timeout.ms", "retries", "retry.backoff.max.ms", "retry.backoff.ms",
	"sasl.login.connect.timeout.ms", "sasl.login.read.timeout.ms", "sasl.login.refresh.buffer.seconds", "sasl.login.refresh.min.period.seconds",
	"sasl.login.refresh.window.factor", "sasl.login.refresh.window.jitter", "sasl.login.retry.backoff.max.ms", "sasl.login.retry.backoff.ms",
	"session.timeout.ms", "socket.connection.setup.timeout.max.ms", "socket.connection.setup.timeout.ms",
	"ssl.enabled.protocols", "ssl.protocol",
}

// acks accepts what cdcd does in any case.
func (k *propertyParser) acks(v string) {
	if v != "all" && v != "-1" {
		k.fail("acks", " %q: cdcd always waits for all in-sync replicas; leave it out", v)
	}
}

// storeType accepts the types of store that are read.
func storeType(name string) func(*propertyParser, string) {
	return func(k *propertyParser, v string) {
		if !slices.Contains([]string{"PEM", "PKCS12", "JKS"}, strings.ToUpper(v)) {
			k.fail(name, " %q: want PEM, PKCS12 or JKS", v)
		}
	}
}

func (k *propertyParser) trust(path string) {
	store := keystore.Store{Path: path, Password: k.props["ssl.truststore.password"]}
	pool, err := store.Trusted()
	if err != nil {
		k.fail("ssl.truststore.location", ": %w", err)
		return
	}
	k.tls.RootCAs, k.config.Trusted = pool, store.Trusted
}

func (k *propertyParser) trustPEM(pem string) {
	k.tls.RootCAs = x509.NewCertPool()
	if !k.tls.RootCAs.AppendCertsFromPEM([]byte(pem)) {
		k.fail("ssl.truststore.certificates", ": want certificates in PEM")
	}
}

// identityPEM reads our certificate and its key where they are given as text.
func (k *propertyParser) identityPEM(chain string) {
	cert, err := tls.X509KeyPair([]byte(chain), []byte(k.props["ssl.keystore.key"]))
	if err != nil {
		k.fail("ssl.keystore.certificate.chain", ": want our certificate in PEM, and its key in ssl.keystore.key: %w", err)
		return
	}
	k.tls.Certificates = []tls.Certificate{cert}
}

func (k *propertyParser) identity(path string) {
	store := keystore.Store{
		Path: path, Password: k.props["ssl.keystore.password"], KeyPassword: k.props["ssl.key.password"],
	}
	cert, err := store.Identity()
	if err != nil {
		k.fail("ssl.keystore.location", ": %w", err)
		return
	}
	k.tls.Certificates, k.tls.GetClientCertificate = []tls.Certificate{cert}, store.Renewed()
}

// identification turns the check of the broker's name off, as Kafka does for an
// empty value.
func (k *propertyParser) identification(v string) {
	switch v {
	case "https":
	case "":
		k.fail("ssl.endpoint.identification.algorithm", ": turning the check of the broker's name off is not supported; give the broker a certificate with its name")
	default:
		k.fail("ssl.endpoint.identification.algorithm", " %q: want https", v)
	}
}
