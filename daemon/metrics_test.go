package daemon

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"cdcd/connector/config"
)

// TestConnectorMetrics: a connector that runs again goes on counting, and one whose tags were
// changed is not seen under the old ones any more.
func TestConnectorMetrics(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	all := &connectorMetrics{listOwned: func() map[string][]byte { return nil }}
	registry.MustRegister(all)
	shop := config.Config{Name: "shop", MetricTags: map[string]string{"team": "a"}}
	first := all.forConnector(shop)
	all.forConnector(config.Config{Name: "crm"})
	if all.forConnector(shop) != first {
		t.Error("a connector that runs again has other metrics")
	}
	shop.MetricTags = map[string]string{"stage": "b"}
	if all.forConnector(shop) == first {
		t.Error("a connector with other tags has the old metrics")
	}
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	labels := map[string]bool{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			for _, l := range m.GetLabel() {
				if name := l.GetName(); name != "reason" && name != "outcome" && name != "action" {
					labels[l.GetName()+"="+l.GetValue()] = true
				}
			}
		}
	}
	if len(labels) != 3 || !labels["connector=shop"] || !labels["connector=crm"] || !labels["stage=b"] {
		t.Errorf("labels %v", labels)
	}
}

func TestConnectorMetrics_SharedPrefixAndFailedBuild(t *testing.T) {
	stored := map[string][]byte{
		"a":      nil,
		"b":      []byte(`{"topic.prefix": "shop", "custom.metric.tags": "empty=,context=x"}`),
		"tagged": []byte(`{"topic.prefix": "shop", "custom.metric.tags": "team=x,bad", "database.password": "${env:MISSING}"}`),
		"old":    []byte(`{"database.server.name": "crm", "connector.class": "io.debezium.connector.mariadb.MariaDbConnector"}`),
	}
	all := &connectorMetrics{listOwned: func() map[string][]byte { return stored }}
	for _, name := range []string{"a", "moved"} {
		cfg := config.Config{Name: name}
		cfg.Format.Connector, cfg.Format.TopicPrefix = "mysql", "shop"
		all.forConnector(cfg)
	}
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(all)
	w := httptest.NewRecorder()
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", http.NoBody))
	got := regexp.MustCompile(`(?m)^debezium_metrics_Connected.*`).FindAllString(w.Body.String(), -1)
	want := []string{
		`debezium_metrics_Connected{connector="a",context="streaming",name="shop",plugin="mysql"} 0`,
		`debezium_metrics_Connected{connector="b",context="streaming",name="shop",plugin="mysql"} 0`,
		`debezium_metrics_Connected{context="streaming",name="crm",plugin="mariadb"} 0`,
		`debezium_metrics_Connected{context="streaming",name="shop",plugin="mysql",team="x"} 0`,
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("status %d: got %q, want %q", w.Code, got, want)
	}
}
