package main

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"cdcd/connector/property"
	"cdcd/offsets"
)

// startSecureBroker starts an embedded broker that requires TLS and SCRAM. Topic a has one record.
func startSecureBroker(t *testing.T) (address, certificate string) {
	t.Helper()
	server := httptest.NewTLSServer(http.NotFoundHandler()) // provides the certificate
	server.Close()
	c := kfake.MustCluster(kfake.SeedTopics(1, "a"), kfake.EnableSASL(), kfake.Superuser("SCRAM-SHA-512", "u", "p"),
		kfake.TLS(&tls.Config{Certificates: server.TLS.Certificates, MinVersion: tls.VersionTLS12}))
	t.Cleanup(c.Close)
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.SASL(scram.Auth{User: "u", Pass: "p"}.AsSha512Mechanism()),
		kgo.DialTLSConfig(server.Client().Transport.(*http.Transport).TLSClientConfig))
	if err == nil {
		defer cl.Close()
		err = cl.ProduceSync(t.Context(), &kgo.Record{Topic: "a"}).FirstErr()
	}
	if err != nil {
		t.Fatal(err)
	}
	return c.ListenAddrs()[0], string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
}

func TestStoreGC_FindsConnector(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	path, cfg := configured(t) // only the connector's override names a working broker
	node, store := running(t, cfg), t.TempDir()
	broker, certificate := startSecureBroker(t)
	t.Setenv("GC_BROKERS", broker)
	t.Setenv("GC_JAAS", `x required username="u" password="p";`)
	props := property.Map{
		"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "127.0.0.1", "database.server.id": "7", "database.user": "u",
		"database.password": "${env:GC_UNSET}", "producer.override.bootstrap.servers": "${env:GC_BROKERS}",
		"exactly.once.support": "disabled", "cdcd.large.store.url": "file://" + store,
		"producer.override.security.protocol": "SASL_SSL", "producer.override.sasl.mechanism": "SCRAM-SHA-512",
		"producer.override.sasl.jaas.config":    "${env:GC_JAAS}",
		"producer.override.ssl.truststore.type": "PEM", "producer.override.ssl.truststore.certificates": certificate,
	}
	config, err := json.Marshal(props)
	check(err)
	check(node.Apply(t.Context(), offsets.PutConnector{Connector: "shop", Config: config}))
	dir := folder{t: t, path: filepath.Dir(path)}
	dir.write("shop.json", `{"name": "shop", "config": {"edited": "but not applied"}}`)
	dir.write("old.json", fmt.Sprintf(`{"name": "old", "config": %s}`, config))
	file := filepath.Join(dir.path, "old.json")

	for name, flags := range map[string]string{"shop": "", "old": " --file " + file} {
		object := filepath.Join(store, name, "a", "2020-01-01", strings.Repeat("a", 64))
		check(os.MkdirAll(filepath.Dir(object), 0o700))
		check(os.WriteFile(object, []byte("xy"), 0o600))
		check(os.Chtimes(object, time.Time{}, time.Now().AddDate(0, 0, -8)))
		line := "store gc --connector " + name + flags
		says(t, line, does(t, path, line+" --grace 9d"), "kept, recent:       1 object")
		says(t, line, does(t, path, line+" --dry-run"), "would delete:       1 object, 2 B", "scanning topic 1 of 1, a\n")
		says(t, line, does(t, path, "store gc "+name+flags+" --dry-run --json"), "\"garbage\": {\n    \"objects\": 1,", `"dryRun": true`)
		says(t, line, does(t, path, line), "1 record in 1 topic", "deleted:            1 object, 2 B")
		if _, err := os.Stat(object); err == nil {
			t.Errorf("%s kept the object", line)
		}
	}
	for flags, want := range map[string]string{
		"old": "use --file", "shop --file " + file: "unknown connector", "shop --file " + file + ".json": "no such file",
		"shop --grace 23h": "at least 1d", "shop --grace 7": "invalid duration", "shop --grace 213506d": "invalid duration",
		"shop --timeout 0": "must be positive", "shop --extra-topic a.*": "invalid topic name",
	} {
		_, err := commands(t, path, "store gc --connector "+flags)
		says(t, flags, fmt.Sprint(err), want)
	}
}

func TestStepProgress_Terminal(t *testing.T) {
	screen := &paper{columns: 80, height: 24}
	p := stepProgress{w: io.Discard, footer: footer{screen: screen}}
	p.report("listing", 1, 0)
	p.report("deleting", 1000, 4000)
	if got := strings.TrimSpace(screen.seen()); got != "deleting: 1,000 of 4,000 (25%)" {
		t.Errorf("screen = %q", got)
	}
	p.erase()
	if got := screen.seen(); got != "" {
		t.Errorf("erased screen = %q", got)
	}
}
