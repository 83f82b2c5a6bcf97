package daemon

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/contract/offline"
	"cdcd/sink/target"
)

func TestPulsar_ChecksConnectorWithNodeSettings(t *testing.T) {
	t.Parallel()
	const url, unset = "client.serviceUrl", "${env:CDCD_TEST_UNSET}"
	for _, c := range []struct {
		node              kafkaProperties
		name, value, want string
	}{
		{nil, "tenant", "t", "<nil>"},
		{kafkaProperties{"tenant": "t"}, "tenant", "t", "client.serviceUrl: is required"},
		{kafkaProperties{"tenant": "t"}, url, unset, "<nil>"},
		{kafkaProperties{url: unset}, "tenant", "t", "<nil>"},
		{kafkaProperties{url: unset}, "tenent", "t", "did you mean tenant"},
		{kafkaProperties{url: unset}, "client.authParms", unset, "did you mean client.authParams"},
		{kafkaProperties{url: unset, "producer.batchingEnabled": "true"}, "producer.chunkingEnabled", "true", "inherited from cdcd.yaml"},
	} {
		_, err := Config{Pulsar: c.node}.ConnectorWorker().Inspect("shop", shopWith(property.Map{sinkTypeProperty: "pulsar", pulsarPrefix + c.name: c.value}))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v: %v", c, err)
		}
	}
}

func TestPulsar_HidesSecrets(t *testing.T) {
	t.Parallel()
	key := newFiles(t, nil).key
	for _, name := range []string{"client.authParams", "client.auth.params", "client.tlsKeyStorePassword"} {
		props := shopWith(property.Map{sinkTypeProperty: "pulsar", pulsarPrefix + name: "token:hunter2"})
		sealed, err1 := sealConfig(key, "shop", props)
		cfg, _, err2 := config.Parse("shop", props)
		if err1 != nil || err2 != nil {
			t.Fatal(err1, err2)
		}
		if text := fmt.Sprintf("%s %v %v %#v", sealed, map[string]string(property.Mask(props)), map[string]string(offline.Properties(props)), cfg); strings.Contains(text, "hunter2") {
			t.Errorf("%s is revealed: %s", name, text)
		}
		if _, err := sealConfig(property.Key{}, "shop", props); err == nil {
			t.Errorf("%s is stored without cluster.secret", name)
		}
	}
}

func TestPulsar_ResolvesNodeReferencesForEachSession(t *testing.T) {
	node := pulsarNode()
	node.Pulsar["client.serviceUrl"] = "${env:CDCD_TEST_SERVICE_URL}"
	if _, err := NewSettings(node, nil, zap.NewNop()); !strings.Contains(fmt.Sprint(err), "pulsar.client.serviceUrl") {
		t.Errorf("unresolved reference: %v", err)
	}
	for _, want := range []string{"pulsar://127.0.0.1:1", "pulsar://127.0.0.1:2"} {
		t.Setenv("CDCD_TEST_SERVICE_URL", want)
		if got, err := (pulsarTarget{node: node}).resolve(); err != nil || got.Config.ServiceURL != want {
			t.Errorf("client.serviceUrl = %q, %v; want %q", got.Config.ServiceURL, err, want)
		}
	}
}

func TestTopicTracker_KeepsDeduplicator(t *testing.T) {
	t.Parallel()
	type deduplicating struct {
		target.Sink
		target.Deduplicator
	}
	for want, sink := range map[bool]target.Sink{false: struct{ target.Sink }{}, true: deduplicating{}} {
		open := func(context.Context, config.Config, target.Hooks) (connector.Sink, error) { return sink, nil }
		wrapped, _ := new(topicTracker).wrapOpener(open)(t.Context(), config.Config{}, target.Hooks{})
		if _, got := wrapped.(target.Deduplicator); got != want {
			t.Errorf("%T: Deduplicator = %t", sink, got)
		}
	}
}
