package charttest

import (
	"os"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/google/go-cmp/cmp"

	"cdcd/connector/property"
	"cdcd/internal/test/env/kubetest"
)

func TestMonitoring_UsesTheProjectFiles(t *testing.T) {
	t.Parallel()
	m := render(t, "cdcd", "", full)
	dashboard, err := os.ReadFile(chart + "/../../grafana/cdcd.json")
	must(t, err)
	alerts, err := os.ReadFile(chart + "/../../prometheus/alerts.yaml")
	must(t, err)
	alerts, err = yaml.YAMLToJSON(alerts)
	must(t, err)
	if diff := cmp.Diff(string(dashboard), m.find("ConfigMap", "-dashboard").Data["cdcd.json"]) +
		cmp.Diff(decode[fields](t, alerts)["groups"], m.find("PrometheusRule", "").Spec.Groups); diff != "" {
		t.Error(diff)
	}
}

func TestCommonLabels_KeepSelectors(t *testing.T) {
	t.Parallel()
	m := render(t, "cdcd", "extraObjects: [{kind: ConfigMap, metadata: {name: verbatim, labels: {owner: data}}, data: {a: '{{ b }}'}}]", full)
	if got := m.find("ConfigMap", "verbatim").Data["a"]; got != "{{ b }}" {
		t.Errorf("an extra object contains %q", got)
	}
	for _, o := range m.objects {
		if o.Metadata.Labels["owner"] != "data" || o.Spec.Selector.MatchLabels["owner"] != "" {
			t.Errorf("%s %s has the labels %v and the selector %v", o.Kind, o.Metadata.Name, o.Metadata.Labels, o.Spec.Selector)
		}
	}
	for kind, want := range map[string]string{"StatefulSet": "cdcd", "Job": "cdcd-check"} {
		if got := decode[object](t, m.find(kind, "").Spec.Template).Metadata.Labels; got["app.kubernetes.io/name"] != want || got["owner"] != "data" {
			t.Errorf("the pods of the %s have the labels %v", kind, got)
		}
	}
}

func TestPasswords_MustBeStrings(t *testing.T) {
	t.Parallel()
	const number = 7654321
	shop, refused := fields{}, map[string]bool{"config.kafka.ssl.key.password": true, "config.http.users.u.token": true}
	for _, section := range property.Table() {
		for _, d := range section.Rows {
			if d.Type != property.Text && !strings.ContainsAny(d.Name, "<*") && !strings.HasSuffix(d.Name, ".url") {
				shop[d.Name], refused["connectors.shop."+d.Name] = number, d.Type == property.Password
			}
		}
	}
	_, err := kubetest.NewClient(t).Helm(encode(t, fields{"connectors": fields{"shop": shop}}), "template", chart, minimal, "--values=-",
		`--set=config.kafka.ssl\.key\.password=false,config.http.users.u.token=7654321`)
	if err == nil || strings.Contains(err.Error(), "654321") {
		t.Fatalf("got %v, want an error without the value", err)
	}
	for name, want := range refused {
		if got := strings.Contains(err.Error(), " "+name+","); got != want {
			t.Errorf("%s is refused: %t, want %t", name, got, want)
		}
	}
}
