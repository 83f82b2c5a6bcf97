package monitoring

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/internal/server/monitor"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/promtest"
)

func TestMain(m *testing.M) { mysqltest.Wrap(m).Run() }

func TestPrometheus_ScrapesCluster(t *testing.T) {
	t.Parallel()
	r := startRig(t)
	r.await("every node is scraped", func() error { return target{Expr: "sum(up) == 4"}.checkData(r.prom) })
	r.awaitAlerts()

	// Some series exist only after a fault.
	r.skipRowEvent("legacy")
	r.failConnector("legacy")
	r.awaitAlerts("CdcdConnectorFailed legacy", "CdcdRepairNeeded legacy", "CdcdRowEventsSkipped legacy")
	for _, rule := range r.rules {
		if slices.Contains(groupAlerts, rule.Alert) {
			continue
		}
		for _, s := range selectors(rule.Expr) {
			r.await("the metrics of "+rule.Alert+" exist", func() error { return target{Expr: s}.checkData(r.prom) })
		}
	}

	r.awaitData(`ALERTS{alertname="Disconnected",name="legacy"}`)
	r.awaitData(`debezium_metrics_MilliSecondsSinceLastEvent{context="snapshot",name="shop"} > 3000`)
	r.awaitDebeziumAlerts() // its table has been quiet since the snapshot

	d := readDashboard(t)
	r.await("every dashboard query returns data", func() error {
		r.primary.Exec(t, "INSERT INTO shop.t VALUES ()")
		return d.checkQueries(r.prom, map[string][]string{"job": {"capture", "cdcd-tls"}, "connector": {"legacy", "shop"}})
	})
	r.await("the queries of Debezium's dashboards return data", r.checkDebeziumQueries)
	checkExposition(t, r.single)
	for _, n := range r.Nodes {
		checkExposition(t, n.Daemon)
	}

	r.cutKafka()
	r.awaitDebeziumAlerts("Lagging")
	r.Heal()
	r.awaitDebeziumAlerts()

	for _, n := range r.Nodes {
		n.MySQL.Cut()
	}
	r.await("the loss of the database is detected", func() error {
		if active, err := r.activeAlerts(); !slices.Contains(active, "CdcdConnectorStalled shop") {
			return errors.Join(err, fmt.Errorf("active alerts: %q", active))
		}
		return nil
	})
	r.awaitDebeziumAlerts("Disconnected", "Silent")

	for _, n := range r.Nodes {
		n.Kill()
	}
	r.awaitAlerts("CdcdClusterDown")
}

// groupAlerts need a group and a list of servers, which the rig lacks.
var groupAlerts = []string{"CdcdGroupMemberUnhealthy", "CdcdNoFailoverCandidate"}

func TestRules_GroupMetricsExist(t *testing.T) {
	status := &monitor.Status{Member: &monitor.Member{}, Standbys: &monitor.Standbys{}}
	registry := prometheus.NewRegistry()
	registry.MustRegister(prometheus.CollectorFunc(func(to chan<- prometheus.Metric) { status.Collect("shop", to) }))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	exists := map[string]bool{}
	for _, f := range families {
		exists[f.GetName()] = true
	}
	found := 0
	for _, rule := range readRules(t) {
		if used := selectors(rule.Expr); slices.Contains(groupAlerts, rule.Alert) && len(used) == 1 && exists[used[0]] {
			found++
		}
	}
	if found != len(groupAlerts) {
		t.Errorf("only %d of the alerts %q use one of the metrics %v", found, groupAlerts, exists)
	}
}

// activeAlerts returns the name and connector of each pending or firing alert, in sorted order.
func (r *rig) activeAlerts() (active []string, err error) {
	for _, rule := range r.rules {
		samples, err := r.prom.Query(rule.Expr)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", rule.Alert, err)
		}
		// Whether this alert fires depends on the number of retries, and so on timing.
		if rule.Alert == "CdcdConnectorRestarting" {
			continue
		}
		for _, s := range samples {
			active = append(active, strings.TrimSpace(rule.Alert+" "+s.Labels["connector"]))
		}
	}
	slices.Sort(active)
	return active, nil
}

func (r *rig) awaitAlerts(want ...string) {
	r.t.Helper()
	r.await(fmt.Sprintf("the active alerts are %q", want), func() error {
		got, err := r.activeAlerts()
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("active alerts: %q", got)
		}
		return err
	})
}

// camelCaseFinding is the only accepted finding. These names are Debezium's, and are released.
var camelCaseFinding = regexp.MustCompile(`(?m)^debezium_metrics_\w+ metric names should be written in 'snake_case' not 'camelCase'\n`)

func checkExposition(t *testing.T, d *daemontest.Daemon) {
	t.Helper()
	code, body := d.Get("/metrics")
	if code != http.StatusOK {
		t.Fatalf("/metrics: %d %s", code, body)
	}
	out, err := promtest.Promtool(t, body, "check", "metrics")
	if camelCaseFinding.ReplaceAllString(out, "") != "" || (err != nil && out == "") {
		t.Errorf("promtool check metrics: %v\n%s", err, out)
	}
}
