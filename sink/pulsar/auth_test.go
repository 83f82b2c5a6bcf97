package pulsar

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/testenv/machine"
	"cdcd/internal/testenv/pulsartest"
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
	url, token := startSecureBroker(t, certificate, key), signToken("writer")
	issuer := startIssuer(t, token)
	for _, c := range []struct{ name, class, params, trust, want string }{
		{"token", "Token", "token:" + token, certificate, ""},
		{"certificate", "Tls", "tlsCertFile:" + certificate + ",tlsKeyFile:" + key, certificate, ""},
		{"OAuth2", "OAuth2", oauthParams(issuer, writeTemp(t, oauthKey)), certificate, ""},
		{"no credentials", "Disabled", "", certificate, "AuthenticationError"},
		{"wrong token", "Token", "token:hunter2", certificate, "AuthenticationError"},
		{"no permission", "Token", signToken("other"), certificate, "grant-permission"},
		{"wrong CA", "Token", token, otherCertificate, "the broker's CA"},
	} {
		t.Run(c.name, func(t *testing.T) {
			config := mustParse(t, map[string]string{
				serviceURL: url, authPlugin: "Authentication" + c.class, authParams: c.params, "client.tlsTrustCertsFilePath": c.trust,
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
				sendOneMessage(t, config, c.class)
			}
		})
	}
}

func TestAuth_RereadsFiles(t *testing.T) {
	path := writeTemp(t, "")
	for _, c := range []struct{ class, params, invalid, valid string }{
		{"Token", "file://" + path, "hunter2 hunter2", "\ufeffissued\r\n"},
		{"OAuth2", oauthParams(startIssuer(t, "issued"), path), `{"client_id":"other","client_secret":"hunter2"}`, oauthKey},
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

func sendOneMessage(t *testing.T, config Config, topic string) {
	t.Helper()
	c, err := dial(t.Context(), config, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	producer, err := c.CreateProducer(pulsar.ProducerOptions{Topic: topic})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := producer.Send(t.Context(), &pulsar.ProducerMessage{Payload: []byte("v")}); err != nil {
		t.Error(err)
	}
}

// startSecureBroker returns the TLS URL of a broker on which the role writer may use public/default.
func startSecureBroker(t *testing.T, certificate, key string) string {
	t.Helper()
	port, err := machine.ReservePort()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = port.Release() })
	const provider = "org.apache.pulsar.broker.authentication.AuthenticationProvider"
	b := pulsartest.Start(t, pulsartest.Config{AdminToken: signToken("admin"), Settings: []string{
		fmt.Sprint("brokerServicePortTls=", port.Number),
		"tlsCertificateFilePath=" + certificate, "tlsKeyFilePath=" + key, "tlsTrustCertsFilePath=" + certificate,
		"authenticationEnabled=true", "authorizationEnabled=true", "superUserRoles=admin",
		"authenticationProviders=" + provider + "Token," + provider + "Tls",
		"tokenSecretKey=file://" + writeTemp(t, signingKey),
		"brokerClientAuthenticationPlugin=org.apache.pulsar.client.impl.auth.AuthenticationToken",
		"brokerClientAuthenticationParameters=token:" + signToken("admin"),
	}})
	b.Admin(t, http.MethodPost, "namespaces/public/default/permissions/writer", `["produce","consume"]`)
	return "pulsar+ssl://" + port.Addr()
}

// startIssuer returns the URL of an OpenID issuer that exchanges oauthKey for token.
func startIssuer(t *testing.T, token string) string {
	t.Helper()
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"token_endpoint":"%s/token"}`, server.URL)
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("client_id") != "cdcd" || r.FormValue("client_secret") != "hunter2" || r.FormValue("audience") != "pulsar" {
			http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
			return
		}
		fmt.Fprintf(w, `{"access_token":%q,"expires_in":600}`, token)
	})
	return server.URL
}

func oauthParams(issuer, keyPath string) string {
	return fmt.Sprintf(`{"issuerUrl":%q,"privateKey":"file://%s","audience":"pulsar"}`, issuer, keyPath)
}

func signToken(role string) string {
	encode := base64.RawURLEncoding.EncodeToString
	text := encode([]byte(`{"alg":"HS256"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":%q}`, role))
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

func writeTemp(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
