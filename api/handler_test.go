package api

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// part is ready while err is nil.
type part struct {
	err    error
	status any
}

func (p part) Ready() error { return p.err }
func (p part) Status() any  { return p.status }

// get asks a handler of the given parts.
func get(t *testing.T, path string, all map[string]Component) (int, string) {
	t.Helper()
	return request(t, Handler(Config{Gatherer: prometheus.NewRegistry(), Parts: fixed(all)}, true), http.MethodGet, path)
}

func request(t *testing.T, h http.Handler, method, path string) (int, string) {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, path, http.NoBody))
	return w.Code, w.Body.String()
}

func TestReadyz_NamesEveryReason(t *testing.T) {
	if code, body := get(t, "/readyz", map[string]Component{"a": part{}}); code != 200 || body != "ok\n" {
		t.Fatalf("ready: %d %q", code, body)
	}
	down := map[string]Component{"b": part{err: errors.New("no source")}, "a": part{}, "c": part{err: errors.New("no\x1b[1m\nleader")}}
	if code, body := get(t, "/readyz", down); code != 503 || body != "b: no source\nc: no?[1m leader\n" {
		t.Fatalf("not ready: %d %q", code, body)
	}
	if code, _ := get(t, "/healthz", down); code != 200 {
		t.Fatalf("a process that waits is healthy, not %d", code)
	}
}

func TestStatus_IsJSONOfAllParts(t *testing.T) {
	code, body := get(t, "/status", map[string]Component{"node": part{err: errors.New("no leader"), status: map[string]int{"term": 3}}})
	var got struct {
		Ready   bool
		Reasons map[string]string
		Parts   map[string]map[string]int
	}
	if err := json.Unmarshal([]byte(body), &got); err != nil || code != 200 {
		t.Fatalf("%d %s: %v", code, body, err)
	}
	if got.Ready || got.Reasons["node"] != "no leader" || got.Parts["node"]["term"] != 3 {
		t.Fatalf("status is %s", body)
	}
}

// told is a part with notifications.
type told struct{ part }

func (told) Notifications() any { return []string{"STARTED"} }

func TestNotifications_OfThisNode(t *testing.T) {
	all := map[string]Component{"connector shop": told{}, "cluster": part{}}
	f := func(name string, code int, body string) {
		t.Helper()
		if c, b := get(t, "/connectors/"+name+"/notifications", all); c != code || strings.TrimSpace(b) != body {
			t.Errorf("%s: %d %s", name, c, b)
		}
	}
	f("shop", 200, `["STARTED"]`)
	f("other", 404, `{"error_code":404,"message":"Connector other does not run on this node"}`)
}

func TestStatus_UnprintableIsAnError(t *testing.T) {
	if code, _ := get(t, "/status", map[string]Component{"node": part{status: func() {}}}); code != 500 {
		t.Fatalf("code %d", code)
	}
}

func TestMetrics_ComeFromTheRegistry(t *testing.T) {
	reg := prometheus.NewRegistry()
	c := prometheus.NewCounter(prometheus.CounterOpts{Name: "cdcd_test_total", Help: "A test."})
	reg.MustRegister(c)
	c.Add(2)
	code, body := request(t, Handler(Config{Gatherer: reg, Parts: fixed(nil)}, true), http.MethodGet, "/metrics")
	if code != 200 || !strings.Contains(body, "cdcd_test_total 2") {
		t.Fatalf("%d %s", code, body)
	}
}

func TestHandler_RefusesWhatItDoesNotOffer(t *testing.T) {
	h := Handler(Config{Gatherer: prometheus.NewRegistry(), Parts: fixed(nil)}, true)
	if code, body := request(t, h, http.MethodPost, "/status"); code != 405 || body != `{"error_code":405,"message":"HTTP 405 Method Not Allowed"}`+"\n" {
		t.Fatalf("POST: %d %s", code, body)
	}
	if code, body := request(t, h, http.MethodGet, "/nothing"); code != 404 || body != `{"error_code":404,"message":"HTTP 404 Not Found"}`+"\n" {
		t.Fatalf("unknown path: %d %s", code, body)
	}
}

func TestServer_AnswersUntilClose(t *testing.T) {
	s, err := Open(t.Context(), Config{Listen: "127.0.0.1:0", Gatherer: prometheus.NewRegistry()})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(t.Context(), Config{Listen: s.Addr()}); err == nil || !strings.Contains(err.Error(), s.Addr()) {
		t.Fatalf("a second server on the same address: %v", err)
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Get("http://" + s.Addr() + "/healthz")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if body, err := io.ReadAll(resp.Body); err != nil || string(body) != "ok\n" {
		t.Fatalf("%q %v", body, err)
	}
	if err := s.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if resp, err := client.Get("http://" + s.Addr() + "/healthz"); err == nil {
		resp.Body.Close()
		t.Fatal("answered after Close")
	}
}

// fixed are parts that stay the same.
func fixed(all map[string]Component) func() map[string]Component {
	return func() map[string]Component { return all }
}

func TestNodeReadyz_KubeletProbe(t *testing.T) {
	var reason error
	cfg := Config{
		Gatherer: prometheus.NewRegistry(), Token: "secret", NodeReady: func() error { return reason },
		Parts: fixed(map[string]Component{"connector shop": part{err: errors.New("failed")}}),
	}
	f := func(code int, body string) {
		t.Helper()
		if c, b := request(t, Handler(cfg, false), http.MethodGet, "https://192.0.2.7:8083/readyz/node"); c != code || b != body {
			t.Errorf("got %d %q, want %d %q", c, b, code, body)
		}
	}
	reason = errors.New("no leader")
	f(503, "cluster: no leader\n")
	cfg.Access.Closed = true
	f(503, "not ready\n")
	reason = nil
	f(200, "ok\n")
}
