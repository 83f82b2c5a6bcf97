package monitoring

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/promtest"
)

type dashboard struct {
	Templating struct {
		List []struct{ Type, Name, Query, AllValue string }
	}
	Panels []panel
}

type panel struct {
	ID                       int
	Type, Title, Description string
	Datasource               struct{ UID string }
	FieldConfig              struct{ Defaults struct{ Unit string } }
	Targets                  []target
	Panels                   []panel // the contents of a collapsed row
}

type target struct{ Expr, LegendFormat string }

// readDashboard returns the dashboard with a flat list of panels, without rows.
func readDashboard(t *testing.T) (d dashboard) {
	t.Helper()
	must(t, json.Unmarshal([]byte(read(t, root+"deploy/grafana/cdcd.json")), &d))
	for _, p := range d.Panels {
		d.Panels = append(d.Panels, p.Panels...)
	}
	d.Panels = slices.DeleteFunc(d.Panels, func(p panel) bool { return p.Type == "row" })
	if len(d.Panels) == 0 {
		t.Fatal("found no panels")
	}
	return d
}

func TestDashboard_PanelsAreComplete(t *testing.T) {
	ids := map[int]bool{}
	for _, p := range readDashboard(t).Panels {
		if ids[p.ID] || p.Description == "" || p.FieldConfig.Defaults.Unit == "" || len(p.Targets) == 0 || p.Datasource.UID != "${datasource}" {
			t.Errorf("%q needs a unique id, a description, a unit, a query and the data source variable", p.Title)
		}
		ids[p.ID] = true
		for _, q := range p.Targets {
			if strings.Contains(q.Expr, "vector(") || strings.Contains(q.Expr, "absent") {
				t.Errorf("%q shows missing data as a value", p.Title)
			}
			for _, s := range selectors(strings.ReplaceAll(q.Expr, "$__rate_interval", "1m")) {
				if !strings.Contains(s, `job="$job"`) {
					t.Errorf("%q mixes clusters in %s", p.Title, s)
				}
			}
		}
	}
}

var (
	labelValues = regexp.MustCompile(`^label_values\((.+), (\w+)\)$`)
	legendLabel = regexp.MustCompile(`\{\{(\w+)\}\}`)
)

// checkQueries resolves each variable to "All" or its first value, and runs every query. want
// contains the expected values of each variable.
func (d dashboard) checkQueries(prom *promtest.Server, want map[string][]string) (err error) {
	values := []string{"$__rate_interval", "1m"}
	for _, v := range d.Templating.List {
		if v.Type == "datasource" {
			continue
		}
		got, err := queryVariable(prom, strings.NewReplacer(values...).Replace(v.Query))
		if len(got) == 0 || !slices.Equal(got, want[v.Name]) {
			return errors.Join(err, fmt.Errorf("variable %s is %q, want %q", v.Name, got, want[v.Name]))
		}
		values = append(values, "$"+v.Name, cmp.Or(v.AllValue, got[0]))
	}
	for _, p := range d.Panels {
		for _, q := range p.Targets {
			q.Expr = strings.NewReplacer(values...).Replace(q.Expr)
			err = errors.Join(err, q.checkData(prom))
		}
	}
	return err
}

func queryVariable(prom *promtest.Server, query string) (values []string, err error) {
	m := labelValues.FindStringSubmatch(query)
	if m == nil {
		return nil, fmt.Errorf("unsupported variable query %s", query)
	}
	err = prom.Get("label/"+m[2]+"/values", url.Values{"match[]": {m[1]}}, &values)
	return values, err
}

// checkData requires at least one series, finite values, and the labels of the legend.
func (q target) checkData(prom *promtest.Server) error {
	samples, err := prom.Query(q.Expr)
	if len(samples) == 0 {
		return errors.Join(err, fmt.Errorf("no data: %s", q.Expr))
	}
	for _, s := range samples {
		if math.IsNaN(s.Value) || math.IsInf(s.Value, 0) {
			return fmt.Errorf("value %v: %s", s.Value, q.Expr)
		}
		for _, m := range legendLabel.FindAllStringSubmatch(q.LegendFormat, -1) {
			if s.Labels[m[1]] == "" && m[1] != "channel" { // the default channel has no name
				return fmt.Errorf("no label %s: %s", m[1], q.Expr)
			}
		}
	}
	return nil
}

// The connector "moved" has left n1, which keeps its last lag. The connector "waiting" has no node.
// Both nodes report the marks of "shop".
func TestDashboard_ConnectorsChangeNodes(t *testing.T) {
	t.Parallel()
	const test = `
tests:
  - input_series:
      - {series: 'cdcd_lag_seconds{job="eu", instance="n1", connector="moved"}', values: 90}
      - {series: 'cdcd_lag_seconds{job="eu", instance="n2", connector="moved"}', values: 2}
      - {series: 'cdcd_connector_ready{job="eu", instance="n2", connector="moved"}', values: 1}
      - {series: 'cdcd_connector_state{job="eu", instance="n1", connector="moved", state="unknown"}', values: 1}
      - {series: 'cdcd_connector_state{job="eu", instance="n2", connector="waiting", state="unassigned"}', values: 1}
      - {series: 'cdcd_repairs_needed{job="eu", instance="n1", connector="shop", reason="values"}', values: 3}
      - {series: 'cdcd_repairs_needed{job="eu", instance="n2", connector="shop", reason="values"}', values: 3}
      - {series: 'cdcd_repairs_needed{job="eu", instance="n2", connector="shop", reason="target"}', values: 1}
    promql_expr_test:
      - {expr: %q, exp_samples: [{labels: '{connector="moved"}', value: 2}]}
      - {expr: %q, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: %q, exp_samples: [{labels: '{}', value: 4}]}
`
	queries, variables := map[string]string{}, strings.NewReplacer("$job", "eu", "$connector", ".*")
	for _, p := range readDashboard(t).Panels {
		queries[p.Title] = variables.Replace(p.Targets[0].Expr)
	}
	file := filepath.Join(t.TempDir(), "test.yaml")
	must(t, os.WriteFile(file, fmt.Appendf(nil, test, queries["Read lag"], queries["Not ready"], queries["Repairs needed"]), 0o600))
	if out, err := promtest.Promtool(t, "", "test", "rules", file); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
