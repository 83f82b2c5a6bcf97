package kafka

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestParseProperties(t *testing.T) {
	t.Setenv("CDCD_TEST_SECRET", "from outside")
	c, err := ParseProperties("kafka.", map[string]string{
		"bootstrap.servers": "a:1, b:2", "client.id": "me", "security.protocol": "sasl_ssl", "sasl.mechanism": "PLAIN",
		"sasl.jaas.config":                      `x required username="u\"1" password="${env:CDCD_TEST_SECRET}";`,
		"ssl.endpoint.identification.algorithm": "https",
	})
	if err != nil || !slices.Equal(c.Brokers, []string{"a:1", "b:2"}) || c.ClientID != "me" || c.TLS == nil || c.SASL != (SASL{Mechanism: "PLAIN", User: `u"1`, Password: "from outside"}) {
		t.Errorf("%+v, %v", c, err)
	}
	if c, err := ParseProperties("", map[string]string{"sasl.mechanism": "PLAIN"}); err != nil || c.TLS != nil || c.SASL != (SASL{}) {
		t.Errorf("without a protocol: %+v, %v", c, err)
	}
}

// TestReadProperties_References: every value may be one, and one that leads nowhere is
// named.
func TestReadProperties_References(t *testing.T) {
	resolve := func(value string) (string, error) {
		switch value {
		case "${a}":
			return `p"\`, nil
		case "${empty}":
			return "", nil
		case "${line}":
			return `x required username="u" password="${a}";`, nil
		case "${none}":
			return "", errors.New("leads nowhere")
		}
		return value, nil
	}
	props := map[string]string{"client.id": "${a}", "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"}
	for _, line := range []string{`x required username="u" password="${a}";`, "${line}"} {
		props["sasl.jaas.config"] = line
		if c, err := ReadProperties("kafka.", props, resolve); err != nil || c.ClientID != `p"\` || c.SASL != (SASL{Mechanism: "PLAIN", User: "u", Password: `p"\`}) {
			t.Errorf("%s: %+v, %v", line, c, err)
		}
	}
	f := func(name, value, want string) {
		t.Helper()
		_, err := ReadProperties("kafka.", map[string]string{name: value}, resolve)
		if err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	f("ssl.truststore.location", "${none}", "kafka.ssl.truststore.location: leads nowhere")
	f("client.id", "${empty}", "kafka.client.id: ${empty} is empty")
	f("sasl.jaas.config", `username="u" password="${none}"`, "kafka.sasl.jaas.config: password: leads nowhere")
	f("sasl.jaas.config", `username="u" password="${empty}"`, "kafka.sasl.jaas.config: password: ${empty} is empty")
	f("sasl.jaas.config", `username="u" pasword="s3cret"`, `kafka.sasl.jaas.config: want a username and a password, as in <login module> required username="…" password="…";`)
}

func TestParseProperties_Refuses(t *testing.T) {
	rubbish := filepath.Join(t.TempDir(), "rubbish.pem")
	if err := os.WriteFile(rubbish, []byte("s3cret"), 0o600); err != nil {
		t.Fatal(err)
	}
	f := func(name, value, want string) {
		t.Helper()
		_, err := ParseProperties("signal.consumer.", map[string]string{name: value})
		if err == nil || !strings.HasPrefix(err.Error(), "signal.consumer."+name) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s=%s: %v, want %s", name, value, err, want)
		}
	}
	f("isolation.level%d", "x", "is an unknown property")
	f("security.protocol", "TLS", `protocol: want PLAINTEXT`)
	f("security.protocol", "SASL_PLAINTEXT", "needs sasl.mechanism and sasl.jaas.config")
	f("sasl.jaas.config", `password="s3cret"`, "required username")
	f("ssl.truststore.location", rubbish, "holds no certificate: it is not a PEM, PKCS #12 or JKS file")
	f("ssl.truststore.location", rubbish+".none", "no such file")
	f("ssl.keystore.location", rubbish, "not a PEM, PKCS #12 or JKS file")
	f("ssl.truststore.type", "BKS", `type: want PEM, PKCS12 or JKS`)
	f("ssl.endpoint.identification.algorithm", "", "disabling hostname verification")
	f("ssl.endpoint.identification.algorithm", "http", `algorithm: want https`)
}

// TestParseProperties_Pasted takes what managed services print for Kafka's own client, and
// passwords as that reads them.
func TestParseProperties_Pasted(t *testing.T) {
	f := func(line, user, password string) {
		t.Helper()
		c, err := ParseProperties("kafka.", map[string]string{
			"bootstrap.servers": "SASL_SSL://pkc-1.example.com:9092, [::1]:9093,", "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN",
			"sasl.jaas.config": line, "client.dns.lookup": "use_all_dns_ips", "session.timeout.ms": "45000", "acks": "all", "ssl.truststore.type": "PEM",
		})
		if err != nil || !slices.Equal(c.Brokers, []string{"pkc-1.example.com:9092", "[::1]:9093"}) || c.SASL != (SASL{Mechanism: "PLAIN", User: user, Password: password}) {
			t.Errorf("%s: %+v, %v", line, c, err)
		}
	}
	const module = "org.apache.kafka.common.security.plain.PlainLoginModule   required "
	f(module+`username='KEY' password='SE+C/RE=T';`, "KEY", "SE+C/RE=T")
	f(module+`username=kf password=word serviceName="password=x";`, "kf", "word")
	f(module+`username="u" password="a\\b\"c\'d\101\n";`, "u", "a\\b\"c'dA\n")
	f(module+"username = \"u\"\n  password = \"it's\" ;", "u", "it's")
}

func TestParseProperties_Bootstrap(t *testing.T) {
	f := func(value, want string) {
		t.Helper()
		if _, err := ParseProperties("kafka.", map[string]string{"bootstrap.servers": value}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", value, err)
		}
	}
	f("a:1, bro:k:er", `invalid address in entry 2: want host:port`)
	f("broker:929291", "want host:port")
	f("broker:0", "want host:port")
	f(":9092", "want host:port")
	f(" , ", "no brokers listed")
	f("", "no brokers listed")
	c, err := ParseProperties("kafka.", map[string]string{"bootstrap.servers": "broker, [::1], PLAINTEXT://other:1"})
	if want := []string{"broker:9092", "[::1]:9092", "other:1"}; err != nil || !slices.Equal(c.Brokers, want) {
		t.Errorf("without ports: %q, %v", c.Brokers, err)
	}
}

// TestParseProperties_RenewedStores: what is in the files counts from the next connection on.
func TestParseProperties_RenewedStores(t *testing.T) {
	first, second := httptest.NewTLSServer(nil), httptest.NewUnstartedServer(nil)
	defer first.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	write := func(cert *x509.Certificate) {
		t.Helper()
		if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	second.TLS = selfSigned(t)
	second.StartTLS()
	defer second.Close()
	write(second.Certificate())
	c, err := ParseProperties("kafka.", map[string]string{"security.protocol": "SSL", "ssl.truststore.location": file})
	if err != nil {
		t.Fatal(err)
	}
	dial := func(to *httptest.Server) error {
		conn, err := c.newDialer()(t.Context(), "tcp", to.Listener.Addr().String())
		if err == nil {
			_ = conn.Close()
		}
		return err
	}
	if err := dial(first); err == nil {
		t.Error("a certificate is trusted that is not in the file")
	}
	write(first.Certificate())
	if err := dial(first); err != nil {
		t.Error(err)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if err := dial(first); err == nil || !strings.Contains(err.Error(), "ssl.truststore.location: open") {
		t.Errorf("without the file: %v", err)
	}
}

// selfSigned is a server's certificate of nobody else.
func selfSigned(t *testing.T) *tls.Config {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	cert := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, MinVersion: tls.VersionTLS12}
}
