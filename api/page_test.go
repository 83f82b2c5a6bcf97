package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/internal/health/status"
)

const (
	operatorToken = "operator-s3cret"
	readerToken   = "reader-s3cret"
	pauseShop     = "/ui/action?name=shop&action=pause"
)

// pageNode is a node that serves the status page.
type pageNode struct {
	connectors
	http.Handler

	key      string
	restarts int
	overview status.Overview
	detail   status.Detail
	tables   []string
	listErr  error
	logs     *observer.ObservedLogs
}

func pageRules() access.Rules {
	return access.Rules{Closed: true, Origins: []string{"https://ui.example"}, Users: []access.User{
		{Name: "deploy", Certificate: "deploy.example", Role: access.Operate},
		{Name: "shift", Token: operatorToken, Role: access.Operate},
		{Name: "viewer", Token: readerToken, Role: access.Read},
	}}
}

func newPageNode(key string, rules access.Rules) *pageNode {
	core, logs := observer.New(zap.InfoLevel)
	n := &pageNode{key: key, logs: logs, connectors: connectors{all: map[string]connect.Connector{"shop": {Node: "n1"}}}}
	registry := prometheus.NewRegistry()
	n.Handler = Handler(Config{Gatherer: registry, Registerer: registry, Connectors: n, Access: rules, Logger: zap.New(core)}, true)
	return n
}

func (n *pageNode) CookieKey() []byte { return []byte(n.key) }

func (n *pageNode) Overview(context.Context) status.Overview { return n.overview }

func (n *pageNode) Detail(_ context.Context, name string) (status.Detail, bool) {
	c, found := n.all[name]
	d := n.detail
	d.Name, d.Target, d.Marks = name, c.Target.String(), status.SummarizeMarks(name, &n.marks, nil)
	return d, found
}

func (n *pageNode) CapturedTables(context.Context, string) ([]string, error) {
	return n.tables, n.listErr
}

func (n *pageNode) Restart(_ context.Context, name string) error {
	return n.change(name, func(connect.Connector) { n.restarts++ })
}

// browser keeps cookies, and sends them regardless of their path and expiry.
type browser struct {
	testing.TB

	node    http.Handler
	origin  string
	header  http.Header
	cookies map[string]*http.Cookie
}

func newBrowser(tb testing.TB, node http.Handler) *browser {
	tb.Helper()
	return &browser{TB: tb, node: node, cookies: map[string]*http.Cookie{}}
}

func (b *browser) send(method, path, form string, want int) *httptest.ResponseRecorder {
	b.Helper()
	r := httptest.NewRequestWithContext(b.Context(), method, cmp.Or(b.origin, "http://localhost:8083")+path, strings.NewReader(form))
	maps.Copy(r.Header, b.header)
	if form != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for _, c := range b.cookies {
		r.AddCookie(c)
	}
	w := httptest.NewRecorder()
	b.node.ServeHTTP(w, r)
	if w.Code != want {
		b.Fatalf("%s %s with %v: status %d, want %d\n%s", method, path, b.header, w.Code, want, w.Body)
	}
	for _, line := range w.Header().Values("Set-Cookie") {
		c, err := http.ParseSetCookie(line)
		if err != nil || len(line) > 4096 {
			b.Fatalf("invalid cookie of %d bytes: %v", len(line), err)
		}
		b.cookies[c.Name] = c
		if c.MaxAge < 0 {
			delete(b.cookies, c.Name)
		}
	}
	return w
}

func (b *browser) get(path string, want int) string {
	b.Helper()
	return b.send(http.MethodGet, path, "", want).Body.String()
}

// submit posts a form and returns the location of the redirect.
func (b *browser) submit(path, form string) string {
	b.Helper()
	return b.send(http.MethodPost, path, form, http.StatusSeeOther).Header().Get("Location")
}

func (b *browser) login(token string) *browser {
	b.Helper()
	b.submit("/ui/login", "token="+token)
	return b
}

func TestPage_Headers(t *testing.T) {
	b := newBrowser(t, newPageNode("key", pageRules())).login(operatorToken)
	b.header = http.Header{"Origin": {"https://ui.example"}}
	for path, code := range map[string]int{
		"/ui": 200, "/ui?page=-9&q=%ff": 200, "/ui?page=99999999999999999999": 200, "/ui/": 303, "/ui/login": 200, "/ui/runbook": 200,
		"/ui/setup?name=shop": 200, "/ui/setup?name=gone": 404, "/ui/docs/guides/archive.md": 200, "/ui/docs/guides/gone.md": 404, "/ui/docs/guides": 404,
		"/ui/docs": 200, "/ui/docs/": 303,
		"/ui/connector?name=shop": 200, "/ui/connector?name=gone": 404, "/ui/action?name=gone&action=stop": 404,
		"/ui/action?name=shop&action=delete": 404, "/ui/logout": 404, "/ui/static/gone.js": 404, "/ui/static/style.css?v=other": 200,
	} {
		h := b.send(http.MethodGet, path, "", code).Header()
		if !strings.Contains(h.Get("Content-Security-Policy"), "frame-ancestors 'none'") || h.Get("Cache-Control") != "no-store" || h.Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("%s: %v", path, h)
		}
	}
}

func TestPage_AssetsAreCachedAndNeedNoLogin(t *testing.T) {
	b := newBrowser(t, newPageNode("key", pageRules()))
	asset := regexp.MustCompile(`/ui/static/[^"]+`).FindString(b.get("/ui/runbook", 200))
	if h := b.send(http.MethodGet, asset, "", 200).Header(); !strings.Contains(h.Get("Cache-Control"), "immutable") {
		t.Errorf("%s: %v", asset, h)
	}
}

func TestPage_StaleNodeDoesNotReportDeletion(t *testing.T) {
	n := newPageNode("key", access.Rules{})
	n.overview.Stale = "no leader"
	newBrowser(t, n).get("/ui/connector?name=new", 503)
}

// BenchmarkPage measures one refresh with 1,000 connectors. Fifty open pages send 25 per second.
func BenchmarkPage(b *testing.B) {
	n := newPageNode("key", pageRules())
	figure, now := 1234.5, time.Now()
	for i := range 1000 {
		n.overview.Connectors = append(n.overview.Connectors, status.Summary{
			Name: fmt.Sprint("shop-", i), Node: "n1", Health: status.Failing, State: "retrying", Problem: "cannot connect to the server: connection refused",
			LagSeconds: &figure, RowsPerSecond: &figure, SecondsUntilLoss: &figure,
		})
	}
	n.detail = status.Detail{Summary: n.overview.Connectors[0], Time: now}
	for age := status.HistoryLength; age > 0; age -= status.SampleInterval {
		n.detail.History = append(n.detail.History, status.Sample{Time: now.Add(-age), RowsPerSecond: age.Seconds(), LagSeconds: age.Hours()})
	}
	for i := range 100 {
		n.detail.Tables = append(n.detail.Tables, status.TableCounts{Table: fmt.Sprint("shop.t", i), Creates: 123456})
	}
	for i := range 10 {
		n.detail.Errors = append(n.detail.Errors, status.RecentError{Time: now, Count: 1, Message: fmt.Sprint(n.detail.Problem, i)})
	}
	for name, path := range map[string]string{"overview": "/ui", "connector": "/ui/connector?name=shop"} {
		for _, cached := range []bool{false, true} {
			b.Run(fmt.Sprintf("%s/cached=%t", name, cached), func(b *testing.B) {
				page := newBrowser(b, n).login(operatorToken)
				for i := 0; b.Loop(); i++ {
					if !cached {
						n.overview.Stale, n.detail.Stale = fmt.Sprint(i), fmt.Sprint(i)
					}
					page.send(http.MethodGet, path, "", 200)
				}
			})
		}
	}
}
