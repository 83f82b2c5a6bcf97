package monitoring

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"cdcd/internal/test/env/promtest"
)

const (
	root          = "../../../../"
	rulesFile     = root + "deploy/prometheus/alerts.yaml"
	ruleTestsFile = root + "deploy/prometheus/alerts_test.yaml"
)

// selector matches a metric with its label matchers, or a function with its opening parenthesis.
var selector = regexp.MustCompile(`\b(\w+_\w+|up)\b(\{[^}]*\}| ?\()?`)

// selectors returns the vector selectors of an expression, without range or offset.
func selectors(expr string) (all []string) {
	for _, s := range selector.FindAllString(expr, -1) {
		if !strings.HasSuffix(s, "(") {
			all = append(all, s)
		}
	}
	return all
}

type rule struct {
	Alert, Expr         string
	Labels, Annotations map[string]string
}

func readRules(t *testing.T) (rules []rule) {
	t.Helper()
	var file struct{ Groups []struct{ Rules []rule } }
	must(t, yaml.Unmarshal([]byte(read(t, rulesFile)), &file))
	for _, g := range file.Groups {
		rules = append(rules, g.Rules...)
	}
	if len(rules) == 0 {
		t.Fatal("found no rules")
	}
	return rules
}

func TestRules_Promtool(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"check", "rules", "--lint-fatal", rulesFile}, {"test", "rules", ruleTestsFile}} {
		if out, err := promtest.Promtool(t, "", args...); err != nil {
			t.Errorf("promtool %s: %v\n%s", args, err, out)
		}
	}
}

func TestRules_EveryAlertIsDocumented(t *testing.T) {
	runbook, rules := read(t, root+"docs/guides/runbook.md"), readRules(t)
	for _, r := range rules {
		if !strings.Contains(runbook, "\n### "+r.Alert+"\n") {
			t.Errorf("%s has no heading in the runbook", r.Alert)
		}
		want := `{{ or $externalLabels.cdcd_url "http://localhost:8083" }}/ui/runbook#` + strings.ToLower(r.Alert)
		if got := r.Annotations["runbook_url"]; got != want {
			t.Errorf("%s: runbook_url is %s, want %s", r.Alert, got, want)
		}
		if r.Annotations["summary"] == "" || !slices.Contains([]string{"warning", "critical"}, r.Labels["severity"]) {
			t.Errorf("%s needs a summary, and the severity warning or critical", r.Alert)
		}
	}
	if entries := strings.Count(runbook, "\n### Cdcd"); entries != len(rules) {
		t.Errorf("the runbook has %d entries for %d alerts", entries, len(rules))
	}
}

func TestRules_EveryAlertIsTested(t *testing.T) {
	tests := read(t, ruleTestsFile)
	_, healthy, _ := strings.Cut(tests, "- name: healthy\n")
	healthy, _, _ = strings.Cut(healthy, "- name: ")
	for _, r := range readRules(t) {
		if !strings.Contains(tests, `{labels: 'ALERTS{alertname="`+r.Alert+`"`) {
			t.Errorf("no rule test fires %s", r.Alert)
		}
		for _, s := range selectors(r.Expr) {
			if name, _, _ := strings.Cut(s, "{"); !strings.Contains(healthy, "'"+name+"{") {
				t.Errorf("%s: the rule test \"healthy\" has no series of %s", r.Alert, name)
			}
		}
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
