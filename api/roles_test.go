package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// sendAs sends a request with a token, or with none if it is empty.
func sendAs(t *testing.T, h http.Handler, token, line, body string) *httptest.ResponseRecorder {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	r := httptest.NewRequestWithContext(t.Context(), method, "http://localhost"+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func closedHandler(c Connectors) http.Handler {
	registry := prometheus.NewRegistry()
	return Handler(Config{Gatherer: registry, Registerer: registry, Connectors: c, Access: access.Rules{
		Token: "admin", Closed: true, Users: []access.User{{Name: "shift", Token: "operator", Role: access.Operate}},
	}}, false)
}

func TestSignal_SetPositionNeedsAdminister(t *testing.T) {
	const move = `{"type":"set-binlog-position","data":{"binlog_filename":"binlog.000001","binlog_position":4}}`
	for _, tc := range []struct {
		token, body string
		want        int
	}{{"operator", move, 403}, {"operator", `{"type":"pause-snapshot"}`, 202}, {"admin", move, 202}} {
		c := &connectors{all: map[string]connect.Connector{"shop": {}}}
		w := sendAs(t, closedHandler(c), tc.token, "POST /connectors/shop/signals", tc.body)
		if w.Code != tc.want || (len(c.sent) > 0) != (tc.want == 202) {
			t.Errorf("%s sends %s: %d, delivered %v", tc.token, tc.body, w.Code, c.sent)
		}
	}
}

func TestRefusedChanges_OmitReads(t *testing.T) {
	h := closedHandler(&connectors{})
	for _, line := range []string{"GET /connectors", "HEAD /status", "DELETE /connectors/shop"} {
		if w := sendAs(t, h, "", line, ""); w.Code != http.StatusUnauthorized {
			t.Errorf("%s: %d", line, w.Code)
		}
	}
	if metrics := sendAs(t, h, "admin", "GET /metrics", "").Body.String(); !strings.Contains(metrics, `cdcd_http_refused_changes_total{code="401"} 1`) {
		t.Error(metrics)
	}
}

// leaderless is a cluster without a majority. It records the deadline of a call.
type leaderless struct {
	connectors
	deadline time.Time
}

func (l *leaderless) wait(ctx context.Context) error {
	l.deadline, _ = ctx.Deadline()
	return connector.ErrUnavailable
}

func (l *leaderless) States(ctx context.Context) (map[string]connect.Connector, error) {
	return nil, l.wait(ctx)
}

func (l *leaderless) Settings(ctx context.Context, _ ...string) (map[string]connect.Settings, error) {
	return nil, l.wait(ctx)
}

func (l *leaderless) Configure(ctx context.Context, _ string, _ property.Map, _ uint64, _ offsets.Target) error {
	return l.wait(ctx)
}

func (l *leaderless) SetTarget(ctx context.Context, _ string, _ offsets.Target) error {
	return l.wait(ctx)
}

func (l *leaderless) Delete(ctx context.Context, _ string) error { return l.wait(ctx) }

func (*leaderless) Parse(string, property.Map) (config.Config, error) { return config.Config{}, nil }

func (*leaderless) Reach(context.Context, config.Config) error { return nil }

func TestNoMajority_WaitsTenSeconds(t *testing.T) {
	const props = `{"connector.class":"MySqlConnector"}`
	for line, body := range map[string]string{
		"GET /connectors": "", "GET /connectors/shop/offsets": "", "DELETE /connectors/shop": "", "DELETE /connectors/shop/offsets": "",
		"PUT /connectors/shop/pause": "", "PUT /connectors/shop/config": props, "POST /connectors": `{"name":"shop","config":` + props + `}`,
	} {
		l, start := &leaderless{}, time.Now()
		w := sendAs(t, closedHandler(l), "admin", line, body)
		if w.Code != http.StatusServiceUnavailable || !l.deadline.After(start) || l.deadline.After(time.Now().Add(10*time.Second)) {
			t.Errorf("%s: %d, with a timeout of %s", line, w.Code, l.deadline.Sub(start))
		}
	}
}
