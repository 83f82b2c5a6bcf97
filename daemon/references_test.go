package daemon

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"sync/atomic"
	"testing"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/property"
	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
)

// TestUnresolved_IsReported checks which failures make the leader try another node.
func TestUnresolved_IsReported(t *testing.T) {
	t.Parallel()
	d, _, _ := startNode(t, singleYAML(t, t.TempDir()), nil)
	want := map[string]bool{"variable": true, "file": true, "sink": true, "invalid": false}
	for name, props := range map[string]property.Map{
		"variable": {"database.password": "${env:CDCD_TEST_UNSET}"},
		"file":     {"database.password": "${file:" + filepath.Join(t.TempDir(), "missing") + "}"},
		"sink":     {sinkTypeProperty: pulsarType},
		"invalid":  {"database.port": "0"},
	} {
		config, err := sealConfig(d.runner.key, name, shopWith(props))
		if err == nil {
			err = d.node.Apply(t.Context(), offsets.PutConnector{Connector: name, Config: config})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	// Reports is not safe for concurrent use, so the test has a runner of its own.
	r := &runner{starter: d.runner.starter, loads: map[string]*loadAverage{}}
	for name, unresolved := range want {
		var report cluster.Report
		wait.Until(t, name+" has failed", func() bool { report = r.Reports()[name]; return report.Phase == "failed" })
		if report.Unresolved != unresolved {
			t.Errorf("%s: %+v", name, report)
		}
	}
}

func TestBuildConnector_RetriesInheritedSecrets(t *testing.T) {
	var available atomic.Bool
	var reads atomic.Int32
	awstest.Start(t, func(w http.ResponseWriter, _ *http.Request) {
		if !available.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		reads.Add(1)
		_, _ = fmt.Fprint(w, `{"SecretString":"s3cret"}`)
	})
	awstest.SetFile(t, "AWS_CONFIG_FILE", "[default]\nregion=eu-north-1\naws_access_key_id=k\naws_secret_access_key=s\n")
	d, _, _ := startNode(t, singleYAML(t, t.TempDir()), nil)
	r := &runner{node: d.node, key: d.runner.key, log: d.log, worker: d.worker}
	r.worker.Kafka = property.Map{
		"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "sasl.jaas.config": `x required username="u" password="${secretsmanager:kafka}";`,
	}
	if r.worker.UsesSecretStore(shopWith(nil)) {
		t.Error("the connector depends on a login that it does not inherit")
	}
	r.worker.Properties = property.Map{"key.converter.bearer.auth.token": "${secretsmanager:token}"}
	if !r.worker.UsesSecretStore(shopWith(nil)) {
		t.Error("the reference in the worker's converter was not detected")
	}
	clear(r.worker.Properties)
	for _, name := range []string{"key.converter", "value.converter"} {
		r.worker.Properties[name] = "io.confluent.connect.avro.AvroConverter"
		r.worker.Properties[name+".schema.registry.url"] = "http://registry.invalid"
		r.worker.Properties[name+".basic.auth.credentials.source"] = "SASL_INHERIT"
	}
	config, err := sealConfig(r.key, "shop", shopWith(nil))
	if err != nil {
		t.Fatal(err)
	}
	_, err = r.buildConnector(connector.Job{Name: "shop", Config: config})
	deferred, ok := errors.AsType[*connector.DeferredBuildError](err)
	if !ok {
		t.Fatalf("the build was not deferred: %v", err)
	}
	if _, err := deferred.Build(); !property.SaysAway(err) {
		t.Errorf("during the outage: %v, want a retryable error", err)
	}
	available.Store(true)
	if _, err := deferred.Build(); err != nil || reads.Load() != 1 {
		t.Errorf("after the outage: %v and %d reads, want one read", err, reads.Load())
	}
}
