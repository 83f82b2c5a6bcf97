package pagetest

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/browsertest"
	"cdcd/internal/test/env/daemontest"
)

// user is a browser tab on one node. It fails the test if a page contains a secret or a row value,
// requests another origin, or causes an unexpected console error.
type user struct {
	*browsertest.Tab
	t      *testing.T
	origin string

	otherOrigin      string   // an origin that the test itself opens
	expectedProblems []string // substrings of console errors
}

func (s *suite) newUser(t *testing.T, node *daemontest.Daemon) *user {
	t.Helper()
	u := &user{Tab: s.browser.NewTab(t), t: t, origin: "http://" + node.HTTP()}
	u.Emulate(desktopWidth, "light")
	t.Cleanup(func() {
		u.checkSecrets()
		for _, request := range u.Requests() {
			if !strings.HasPrefix(request, u.origin+"/") && !strings.HasPrefix(request, u.otherOrigin+"/") && !strings.HasPrefix(request, "data:") {
				t.Errorf("the page requested %s", request)
			}
		}
		for _, problem := range u.Problems() {
			if !slices.ContainsFunc(u.expectedProblems, func(part string) bool { return strings.Contains(problem, part) }) {
				t.Errorf("console: %s", problem)
			}
		}
	})
	return u
}

func connectorPath(name string) string { return "/ui/connector?name=" + url.QueryEscape(name) }

func actionPath(name, action string) string {
	return "/ui/action?name=" + url.QueryEscape(name) + "&action=" + action
}

// rowSelector selects a connector's row in the overview.
func rowSelector(name string) string {
	return `#connectors tr[data-key="` + url.QueryEscape(name) + `"]`
}

func (u *user) open(path string) {
	u.t.Helper()
	u.checkSecrets() // the previous page may have refreshed itself
	u.expectStatus(u.Open(u.origin+path), http.StatusOK)
}

func (u *user) follow(selector string) {
	u.t.Helper()
	u.checkSecrets()
	u.expectStatus(u.Follow(selector), http.StatusOK)
}

// click clicks an element that does not navigate.
func (u *user) click(selector string) {
	u.t.Helper()
	u.WaitText(selector, "")
	browsertest.Evaluate[bool](u.Tab, "document.querySelector(%q).click(), true", selector)
}

func (u *user) pickTable(name string) {
	u.t.Helper()
	u.click(`[name="table"][value="` + url.QueryEscape(name) + `"]`)
}

func (u *user) expectStatus(got, want int) {
	u.t.Helper()
	if got != want {
		u.t.Fatalf("HTTP status %d, want %d", got, want)
	}
	if want != http.StatusOK {
		u.expectedProblems = append(u.expectedProblems, "("+http.StatusText(want)+")")
	}
	u.checkSecrets()
}

// logIn logs in, and continues to a page.
func (u *user) logIn(token, path string) {
	u.t.Helper()
	u.open("/ui/login?next=" + url.QueryEscape(path))
	u.Fill("#token", token)
	u.follow("#submit")
}

func (u *user) checkSecrets() {
	u.t.Helper()
	page := browsertest.Evaluate[string](u.Tab, "location.href + document.documentElement.outerHTML")
	for _, secret := range []string{rowValue, password, archiveKey, adminToken, operatorToken, readerToken} {
		if strings.Contains(page, secret) {
			u.t.Errorf("%q is in the page %.80s", secret, page)
		}
	}
}

// waitForRefresh waits until the script has updated the page.
func (u *user) waitForRefresh() {
	u.t.Helper()
	before := u.Text("#updated")
	daemontest.Until(u.t, 10*time.Second, "refreshed", nil, func() bool { return u.Text("#updated") != before })
}
