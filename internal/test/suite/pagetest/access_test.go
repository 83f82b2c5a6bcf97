package pagetest

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/browsertest"
	"cdcd/internal/test/env/daemontest"
)

func (u *user) expectNoActions() {
	u.t.Helper()
	u.WaitText("#state", "")
	if u.Visible("#pause, #resume, #restart, #stop, #snapshot") {
		u.t.Error("the page offers an action without the operate role")
	}
}

func (s *suite) testReader(t *testing.T) {
	t.Parallel()
	u := s.newUser(t, s.Nodes[2].Daemon)
	u.logIn(readerToken, connectorPath("orders"))
	u.WaitText("#user", "viewer")
	u.expectNoActions()
	// The logout form contains any hidden fields that the session needs.
	browsertest.Evaluate[string](u.Tab, "document.querySelector('#logout').form.action = %q", actionPath("orders", "pause"))
	u.expectStatus(u.Follow("#logout"), http.StatusForbidden)
	u.WaitText("#error", "operate")
	expectTarget(t, s.Nodes[2].Daemon, "orders", "running")
}

func (s *suite) testOtherOrigin(t *testing.T) {
	t.Parallel()
	node := s.Nodes[0].Daemon
	u := s.newUser(t, node)
	u.logIn(operatorToken, connectorPath("orders"))
	u.submitFromOtherOrigin("orders", "pause")
	expectTarget(t, node, "orders", "running")
	u.open("/ui")
	u.WaitText("#user", "oncall")
}

// A node without users accepts local requests without credentials, so only the origin protects it.
func (s *suite) testWithoutUsers(t *testing.T) {
	t.Parallel()
	node := daemontest.New(t, daemontest.Config{Kafka: s.kafka.Bootstrap()})
	node.Start()
	node.Ready()
	u := s.newUser(t, node)
	u.open("/ui")
	u.WaitText("#empty", "")
	u.auditView("overview-empty")

	s.addStoppedConnector(t, node, "local")
	u.follow(rowSelector("local") + " a")
	u.submitFromOtherOrigin("local", "resume")
	expectTarget(t, node, "local", "stopped")
	u.open(connectorPath("local"))
	u.follow("#resume")
	expectTarget(t, node, "local", "running")
}

func (s *shop) addStoppedConnector(t *testing.T, node *daemontest.Daemon, name string) {
	t.Helper()
	request, err := json.Marshal(map[string]any{"name": name, "initial_state": "STOPPED", "config": s.newProperties(name)})
	if err != nil {
		t.Fatal(err)
	}
	if code, body := node.Post("/connectors", string(request)); code != http.StatusCreated {
		t.Fatalf("create %s: %d %s", name, code, body)
	}
}

func expectTarget(t *testing.T, node *daemontest.Daemon, connector, want string) {
	t.Helper()
	var status daemontest.Status
	daemontest.Until(t, 10*time.Second, "reporting a current status", nil, func() (ok bool) {
		status, ok = node.Status()
		return ok && !status.Cluster.Stale
	})
	if got := status.Cluster.Connectors[connector].Target; got != want {
		t.Errorf("%s is %s, want %s", connector, got, want)
	}
}

// submitFromOtherOrigin copies an action's form from the open page to a page on another port. That
// page then tries a frame, fetch and the form. Browsers send even SameSite cookies to other ports.
func (u *user) submitFromOtherOrigin(connector, action string) {
	u.t.Helper()
	form := browsertest.Evaluate[string](u.Tab, "document.getElementById(%q).form.outerHTML", action)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `<!DOCTYPE html><base href="%s">%s<iframe src="%s"></iframe>
			<form method="post" action="/connectors/%s/restart" enctype="text/plain"><button id="rest">Restart</button></form>`,
			u.origin, form, html.EscapeString(connectorPath(connector)), connector)
	}))
	u.t.Cleanup(server.Close)
	u.otherOrigin = server.URL
	u.expectedProblems = append(u.expectedProblems, "frame-ancestors", "CORS policy", "Failed to load resource")

	u.Open(server.URL)
	daemontest.Until(u.t, 5*time.Second, "blocking the frame", nil, func() bool {
		return slices.ContainsFunc(u.Problems(), func(p string) bool { return strings.Contains(p, "frame-ancestors") })
	})
	path := actionPath(connector, action)
	for _, request := range []struct{ path, options string }{
		{path, "method: 'POST', mode: 'no-cors', body: new URLSearchParams(new FormData(document.forms[0]))"},
		{path, "method: 'GET', mode: 'no-cors'"},
		{"/ui/logout", "method: 'POST', mode: 'no-cors'"},
		{"/connectors/" + connector + "/" + action, "method: 'PUT'"},
		{connectorPath(connector), "method: 'GET'"},
	} {
		const script = "fetch(%q, {credentials: 'include', %s}).then((r) => r.text(), () => '')"
		if body := browsertest.Evaluate[string](u.Tab, script, request.path, request.options); body != "" {
			u.t.Errorf("another origin can read %s", request.path)
		}
	}
	u.expectStatus(u.Follow("#"+action), http.StatusForbidden)
	u.Open(server.URL)
	u.expectStatus(u.Follow("#rest"), http.StatusUnsupportedMediaType) // a form cannot send JSON
}
