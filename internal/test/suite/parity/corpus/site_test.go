package corpus

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"database/sql"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pavlo-v-chernykh/keystore-go/v4"

	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/registrytest"
)

// The account of all configurations.
const user, password = "cdc", "secret1"

// site is what configurations refer to: servers, files and secrets.
type site struct {
	mysql, mariaDB *mysqltest.Server
	registry       *registry
	dir            string            // stands for /opt/connect
	closed         string            // an address at which nothing listens
	secrets        map[string]string // by the key that a reference ends with
	environment    []string          // of cdcd
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{registry: startRegistry(t), dir: t.TempDir(), closed: daemontest.Address(t)}
	s.secrets = map[string]string{
		"MYSQL_USER": user, "lotus": user, "schema_registry_key": user, "schema_registry_url": s.registry.url,
		"MYSQL_PASSWORD": password, "password": password, "dbPassword": password, "dbTrustPassword": password, "schema_registry_secret": password,
	}
	s.write(t, "secrets.properties", []byte(kafkatest.Format(s.secrets)))
	kubernetes := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if err := json.NewEncoder(w).Encode(map[string]map[string][]byte{"data": {"lotus": []byte(user), "password": []byte(password)}}); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(kubernetes.Close)
	certificate, key := s.identity(t, kubernetes)
	authority := s.write(t, "kubernetes.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: kubernetes.Certificate().Raw}))
	manager := httptest.NewServer(awstest.Secrets{"secretsmanager eu-west-1 cdc/mysql": fmt.Sprintf(`{"lotus":%q,"password":%q}`, user, password)})
	t.Cleanup(manager.Close)
	s.environment = []string{
		"AWS_ENDPOINT_URL_SECRETS_MANAGER=" + manager.URL, "AWS_REGION=eu-west-1", "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=s3cret",
		"MYSQL_USER=" + user, "MYSQL_PASSWORD=" + password,
		"KUBERNETES_MASTER=" + kubernetes.URL, "KUBERNETES_AUTH_TOKEN=token", "KUBERNETES_CERTS_CA_FILE=" + authority,
	}
	s.mysql = startServer(t, mysqltest.MySQL97, "--ssl-cert="+certificate, "--ssl-key="+key)
	s.mariaDB = startServer(t, mysqltest.MariaDB1011)
	return s
}

func startServer(t *testing.T, v mysqltest.Version, flags ...string) *mysqltest.Server {
	t.Helper()
	server := mysqltest.Start(t, v, mysqltest.Own(), mysqltest.Flags(append(flags, "--server-id=1")...))
	server.Exec(t, "CREATE USER "+user+" IDENTIFIED BY '"+password+"'",
		"GRANT SELECT, RELOAD, SHOW DATABASES, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO "+user)
	// After one login MySQL takes the password from clients that have neither TLS nor its key.
	db, err := sql.Open("mysql", user+":"+password+"@tcp("+server.Addr()+")/")
	must(t, err)
	defer db.Close()
	must(t, db.PingContext(t.Context()))
	return server
}

func (s *site) write(t *testing.T, name string, content []byte) (path string) {
	t.Helper()
	path = filepath.Join(s.dir, name)
	must(t, os.WriteFile(path, content, 0o600))
	return path
}

// identity writes MySQL's certificate and key, made from those of a server, and the Java trust
// store that a configuration names.
func (s *site) identity(t *testing.T, of *httptest.Server) (certificate, key string) {
	t.Helper()
	named := *of.Certificate()
	named.DNSNames = []string{"localhost"} // the name that Debezium's binlog client finds for the address
	public, err := x509.CreateCertificate(rand.Reader, &named, &named, named.PublicKey, of.TLS.Certificates[0].PrivateKey)
	must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(of.TLS.Certificates[0].PrivateKey)
	must(t, err)
	store, jks := keystore.New(), new(bytes.Buffer)
	must(t, store.SetTrustedCertificateEntry("server", keystore.TrustedCertificateEntry{Certificate: keystore.Certificate{Type: "X.509", Content: public}}))
	must(t, store.Store(jks, []byte(password)))
	s.write(t, "azure-mysql-trust.jks", jks.Bytes())
	return s.write(t, "server.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public})),
		s.write(t, "server.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
}

func (s *site) server(kind string) *mysqltest.Server {
	if kind == mariaDB {
		return s.mariaDB
	}
	return s.mysql
}

var (
	address    = regexp.MustCompile(`://[\w.-]+|[\w.-]+:\d+`)
	reference  = regexp.MustCompile(`\$\{[^}]*:(\w+)\}`)
	kafkaLogin = regexp.MustCompile(`^producer\.override\.(security|sasl)\.`)
	storage    = regexp.MustCompile(`^(schema\.history\.internal\.(kafka|producer|consumer|file|redis)\.|offset\.storage)`)
)

// localize returns a configuration with the site's addresses and paths in place of its own.
func (s *site) localize(t *testing.T, c configuration, kafka string) map[string]string {
	t.Helper()
	props := map[string]string{}
	for name, value := range c.Config {
		switch {
		case kafkaLogin.MatchString(name):
			continue
		case strings.HasSuffix(name, "bootstrap.servers"):
			value = kafka
		case strings.HasSuffix(name, "apicurio.registry.url"):
			value = s.registry.url + registrytest.Apicurio
		case strings.HasSuffix(name, "schema.registry.url") && !reference.MatchString(value):
			value = s.registry.url
		case strings.HasSuffix(name, "redis.address"):
			value = s.closed
		case name == "database.user" && value == "root":
			value = user
		case address.MatchString(value):
			t.Fatalf("%s: nothing stands in for the address in %s", c.ID, name)
		}
		props[name] = strings.ReplaceAll(value, "/opt/connect", s.dir)
	}
	server := s.server(c.kind())
	props["database.hostname"], props["database.port"] = server.Host, fmt.Sprint(server.Port)
	props["database.server.id"] = "7" + strings.TrimPrefix(c.ID, "c")
	return props
}

// forDebezium adapts a localized configuration to the one worker that runs them all.
func (s *site) forDebezium(r *run) map[string]string {
	props := map[string]string{}
	for name, value := range r.props {
		if !storage.MatchString(name) {
			props[name] = reference.ReplaceAllStringFunc(value, func(text string) string { return s.secrets[reference.FindStringSubmatch(text)[1]] })
		}
	}
	maps.Copy(props, map[string]string{
		"producer.override.bootstrap.servers": r.kafka.Bootstrap(), "admin.override.bootstrap.servers": r.kafka.Bootstrap(),
		"schema.history.internal": "io.debezium.relational.history.MemorySchemaHistory",
		"errors.max.retries":      "0",          // a restart would hide its cause
		"custom.metric.tags":      "id=" + r.id, // connectors of one topic.prefix would wait for each other's MBeans
	})
	for _, name := range []string{"key.converter", "value.converter"} {
		if props[name] != "io.confluent.connect.avro.AvroConverter" {
			continue
		}
		// Maven Central does not have Confluent's converter. Apicurio's can write its format.
		props[name] = "io.apicurio.registry.utils.converter.AvroConverter"
		for option, value := range map[string]string{
			"url": s.registry.url + registrytest.Apicurio, "auto-register": "true", "as-confluent": "true",
			"use-id": "contentId", "headers.enabled": "false", "serializer.dereference-schema": "true",
		} {
			props[name+".apicurio.registry."+option] = value
		}
	}
	return props
}
