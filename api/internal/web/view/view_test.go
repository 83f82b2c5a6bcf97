package view

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/health/manual"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
)

func visibleText(page []byte) string {
	return strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(page), " ")), " ")
}

func requireText(t *testing.T, page []byte, wants ...string) {
	t.Helper()
	got := visibleText(page)
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("missing %q in: %s", want, got)
		}
	}
}

func TestRenderer_UntrustedText(t *testing.T) {
	for name, page := range pagesWithText("\" x=\"<marquee>\u202e\x1b\x00") {
		if bytes.Contains(page, []byte("<marquee")) || bytes.Contains(page, []byte(`" x="`)) {
			t.Errorf("%s contains unescaped markup", name)
		}
		if strings.ContainsAny(visibleText(page), "\u202e\x1b\x00") {
			t.Errorf("%s shows control characters", name)
		}
		requireText(t, page, "&lt;marquee&gt;???")
	}
}

func TestOverview_FilterAndPages(t *testing.T) {
	r, o := New(), healthyOverview(1000)
	o.Connectors[0] = failedDetail().Summary
	for _, tc := range []struct {
		query      string
		page, rows int
		want       string
	}{
		{"", math.MinInt, 50, "1–50 of 1,000 Next"},
		{"", 2, 50, "51–100 of 1,000 Previous Next"},
		{"", math.MaxInt, 50, "951–1,000 of 1,000 Previous"},
		{"SHOP-0", 2, 49, "51–99 of 99"},
		{"is:failing", 9, 1, "billing " + purgedError + " failed 6m 52s unknown now cdc2"},
		{"node:cdc2 is:running shop-00", 1, 3, "shop-007"},
		{"node:cdc", 1, 0, "No connector matches"},
	} {
		page := r.Overview(Page{}, o, tc.query, tc.page)
		if got := bytes.Count(page, []byte("<tr data-key")); got != tc.rows {
			t.Errorf("query %q, page %d: %d rows, want %d", tc.query, tc.page, got, tc.rows)
		}
		requireText(t, page, tc.want, "1 failing 999 healthy")
	}
}

func TestOverview_StaleIsNotEmpty(t *testing.T) {
	requireText(t, New().Overview(Page{}, status.Overview{Stale: "no leader"}, "", 1), "Out of date ·", "no leader", "cannot list")
	requireText(t, New().Overview(Page{}, status.Overview{}, "", 1), "Create a connector", "does not refresh without JavaScript")
}

func TestConnector_Content(t *testing.T) {
	r, d := New(), failedDetail()
	remedy, _ := r.runbook().Find("", purgedError)
	requireText(t, r.Connector(operator(), d, Outcome{Action: Resume}),
		"resume request was accepted", "What to do "+visibleText([]byte(remedy.For(d.Name).HTML)), "Runbook: Position errors",
		"Time left 12m 34s", "2 more tables not listed. You can cancel this snapshot when the connector is streaming. Rows per second", "billing.invoices 1,204,331 88,120 17 4,200,000 1 billing.refunds",
		"added column note", "invoices.v2 backfilling", "6m 40s ago", "3 times", "does not retry", "now from a binlog purge")
	requireText(t, r.Connector(Page{}, status.Detail{Summary: healthyOverview(1).Connectors[0]}, Outcome{}), "if it stops now")
	if r.notice(Outcome{Action: Pause}, d.Summary) != nil {
		t.Error("a resumed connector still acknowledges the pause")
	}
	if !reflect.DeepEqual(d, failedDetail()) {
		t.Error("rendering modified the shared data")
	}
	d = status.Detail{Summary: status.Summary{Node: "cdc2", Problem: strings.Repeat("é", 700) + " cause"}}
	requireText(t, r.Connector(Page{}, d, Outcome{}), "é… Full text", "é cause", "log of node cdc2", "Changes by table Unknown", "No samples")
}

func TestActions_FitStateAndRole(t *testing.T) {
	for _, tc := range []struct {
		page                Page
		state, target, want string
	}{
		{operator(), "running", "running", "Pause Restart… Snapshot… Stop…"},
		{operator(), "failed", "running", "Resume Pause Restart… Stop…"},
		{operator(), "retrying", "running", "Pause Restart… Stop…"},
		{operator(), "running", "paused", "Resume Stop…"},
		{operator(), "stopped", "stopped", "Resume"},
		{Page{CanLogin: true}, "running", "running", "Log in with the operate role to control this connector."},
		{Page{}, "running", "running", "To control this connector, set http.token in cdcd.yaml and log in."},
	} {
		if got := visibleText(fmt.Append(nil, actions(tc.page, status.Summary{State: tc.state, Target: tc.target}))); got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}

func TestRunbook_FallbackSectionsExist(t *testing.T) {
	page, _ := New().Manual(Page{}, manual.Runbook)
	for _, anchor := range []string{failuresSection, retriesSection, warningsSection, clusterSection} {
		if !bytes.Contains(page, []byte(`id="`+anchor+`"`)) {
			t.Errorf("the runbook has no section %s", anchor)
		}
	}
}

func TestManual_PagesStartWithTheirTitle(t *testing.T) {
	for name, render := range newManualPages() {
		if title, html := render(); title == "" || !strings.HasPrefix(html, "<h1") {
			t.Errorf("%s has the title %q, and starts with %.80q", name, title, html)
		}
	}
}

func TestChart_Gaps(t *testing.T) {
	now := fixtureTime()
	sample := func(age int, lag float64) status.Sample {
		return status.Sample{Time: now.Add(-time.Duration(age) * time.Second), LagSeconds: lag}
	}
	history := []status.Sample{sample(3610, 9), sample(50, 0), sample(40, 2), sample(30, math.NaN()), sample(20, 1), sample(0, 1)}
	if got, want := linePath(lagChart().points(history, now), 2, time.Hour), "M710 200h0L712 0M716 100h0M720 100h0"; got != want {
		t.Errorf("path = %s, want %s", got, want)
	}
}

func TestChart_FitsHistory(t *testing.T) {
	d := failedDetail()
	for samples, want := range map[int]string{1: "10s ago 5s ago", 5: "40s ago 20s ago", 58: "10m ago 5m ago", 360: "1h ago 30m ago"} {
		chart := fmt.Append(nil, rateChart().render(d.History[360-samples:], d.Time))
		requireText(t, chart, want)
		if samples > 1 && !regexp.MustCompile(`"series" d="M\d\d? `).Match(chart) {
			t.Errorf("%d samples do not start at the left: %s", samples, chart)
		}
	}
}

func TestProblem_NamesOneActionAndLinksToPages(t *testing.T) {
	f := func(err error, unwanted, want string) {
		t.Helper()
		err = problem.Explain(err, "shop")
		panel := fmt.Sprint(New().currentProblem(status.Summary{State: "failed", Problem: err.Error(), Cause: problem.ReportOf(err)}))
		if strings.Contains(strings.ToLower(panel), unwanted) || !strings.Contains(panel, want) {
			t.Errorf("want %q without %q in %s", want, unwanted, panel)
		}
	}
	f(problem.New("kafka.too-large", "reworded"), "resume", `href="/ui/docs/guides/large-values.md"`)
	f(errors.New("see docs/guides/runbook.md#start-over. Then retry"), "</a>#", `href="/ui/runbook#start-over"`)
	f(problem.Kind{Advice: problem.StartOver("")}.New("lost"), "restart it", "does not retry")
	f(problem.Kind{Procedure: true}.New("follow docs/guides/disasters.md#purged-binlog"), "restart", "does not retry")
	f(errors.New("its binlog was reset or replaced"), "restart", "does not retry")
	f(errors.New("an unknown error"), "resume", "Restart it")
	f(errors.New("see docs/guides/gone.md or docs/guides/marks.md. Then retry"), "/ui/docs/guides/gone", `gone.md or <a href="/ui/docs/guides/marks.md">docs/guides/marks.md</a>.`)
}

func TestSetup_ArchiveRange(t *testing.T) {
	d := failedDetail()
	requireText(t, fmt.Append(nil, archiveRange(status.Detail{})), "Not enabled")
	requireText(t, fmt.Append(nil, archiveRange(d)), "Unknown")
	d.Archive = &status.ArchiveRange{From: "b.1:4", To: "b.2:9", Oldest: d.Since, Newest: d.Time, Bytes: 9e6, Segments: 3, Gaps: 1}
	requireText(t, fmt.Append(nil, archiveRange(d)), "2026-03-08 08:30:05 UTC to 2026-03-09 14:30:05 UTC 9.0 MB in 3 segments 1 gap before this range From b.1:4 To b.2:9")
}

func TestChart_Ceiling(t *testing.T) {
	for peak, want := range map[float64]float64{0: 0.02, 0.25: 0.4, 1.1: 2, 45: 60, 412: 480, 3601: 7200} {
		if got := secondsCeiling(peak); got != want {
			t.Errorf("secondsCeiling(%v) = %v, want %v", peak, got, want)
		}
	}
}

func BenchmarkOverview(b *testing.B) {
	r, o := New(), healthyOverview(1000)
	for b.Loop() {
		r.Overview(operator(), o, "", 1)
	}
}

func BenchmarkConnector(b *testing.B) {
	r, d := New(), failedDetail()
	d.Tables, d.Errors = slices.Repeat(d.Tables, 50), slices.Repeat(d.Errors, 10)
	for b.Loop() {
		r.Connector(operator(), d, Outcome{})
	}
}
