package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// TestKafkaLogin_Reread: a password that was changed in Kafka and where cdcd.yaml refers to is
// taken up without a restart.
func TestKafkaLogin_Reread(t *testing.T) {
	cluster := kafkatest.Fake(t)
	broker := cluster.Fake()
	broker.ControlKey(int16(kmsg.SASLHandshake), func(r kmsg.Request) (kmsg.Response, error, bool) {
		broker.KeepControl()
		return r.ResponseKind(), nil, true
	})
	broker.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
		broker.KeepControl()
		resp := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		if string(r.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes) != "\x00u\x00new" {
			resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
		}
		return resp, nil, true
	})
	f := folder{t: t, path: t.TempDir()}
	password := filepath.Join(f.path, "password")
	f.write("password", "old\n")
	f.write("cdcd.yaml", strings.Replace(savedDaemon, "a:1,b:2", strings.Join(cluster.Brokers(), ",")+
		"\n  security.protocol: SASL_PLAINTEXT\n  sasl.mechanism: PLAIN\n  sasl.jaas.config: x required username=\"u\" password=\"${file:"+password+"}\";", 1))
	f.write("shop.json", savedConnector)
	s, err := LoadSettings(filepath.Join(f.path, "cdcd.yaml"), zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := ParseConnector(zap.NewNop(), config.Worker{}, "shop", s.files[0].Config)
	if err != nil {
		t.Fatal(err)
	}
	login := s.withKafkaReload()
	open := func() error {
		out, err := login.openSink(t.Context(), cfg, target.Hooks{Health: func(error) {}})
		if err == nil {
			err = out.Close()
		}
		return err
	}
	if err := open(); !kafka.Unauthorized(err) {
		t.Fatalf("with the old password: %v", err)
	}
	if err := os.WriteFile(password, []byte("new\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "a login with the new password", func() bool { return open() == nil })
}

func TestKafkaLogin_InheritedByWorkerConverter(t *testing.T) {
	c := Config{
		Kafka: map[string]string{"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "sasl.jaas.config": `x required username="u" password="p";`},
		Worker: map[string]string{
			"value.converter": "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": "https://registry.invalid",
			"value.converter.basic.auth.credentials.source": "SASL_INHERIT",
		},
	}
	if _, err := c.ConnectorWorker().Check(); err != nil {
		t.Error(err)
	}
}
