package main

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// checkEdited runs cdcd check on a cdcd.yaml in which text follows anchor.
func checkEdited(t *testing.T, anchor, text string) (config, stderr string, err error) {
	t.Helper()
	config, connector := writeNodeFiles(t, anchor, anchor+text)
	var out, warnings strings.Builder
	err = run(t.Context(), []string{"check", "--config", config, connector}, &out, &warnings)
	if _, missing := os.Stat(filepath.Join(filepath.Dir(config), "data")); missing == nil {
		t.Error("the check created the data directory")
	}
	return config, warnings.String(), err
}

func TestCheckConfig_FailsLikeRun(t *testing.T) {
	for _, c := range [][3]string{
		{"kafka: {", "security.protocl: SSL, ", "kafka.security.protocl is an unknown property"},
		{"kafka: {", "security.protocl: '${env:PATH}', ", "unknown property"},
		{"kafka: {", "security.protocol: TLS, client.id: '${env:PATH}', ", "want PLAINTEXT"},
		{"kafka: {", "client.id: '${evn:ID}', ", "unknown provider"},
		{"kafka: {", "client.id: '${exec:/missing}', ", "secrets.programs"},
		{"\n", "pulsar: {client.serviceUrl: 'http://127.0.0.1:1'}\n", "want pulsar://"},
		{"\n", "pulsar: {tennant: '${env:PATH}'}\n", "unknown property"},
		{"\n", "worker: {value.converter.schemas.enable: perhaps}\n", "value.converter.schemas.enable"},
		{"http: {", "token: '${evn:TOKEN}', ", "http.token"},
		{"http: {", "tls: {cert: shop.json, key: shop.json}, ", "PEM data"},
		{"cluster: {", "secret: short, ", "too short"},
		{"cluster: {", "tls: {ca: shop.json, cert: shop.json, key: shop.json}, ", "contains no certificate"},
	} {
		config, _, err := checkEdited(t, c[0], c[1])
		if exitCode(err) != 2 || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("check with %s: got %v, want %s", c[1], err, c[2])
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		var log strings.Builder
		if err := run(ctx, []string{"run", "--config", config}, &log, &log); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("run with %s: got %v, want %s", c[1], err, c[2])
		}
		cancel()
	}
}

func TestCheckConfig_Ports(t *testing.T) {
	for listen, want := range map[string]string{"127.0.0.1:99999": "invalid port", ":7": "different ports"} {
		f := folder{t: t, path: t.TempDir()}
		f.write("cdcd.yaml", "node: {id: a, data: d}\nhttp: {listen: '"+listen+"'}\ncluster: {name: c, listen: '127.0.0.1:7'}\nkafka: {bootstrap.servers: 'k:1'}\nconnectors: .\n")
		if got := f.runCommand("check " + f.path); !strings.Contains(got, want) {
			t.Errorf("http.listen %s: got %s, want %s", listen, got, want)
		}
	}
}

func TestCheckConfig_UnsafeCluster(t *testing.T) {
	config, connector := writeNodeFiles(t, "test, listen: '127.0.0.1:0'", "test, listen: ':0', peers: {n1: '127.0.0.1:1', n2: '127.0.0.1:2'}")
	folder{t: t, path: filepath.Dir(connector)}.write("shop.json", strings.Replace(warningsConnector, `"u",`, `"u", "database.password": "p",`, 1))
	var out strings.Builder
	err := run(t.Context(), []string{"check", "--config", config, connector}, &out, &out)
	if err == nil || !strings.Contains(err.Error(), "only on loopback") || !strings.Contains(err.Error(), "stored unencrypted") {
		t.Error(err)
	}
}

func TestCheckConfig_Warnings(t *testing.T) {
	for _, c := range [][3]string{
		{"\n", "worker: {decimal.handling.mode: string}\n", "worker property: decimal.handling.mode: has no effect"},
		{"\n", "pulsar: {client.tlsHostnameVerificationEnable: false}\n", "always verifies"},
		{"\n", "pulsar: {client.tlsTrustCertsFilePath: /missing, client.useTls: true}\n", "available to the node"},
		{"\n", "worker: {value.converter: io.confluent.connect.avro.AvroConverter, value.converter.schema.registry.url: 'https://127.0.0.1:1', value.converter.schema.registry.ssl.truststore.location: /missing}\n", "available to the node"},
		{"kafka: {", "ssl.truststore.location: /missing, ", "available to the node"},
		{"cluster: {", "tls: {ca: a, cert: b, key: c}, ", "available to the node"},
		{"connectors: .", "/missing", "available to the node"},
	} {
		if _, stderr, err := checkEdited(t, c[0], c[1]); err != nil || !strings.Contains(stderr, c[2]) {
			t.Errorf("%s: got %q, %v; want %s", c[1], stderr, err, c[2])
		}
	}
}

func TestCheckConfig_ResolvesNothing(t *testing.T) {
	vault := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the check resolved a reference") }))
	defer vault.Close()
	t.Setenv("VAULT_ADDR", vault.URL)
	t.Setenv("VAULT_TOKEN", "t")
	config, connector := writeNodeFiles(t, "", "")
	const node = "node: {id: REF, data: d}\nhttp: {listen: ':0', token: REF}\nconnectors: .\n" +
		"cluster: {name: c, listen: 'localhost:0', secret: REF, peers: {n1: 'localhost:1'}}\n"
	const kafka, pulsar = "kafka: {bootstrap.servers: REF, ", "pulsar: {client.serviceUrl: REF, "
	for _, sink := range []string{
		kafka + "security.protocol: REF, sasl.jaas.config: REF, acks: REF, ssl.truststore.certificates: REF}",
		kafka + "security.protocol: SASL_SSL, sasl.mechanism: REF, sasl.jaas.config: 'M required;'}",
		kafka + "security.protocol: SASL_SSL, sasl.mechanism: REF, sasl.jaas.config: 'M required username=u password=p;'}",
		kafka + "security.protocol: SASL_SSL, sasl.mechanism: OAUTHBEARER, sasl.oauthbearer.token.endpoint.url: REF}",
		kafka + "ssl.keystore.location: doc.go, ssl.keystore.password: REF, ssl.truststore.location: REF}",
		kafka + "security.protocol: SASL_SSL, sasl.mechanism: PLAIN, sasl.jaas.config: REF}\nworker: {debezium.version: REF, " +
			"value.converter: io.confluent.connect.avro.AvroConverter, value.converter.schema.registry.url: REF, value.converter.basic.auth.credentials.source: SASL_INHERIT}",
		pulsar + "client.authPluginClassName: AuthenticationOAuth2, client.authParams: REF}",
		"pulsar: {client.serviceUrl: 'pulsar+ssl://127.0.0.1:1', client.tlsTrustCertsFilePath: REF}",
		"pulsar: {client.serviceUrl: 'pulsar+ssl://127.0.0.1:1', client.tlsTrustStorePath: doc.go, client.tlsTrustStorePassword: REF}",
	} {
		folder{t: t, path: filepath.Dir(config)}.write("cdcd.yaml", strings.ReplaceAll(node+sink, "REF", "'${vault:a/b:c}'"))
		var out, stderr strings.Builder
		if err := run(t.Context(), []string{"check", "--config", config, connector}, &out, &stderr); err != nil || stderr.Len() > 0 {
			t.Errorf("%s: %v\n%s%s", sink, err, &stderr, &out)
		}
	}
}
