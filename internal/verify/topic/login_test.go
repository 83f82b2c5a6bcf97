package topic

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/sink/kafka"
)

func describe(t *testing.T, config kafka.Config) error {
	t.Helper()
	_, err := open(t, Config{Kafka: config}).Describe(t.Context(), "t")
	return err
}

func TestLogin_PasswordsTLSAndACLs(t *testing.T) {
	https := httptest.NewTLSServer(nil) // provides a certificate
	https.Close()
	roots := x509.NewCertPool()
	roots.AddCert(https.Certificate())
	acl := kfake.ACL{Resource: kmsg.ACLResourceTypeTopic, Name: "t", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationDescribe, Allow: true}
	for _, mechanism := range []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"} {
		cluster := kafkatest.Fake(t, kfake.SeedTopics(1, "t"), kfake.EnableSASL(), kfake.EnableACLs(), kfake.User(mechanism, "u", "p", acl),
			kfake.TLS(&tls.Config{Certificates: https.TLS.Certificates, ClientAuth: tls.RequireAnyClientCert}))
		config := kafka.Config{Brokers: cluster.Brokers(), TLS: &tls.Config{Certificates: https.TLS.Certificates}, SASL: kafka.SASL{Mechanism: mechanism, User: "u", Password: "p"}}
		wantError(t, describe(t, config), "unknown authority")
		config.Trusted = func() (*x509.CertPool, error) { return roots, nil }
		check(t, describe(t, config))
		err := open(t, Config{Kafka: config}).Read(t.Context(), "t", nil, Offsets{1}, nil)
		wantError(t, err, "the ACL Read")
	}
}

func TestLogin_Tokens(t *testing.T) {
	awstest.Start(t, http.NotFound)
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_REGION", "eu-west-1")
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprint(w, `{"access_token":"token","expires_in":3600}`)
	}))
	defer endpoint.Close()
	for _, c := range []struct {
		props          map[string]string
		want, response string
	}{
		{map[string]string{"sasl.mechanism": "AWS_MSK_IAM"}, `"host":"127.0.0.1"`, "{}"},
		{map[string]string{
			"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": endpoint.URL,
			"sasl.jaas.config": `org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="u" clientSecret="p";`,
		}, "auth=Bearer token", ""},
	} {
		cluster := kafkatest.Fake(t, kfake.SeedTopics(1, "t"))
		cluster.Fake().Control(func(request kmsg.Request) (kmsg.Response, error, bool) {
			cluster.Fake().KeepControl()
			login, ok := request.(*kmsg.SASLAuthenticateRequest)
			if !ok {
				return request.ResponseKind(), nil, request.Key() == kmsg.SASLHandshake.Int16()
			}
			response := &kmsg.SASLAuthenticateResponse{Version: login.Version, SASLAuthBytes: []byte(c.response)}
			if !strings.Contains(string(login.SASLAuthBytes), c.want) {
				response.ErrorCode = kerr.SaslAuthenticationFailed.Code
			}
			return response, nil, true
		})
		c.props["bootstrap.servers"], c.props["security.protocol"] = cluster.Bootstrap(), "SASL_PLAINTEXT"
		config, err := kafka.ParseProperties("kafka.", c.props)
		check(t, err)
		check(t, describe(t, config))
		config.SASL = kafka.SASL{Mechanism: "PLAIN"}
		wantError(t, describe(t, config), "SASL Authentication Failed")
	}
}

func TestDescribe_UnreachableBroker(t *testing.T) {
	address := daemontest.Address(t)
	_, err := open(t, Config{Kafka: kafka.Config{Brokers: []string{address}}, Timeout: 100 * time.Millisecond}).Describe(t.Context(), "t")
	wantError(t, err, "check Kafka at "+address)
}
