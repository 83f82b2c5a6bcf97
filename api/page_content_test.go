package api

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/incremental"
	"cdcd/connector/signal"
	"cdcd/internal/health/manual"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
)

func numberedNames(count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf("tenant-%04d.orders", i))
	}
	return names
}

func TestPage_ContentFitsRole(t *testing.T) {
	rules := pageRules()
	newBrowser(t, newPageNode("key", rules)).get("/ui/setup?name=shop", 303)
	rules.Token, rules.Closed = "admin-s3cret", false
	n := newPageNode("key", rules)
	n.detail.State, n.detail.Snapshots = "snapshot", []status.Snapshot{{Incremental: true}}
	n.detail.Setup = status.Setup{Database: "db.example", NodeBrokers: "kafka.example", Properties: make([]status.Property, 1)}
	for _, token := range []string{rules.Token, operatorToken, readerToken, ""} { // the administrator fills the cache
		b, canOperate := newBrowser(t, n), token == rules.Token || token == operatorToken
		if token != "" {
			b.login(token)
		}
		body := b.get("/ui/connector?name=shop", 200) + b.get("/ui/setup?name=shop", 200)
		for text, want := range map[string]bool{"db.example": true, "kafka.example": token == rules.Token, "cancel-snapshot": canOperate} {
			if strings.Contains(body, text) != want {
				t.Errorf("token %q: want %s visible = %t", token, text, want)
			}
		}
	}
	reader := newBrowser(t, n).login(readerToken)
	reader.send(http.MethodPost, snapshotShop, "page=1", 403)
	reader.send(http.MethodPost, "/ui/action?name=shop&action=cancel-snapshot", "", 403)
}

func TestPage_SizeIsBounded(t *testing.T) {
	n := newPageNode("key", pageRules())
	n.tables = numberedNames(10_000)
	n.detail.Topics, n.detail.Setup.Properties = n.tables, []status.Property{{Value: strings.Join(n.tables, ",")}}
	b := newBrowser(t, n).login(operatorToken)
	for _, path := range []string{"/ui/connector?name=shop", snapshotShop} {
		if body := b.get(path, 200); len(body) > 16<<10 || !strings.Contains(body, "All 10,000 t") {
			t.Errorf("%s has %d bytes: %.9000s", path, len(body), body)
		}
	}
	if got := strings.Count(b.get("/ui/setup?name=shop", 200), "tenant-"); got != 20_000 {
		t.Errorf("the whole setup has %d names", got)
	}
}

func TestPicker_SnapshotsExactlyTheSelection(t *testing.T) {
	n := newPageNode("key", pageRules())
	odd := []string{" a.b", "a.*", "a.Orders", "a.b\r\nc", `a.b$, (c)|\`, `a.c\,%2F+"é`}
	n.tables = slices.Concat(odd, []string{"a.orders"}, numberedNames(10_000))
	b := newBrowser(t, n).login(operatorToken)
	checked := regexp.MustCompile(`name="(\w+)" value="([^"]*)" checked`)
	f := func(form url.Values, want []string) {
		t.Helper()
		n.sent = nil
		for _, query := range []string{"&page=999", "&page=1&q=none", "&page=1&q=a."} {
			body := b.send(http.MethodPost, snapshotShop, form.Encode()+query, 200).Body.String()
			form = url.Values{}
			for _, m := range checked.FindAllStringSubmatch(body, -1) {
				form.Add(m[1], m[2])
			}
		}
		b.get(b.submit(snapshotShop, form.Encode()), 200)
		s, err := n.sent[0].Signal()
		if err != nil || len(n.sent) != 1 {
			t.Fatalf("%d signals: %v", len(n.sent), err)
		}
		patterns := s.Action.(signal.Execute).Collections
		if len(patterns) != len(want) {
			t.Fatalf("%d patterns, want %d", len(patterns), len(want))
		}
		for i, p := range patterns {
			if !p.Match(want[i]) || slices.ContainsFunc(n.tables[:10], func(name string) bool { return name != want[i] && p.Match(name) }) {
				t.Errorf("%q does not match exactly %q", p.Text, want[i])
			}
		}
	}
	form := url.Values{"all": {"TENANT-000"}}
	for _, name := range odd {
		form.Add("table", url.QueryEscape(name))
	}
	f(form, slices.Concat(odd, numberedNames(10)))
	f(url.Values{"all": {""}}, n.tables)
}

func TestPicker_FailureStartsNothing(t *testing.T) {
	n := newPageNode("key", pageRules())
	n.tables = []string{"shop.a"}
	b := newBrowser(t, n).login(operatorToken)
	f := func(form string, code int, want string) {
		t.Helper()
		if body := b.get(b.submit(snapshotShop, form), code); !regexp.MustCompile(want).MatchString(body) || len(n.sent) > 0 {
			t.Errorf("sent %v; want %q in %s", n.sent, want, body)
		}
	}
	f("type=blocking", 400, "Select at least one table")
	f("table=shop.a&table=shop.gone", 409, `these tables: shop.gone.*"shop.a" checked`)
	f("table="+strings.Join(numberedNames(500), "&table="), 409, "these tables: tenant-0000")
	b.send(http.MethodPost, snapshotShop, "page=1&all="+strings.Join(numberedNames(21), "&all="), 400)
	b.send(http.MethodPost, snapshotShop, "page=1&q="+strings.Repeat("a", 401), 400)
	const unmatched = `shop\.a, (?-i:shop\.\(B\))`
	n.err = problem.Kind{Subject: unmatched}.Errorf("%w: %s", incremental.ErrNotCaptured, unmatched)
	f("table=shop.a", 400, `These are not: shop\.a, shop\.\(B\)<`)
	n.listErr = errors.New("no leader")
	f("table=shop.a", 503, "no leader.*<textarea")
}

func TestManual_EveryLinkWorksWithoutLogin(t *testing.T) {
	b, pages := newBrowser(t, newPageNode("key", pageRules())), map[string]string{}
	for _, name := range manual.Names() {
		_, pages[manual.URL(name)], _ = strings.Cut(b.get(manual.URL(name), 200), "<main")
	}
	links := regexp.MustCompile(`<(?:a href|img src)="([^"#]*)#?([^"]*)"`)
	for path, body := range pages {
		for _, m := range links.FindAllStringSubmatch(body, -1) {
			if pages[m[1]] == "" || (m[2] != "" && !strings.Contains(pages[m[1]], ` id="`+m[2]+`"`)) {
				t.Errorf("%s has the broken link %s", path, m[0])
			}
		}
	}
	for _, want := range []string{`href="/ui/docs/guides/tutorial.md"`, `href="/ui/runbook"`, "(docs/architecture.md)"} {
		if !strings.Contains(pages["/ui/docs"], want) {
			t.Errorf("the index lacks %s", want)
		}
	}
	for _, want := range []string{`href="/ui/docs/guides/disasters.md"`, "&lt;connector&gt;", "<table>"} {
		if !strings.Contains(pages["/ui/runbook"], want) {
			t.Errorf("the runbook lacks %s", want)
		}
	}
}
