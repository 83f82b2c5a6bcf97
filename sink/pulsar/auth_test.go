package pulsar

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/pulsartest"
)

const (
	signingKey = "a test key of at least thirty-two bytes"
	oauthKey   = `{"client_id":"cdcd","client_secret":"hunter2"}`
)

func TestAuth_SecureBroker(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("starts a second broker; set CDCD_TEST_ALL")
	}
	certificate, key := writeCertificate(t)
	otherCertificate, _ := writeCertificate(t)
	url, token := startSecureBroker(t, certificate, key), signToken("writer", time.Hour)
	oauth := startIssuer(t, writeTemp(t, oauthKey), func() string { return token })
	p12, jks := writeKeyStores(t, certificate, key)
	for _, c := range []struct{ name, class, params, trust, want string }{
		{"token", "Token", "token:" + token, certificate, ""},
		{"certificate", "Tls", "tlsCertFile:" + certificate + ",tlsKeyFile:" + key, certificate, ""},
		{"OAuth2", "OAuth2", oauth, certificate, ""},
		{"PKCS12", "KeyStoreTls", "keyStoreType:PKCS12,keyStorePassword:hunter2,keyStorePath:" + p12, jks, ""},
		{"JKS", "KeyStoreTls", "keyStorePassword:hunter2,keyStorePath:" + jks, jks, ""},
		{"wrong password", "KeyStoreTls", "keyStorePassword:hunter22,keyStorePath:" + jks, jks, "password is wrong"},
		{"expired token", "Token", signToken("writer", -time.Hour), certificate, "AuthenticationError"},
		{"no credentials", "Disabled", "", certificate, "AuthenticationError"},
		{"wrong token", "Token", "token:hunter2", certificate, "AuthenticationError"},
		{"no permission", "Token", signToken("other", time.Hour), certificate, "grant-permission"},
		{"wrong CA", "Token", token, otherCertificate, "the broker's CA"},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := mustParse(t, map[string]string{
				serviceURL: url, authPlugin: "Authentication" + c.class, authParams: c.params,
				"client.tlsTrustStorePath": c.trust, "client.tlsTrustStorePassword": "hunter2",
			})
			r := examineTopics(t, config, c.class)
			switch text := fmt.Sprint(r); {
			case strings.Contains(text, token), strings.Contains(text, "hunter2"):
				t.Errorf("the report contains a secret: %s", text)
			case c.want != "":
				expectFatal(t, r, c.want)
			case len(r.Found) > 0:
				t.Errorf("found %v", r.Found)
			default:
				sendOneMessage(t, openTestProducer(t, config, c.class))
				readOneEntry(t, config, "persistent://public/default/"+c.class)
			}
		})
	}
	t.Run("refresh", func(t *testing.T) {
		var issued atomic.Int32
		params := startIssuer(t, writeTemp(t, oauthKey), func() string {
			issued.Add(1)
			return signToken("writer", 6*time.Second)
		})
		producer := openTestProducer(t, mustParse(t, map[string]string{
			serviceURL: url, authPlugin: "AuthenticationOAuth2", authParams: params, "client.tlsTrustCertsFilePath": certificate,
		}), "refresh")
		want := issued.Load() + 2
		daemontest.Until(t, time.Minute, "the token is refreshed twice", nil, func() bool {
			sendOneMessage(t, producer)
			return issued.Load() >= want
		})
	})
}

func TestAuth_RereadsFiles(t *testing.T) {
	path := writeTemp(t, "")
	for _, c := range []struct{ class, params, invalid, valid string }{
		{"Token", "file://" + path, "hunter2 hunter2", "\ufeffissued\r\n"},
		{"OAuth2", startIssuer(t, path, func() string { return "issued" }), `{"client_id":"other","client_secret":"hunter2"}`, oauthKey},
	} {
		tokens := tokenSource{settings: mustParse(t, map[string]string{authPlugin: "Authentication" + c.class, authParams: c.params}).auth}
		for _, content := range []string{c.invalid, c.valid} {
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			got, err := tokens.token(t.Context())
			if valid := content == c.valid; valid != (got == "issued") || valid != (err == nil) || strings.Contains(fmt.Sprint(err), "hunter2") {
				t.Errorf("%q: got %q, %v", content, got, err)
			}
		}
	}
}

// openTestProducer returns a producer that, like the sink's, never reconnects.
func openTestProducer(t *testing.T, config Config, topic string) pulsar.Producer {
	t.Helper()
	c, err := dial(t.Context(), config, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	producer, err := c.CreateProducer(pulsar.ProducerOptions{Topic: topic, MaxReconnectToBroker: new(uint(0))})
	if err != nil {
		t.Fatal(err)
	}
	return producer
}

func sendOneMessage(t *testing.T, producer pulsar.Producer) {
	t.Helper()
	if _, err := producer.Send(t.Context(), &pulsar.ProducerMessage{Payload: []byte("v")}); err != nil {
		t.Fatal(err)
	}
}

// startSecureBroker returns the TLS URL of a broker on which the role writer may use public/default.
// The names of its subscriptions must start with the role.
func startSecureBroker(t *testing.T, certificate, key string) string {
	t.Helper()
	port, err := machine.ReservePort()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = port.Release() })
	const provider = "org.apache.pulsar.broker.authentication.AuthenticationProvider"
	b := pulsartest.Start(t, pulsartest.Config{AdminToken: signToken("admin", time.Hour), Settings: []string{
		fmt.Sprint("brokerServicePortTls=", port.Number),
		"tlsCertificateFilePath=" + certificate, "tlsKeyFilePath=" + key, "tlsTrustCertsFilePath=" + certificate,
		"authenticationEnabled=true", "authorizationEnabled=true", "superUserRoles=admin", "authenticationRefreshCheckSeconds=2",
		"authenticationProviders=" + provider + "Token," + provider + "Tls",
		"tokenSecretKey=file://" + writeTemp(t, signingKey),
		"brokerClientAuthenticationPlugin=org.apache.pulsar.client.impl.auth.AuthenticationToken",
		"brokerClientAuthenticationParameters=token:" + signToken("admin", time.Hour),
	}})
	b.Admin(t, http.MethodPost, "namespaces/public/default/permissions/writer", `["produce","consume"]`)
	b.Admin(t, http.MethodPost, "namespaces/public/default/subscriptionAuthMode", `"Prefix"`)
	return "pulsar+ssl://" + port.Addr()
}

// startIssuer starts an OpenID issuer that exchanges oauthKey for a token, and returns the
// client.authParams for it.
func startIssuer(t *testing.T, keyPath string, newToken func() string) string {
	t.Helper()
	mux := http.NewServeMux()
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"token_endpoint":"%s/token"}`, server.URL)
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("client_id") != "cdcd" || r.FormValue("client_secret") != "hunter2" || r.FormValue("audience") != "pulsar" {
			http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
			return
		}
		_, _ = fmt.Fprintf(w, `{"access_token":%q}`, newToken())
	})
	ca := writeTemp(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	return fmt.Sprintf(`{"issuerUrl":%q,"privateKey":"file://%s","audience":"pulsar","trustCertsFilePath":%q}`, server.URL, keyPath, ca)
}

func signToken(role string, lifetime time.Duration) string {
	encode := base64.RawURLEncoding.EncodeToString
	text := encode([]byte(`{"alg":"HS256"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":%q,"exp":%d}`, role, time.Now().Add(lifetime).Unix()))
	mac := hmac.New(sha256.New, []byte(signingKey))
	mac.Write([]byte(text))
	return text + "." + encode(mac.Sum(nil))
}

// writeCertificate writes a self-signed certificate for both 127.0.0.1 and the role writer.
func writeCertificate(t *testing.T) (certificatePath, keyPath string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "writer"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return writeTemp(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))),
		writeTemp(t, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
}

// writeKeyStores converts a PEM certificate and key to stores with the password hunter2.
func writeKeyStores(t *testing.T, certificate, key string) (p12Path, jksPath string) {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	p12, err1 := pkcs12.Modern.Encode(pair.PrivateKey, pair.Leaf, nil, "hunter2")
	private, err2 := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	entry := keystore.PrivateKeyEntry{PrivateKey: private, CertificateChain: []keystore.Certificate{{Type: "X.509", Content: pair.Leaf.Raw}}}
	store, jks := keystore.New(), new(strings.Builder)
	if err := errors.Join(err1, err2, store.SetPrivateKeyEntry("own", entry, []byte("hunter2")), store.Store(jks, []byte("hunter2"))); err != nil {
		t.Fatal(err)
	}
	return writeTemp(t, string(p12)), writeTemp(t, jks.String())
}

func writeTemp(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func readOneEntry(t *testing.T, config Config, topic string) {
	t.Helper()
	conn, err := dialTopic(t.Context(), config, &tokenSource{settings: config.auth}, topic)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.close()
	if e, err := (&reader{probe: conn, topic: topic}).seek(t.Context(), entryID{-1, -1}, 1); e == nil {
		t.Errorf("read no entry: %v", err)
	}
}
