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

	"cdcd/internal/problem"
	"cdcd/keystore"
)

// ParseProperties builds the connection settings from Kafka client properties. The error lists
// every invalid property and never contains secret values. The prefix argument is prepended to
// property names in the error.
func ParseProperties(prefix string, props map[string]string) (Config, error) {
	k := propertyParser{prefix: prefix, props: props, resolve: expandEnv}
	return k.parse()
}

// ReadProperties is like ParseProperties, but calls resolve to expand references such as
// ${env:NAME} in each value and in the quoted options of sasl.jaas.config. A reference that
// cannot be resolved, or resolves to an empty string, is an error.
func ReadProperties(prefix string, props map[string]string, resolve func(string) (string, error)) (Config, error) {
	resolveNonEmpty := func(value string) (string, error) {
		text, err := resolve(value)
		if err == nil && text == "" && value != "" {
			err = fmt.Errorf("%s is empty", value)
		}
		return text, err
	}
	k := propertyParser{prefix: prefix, props: maps.Clone(props), resolve: resolveNonEmpty}
	for _, name := range slices.Sorted(maps.Keys(props)) {
		value := props[name]
		if name == jaasConfig && len(jaasOptions(value)) > 0 {
			// References such as ${env:NAME} are expanded after the JAAS line is parsed,
			// because a password may contain quotes or semicolons.
			continue
		}
		text, err := resolveNonEmpty(value)
		if err != nil {
			k.addError(name, ": %w", err)
			delete(k.props, name)
			continue
		}
		k.props[name] = text
	}
	return k.parse()
}

func (k *propertyParser) parse() (Config, error) {
	for _, name := range slices.Sorted(maps.Keys(k.props)) {
		if set, ok := properties[name]; ok {
			set(k, k.props[name])
		} else if !slices.Contains(ignoredProperties, name) {
			k.rejectName(name, " is an unknown property")
		}
	}
	k.applySecurityProtocol()
	return k.config, errors.Join(k.errs...)
}

type propertyParser struct {
	prefix  string
	props   map[string]string
	resolve func(string) (string, error) // expands ${...} references in sasl.jaas.config options
	config  Config
	tls     tls.Config
	errs    []error
}

func (k *propertyParser) addError(name, format string, args ...any) {
	k.errs = append(k.errs, problem.Kind{Subject: k.prefix + name}.Errorf("%s%s"+format, append([]any{k.prefix, name}, args...)...))
}

// rejectName is like addError, for an error that no other value of the property could fix.
func (k *propertyParser) rejectName(name, format string, args ...any) {
	k.addError(name, "%w", problem.Errorf("config.property-name", format, args...))
}

func (k *propertyParser) trimmed(name string) string { return strings.TrimSpace(k.props[name]) }

// parseBool returns a property that is false by default.
func (k *propertyParser) parseBool(name string) bool {
	value := strings.ToLower(k.trimmed(name))
	if value != "" && value != "true" && value != "false" {
		k.addError(name, ": want true or false")
	}
	return value == "true"
}

// properties maps each supported property to its parser. applySecurityProtocol handles the
// security properties that depend on each other.
var properties = map[string]func(*propertyParser, string){
	"bootstrap.servers": func(k *propertyParser, v string) {
		var err error
		if k.config.Brokers, err = parseBootstrapServers(v); err != nil {
			k.addError("bootstrap.servers", ": %w", err)
		}
	},
	"client.id":                             func(k *propertyParser, v string) { k.config.ClientID = v },
	"security.protocol":                     func(*propertyParser, string) {},
	"sasl.mechanism":                        func(k *propertyParser, v string) { k.config.SASL.Mechanism = v },
	jaasConfig:                              (*propertyParser).parseJAAS,
	tokenURL:                                func(*propertyParser, string) {},
	headerURLEncode:                         func(*propertyParser, string) {},
	jwtRetriever:                            func(*propertyParser, string) {},
	tokenClient:                             func(*propertyParser, string) {},
	tokenSecret:                             func(*propertyParser, string) {},
	tokenScope:                              func(*propertyParser, string) {},
	kerberosService:                         func(*propertyParser, string) {},
	assertionFile:                           func(*propertyParser, string) {},
	assertionAlgorithm:                      func(*propertyParser, string) {},
	assertionKey:                            func(*propertyParser, string) {},
	assertionPassphrase:                     func(*propertyParser, string) {},
	assertionTemplate:                       func(*propertyParser, string) {},
	assertionClaim + "aud":                  func(*propertyParser, string) {},
	assertionClaim + "iss":                  func(*propertyParser, string) {},
	assertionClaim + "sub":                  func(*propertyParser, string) {},
	assertionClaim + "exp.seconds":          func(*propertyParser, string) {},
	assertionClaim + "nbf.seconds":          func(*propertyParser, string) {},
	assertionClaim + "jti.include":          func(*propertyParser, string) {},
	"sasl.login.callback.handler.class":     callbackHandler("sasl.login.callback.handler.class"),
	"sasl.client.callback.handler.class":    callbackHandler("sasl.client.callback.handler.class"),
	"acks":                                  (*propertyParser).checkAcks,
	"ssl.truststore.type":                   storeType("ssl.truststore.type"),
	"ssl.truststore.location":               (*propertyParser).loadTruststore,
	"ssl.truststore.password":               func(*propertyParser, string) {}, // read by loadTruststore
	"ssl.truststore.certificates":           (*propertyParser).parseTrustedPEM,
	"ssl.keystore.type":                     storeType("ssl.keystore.type"),
	"ssl.keystore.location":                 (*propertyParser).loadKeystore,
	"ssl.keystore.password":                 func(*propertyParser, string) {},
	"ssl.keystore.certificate.chain":        (*propertyParser).parseClientPEM,
	"ssl.keystore.key":                      func(*propertyParser, string) {}, // read by parseClientPEM
	"ssl.key.password":                      func(*propertyParser, string) {},
	"ssl.endpoint.identification.algorithm": (*propertyParser).checkHostnameVerification,
}

// applySecurityProtocol enables TLS and SASL according to security.protocol.
func (k *propertyParser) applySecurityProtocol() {
	protocol := strings.ToUpper(k.props["security.protocol"])
	switch protocol {
	case "", "PLAINTEXT", "SASL_PLAINTEXT":
	case "SSL", "SASL_SSL":
		k.tls.MinVersion = tls.VersionTLS12
		k.config.TLS = &k.tls
	default:
		k.addError("security.protocol", ": want PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
	}
	switch mechanism := k.props["sasl.mechanism"]; {
	case !strings.HasPrefix(protocol, "SASL_"):
		k.config.SASL = SASL{}
	case k.usesKerberos():
		k.parseKerberos()
	case mechanism == "OAUTHBEARER":
		k.parseOAuth()
	case mechanism == "AWS_MSK_IAM":
		k.parseAWS()
	case mechanism == "" || k.props[jaasConfig] == "":
		k.addError("security.protocol", "=%s needs sasl.mechanism and sasl.jaas.config", protocol)
	}
}

// parseJAAS reads the username and password from sasl.jaas.config. Both may be references such
// as ${env:NAME}.
func (k *propertyParser) parseJAAS(v string) {
	if _, tokens := tokenMechanisms[k.props["sasl.mechanism"]]; tokens || k.usesKerberos() {
		return // parseOAuth, parseAWS or parseKerberos reads the options instead
	}
	given, ok := k.resolveJAASOptions(v, func(name string) bool { return name == "username" || name == "password" })
	if !ok {
		return
	}
	k.config.SASL.User, k.config.SASL.Password = given["username"], given["password"]
	if _, ok := given["password"]; !ok || k.config.SASL.User == "" {
		k.addError(jaasConfig, `: want a username and a password, as in <login module> required username="…" password="…";`)
	}
}

// resolveJAASOptions parses a sasl.jaas.config value and returns the options for which
// wanted(name) is true, with references such as ${env:NAME} expanded.
func (k *propertyParser) resolveJAASOptions(line string, wanted func(name string) bool) (given map[string]string, ok bool) {
	given = map[string]string{}
	options := jaasOptions(line)
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if !wanted(name) {
			continue
		}
		value, err := k.resolve(options[name])
		if err != nil {
			k.addError(jaasConfig, ": %s: %w", name, err)
			return nil, false
		}
		given[name] = value
	}
	return given, true
}

// expandEnv expands a value that consists entirely of ${env:NAME}.
func expandEnv(value string) (string, error) {
	if name, ok := strings.CutPrefix(value, "${env:"); ok {
		return os.Getenv(strings.TrimSuffix(name, "}")), nil
	}
	return value, nil
}

// ignoredProperties are Java client properties that often appear next to connection settings.
// cdcd accepts them, but uses its own settings instead.
var ignoredProperties = []string{
	"client.dns.lookup", "connections.max.idle.ms", "default.api.timeout.ms", "enable.metrics.push", "metadata.max.age.ms",
	"reconnect.backoff.max.ms", "reconnect.backoff.ms", "request.timeout.ms", "retries", "retry.backoff.max.ms", "retry.backoff.ms",
	"sasl.kerberos.kinit.cmd", "sasl.kerberos.min.time.before.relogin", "sasl.kerberos.ticket.renew.jitter", "sasl.kerberos.ticket.renew.window.factor",
	"sasl.login.connect.timeout.ms", "sasl.login.read.timeout.ms", "sasl.login.refresh.buffer.seconds", "sasl.login.refresh.min.period.seconds",
	"sasl.login.refresh.window.factor", "sasl.login.refresh.window.jitter", "sasl.login.retry.backoff.max.ms", "sasl.login.retry.backoff.ms",
	"session.timeout.ms", "socket.connection.setup.timeout.max.ms", "socket.connection.setup.timeout.ms",
	"ssl.enabled.protocols", "ssl.protocol",
}

// checkAcks accepts only acks=all, which cdcd always uses.
func (k *propertyParser) checkAcks(v string) {
	if v != "all" && v != "-1" {
		k.addError("acks", ": cdcd always waits for all in-sync replicas; remove the property")
	}
}

// storeType returns a parser that accepts only the supported keystore types.
func storeType(name string) func(*propertyParser, string) {
	return func(k *propertyParser, v string) {
		if !slices.Contains([]string{"PEM", "PKCS12", "JKS"}, strings.ToUpper(v)) {
			k.addError(name, ": want PEM, PKCS12 or JKS")
		}
	}
}

func (k *propertyParser) loadTruststore(path string) {
	store := keystore.Store{Path: path, Password: k.props["ssl.truststore.password"]}
	pool, err := store.Trusted()
	if err != nil {
		k.addError("ssl.truststore.location", ": %w", err)
		return
	}
	k.tls.RootCAs, k.config.Trusted = pool, store.Trusted
}

func (k *propertyParser) parseTrustedPEM(pem string) {
	k.tls.RootCAs = x509.NewCertPool()
	if !k.tls.RootCAs.AppendCertsFromPEM([]byte(pem)) {
		k.addError("ssl.truststore.certificates", ": the value contains no valid PEM certificate")
	}
}

// parseClientPEM parses an inline client certificate and its key.
func (k *propertyParser) parseClientPEM(chain string) {
	cert, err := tls.X509KeyPair([]byte(chain), []byte(k.props["ssl.keystore.key"]))
	if err != nil {
		k.addError("ssl.keystore.certificate.chain", ": want the client certificate in PEM, and its key in ssl.keystore.key: %w", err)
		return
	}
	k.tls.Certificates = []tls.Certificate{cert}
}

func (k *propertyParser) loadKeystore(path string) {
	store := keystore.Store{
		Path: path, Password: k.props["ssl.keystore.password"], KeyPassword: k.props["ssl.key.password"],
	}
	cert, err := store.Identity()
	if err != nil {
		k.addError("ssl.keystore.location", ": %w", err)
		return
	}
	k.tls.Certificates, k.tls.GetClientCertificate = []tls.Certificate{cert}, store.Renewed()
}

// checkHostnameVerification accepts only "https". In Kafka an empty value disables hostname
// verification, which cdcd does not support.
func (k *propertyParser) checkHostnameVerification(v string) {
	switch v {
	case "https":
	case "":
		k.addError("ssl.endpoint.identification.algorithm", ": disabling hostname verification is not supported; use a broker certificate that contains the broker's hostname")
	default:
		k.addError("ssl.endpoint.identification.algorithm", ": want https")
	}
}
