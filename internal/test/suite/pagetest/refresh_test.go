package pagetest

import (
	"net/http"
	"strings"
	"testing"

	"cdcd/internal/test/env/browsertest"
	"cdcd/internal/test/env/daemontest"
)

// testRefresh changes the connector and the session while a page is open.
func (s *suite) testRefresh(t *testing.T) {
	const name = "private"
	node := daemontest.New(t, daemontest.Config{Kafka: s.kafka.Bootstrap()})
	node.Write("cdcd.yaml", strings.Replace(node.Read("cdcd.yaml"), "http: {", "http: {guests: none, token: "+adminToken+", ", 1))
	node.Start()
	node.Ready()
	admin := daemontest.Attach(t, "admin:"+adminToken+"@"+node.HTTP())
	props := s.newProperties("community")
	props["topic.prefix"], props["read.only"] = name, "false" // incremental snapshots now need a signal table
	if code, body := admin.Configure(name, props); code != http.StatusCreated {
		t.Fatalf("create %s: %d %s", name, code, body)
	}
	t.Parallel() // newProperties is not safe for concurrent use
	u := s.newUser(t, node)
	u.logIn(adminToken, "/ui")
	u.follow(rowSelector(name) + " a")

	u.WaitText("#state", "running")
	u.follow("#snapshot")
	u.pickTable("community.reviews")
	// A synthetic event does not submit the form. dispatchEvent returns false if it is canceled.
	const submit = "document.getElementById('confirm').form.dispatchEvent(new Event('submit', {bubbles: true, cancelable: true}))"
	if !browsertest.Evaluate[bool](u.Tab, "%[1]s && !%[1]s && dispatchEvent(new Event('pagehide'))", submit) {
		t.Error("a double click must submit the form once")
	}
	u.follow("#confirm")
	u.WaitText("#notice", "did not start")

	post := func(path string) {
		browsertest.Evaluate[bool](u.Tab, "fetch(%q, {method: 'POST'}).then((r) => r.ok)", path)
	}
	u.TabTo("#pause")
	post(actionPath(name, "pause"))
	u.WaitText("#resume", "")
	if id := browsertest.Evaluate[string](u.Tab, "document.activeElement.id"); id != "main" {
		t.Errorf("the focus moved from the removed button to %q, want main", id)
	}

	post("/ui/logout") // removes the cookie, as its expiry does
	u.WaitText("#offline", "Your session has expired")
	u.follow("#offline-link")
	u.Fill("#token", adminToken)
	u.follow("#submit")
	u.WaitText("h1", name)
}
