package api

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/api/access"
	"cdcd/internal/test/env/virtual"
	"cdcd/offsets"
)

func TestSession_LoginAndLogout(t *testing.T) {
	const page = "/ui/connector?name=shop"
	b := newBrowser(t, newPageNode("key", pageRules()))
	form := b.send(http.MethodGet, page, "", 303).Header().Get("Location")
	if next := b.submit(form, "token=+"+operatorToken+"+"); next != page {
		t.Errorf("redirected to %s", next)
	}
	if body := b.get(page, 200); !strings.Contains(body, "shift") || strings.Contains(body, operatorToken) {
		t.Error(body)
	}
	b.get("/connectors", 401)
	b.send(http.MethodPut, "/connectors/shop/pause", "", 401)
	b.submit("/ui/logout", "")
	b.get(page, 303)
	if next := b.submit("/ui/login?next="+url.QueryEscape("//other.example"), "token="+operatorToken); next != "/ui" {
		t.Errorf("redirected to %s", next)
	}
}

func TestSession_CookieAttributes(t *testing.T) {
	f := func(origin string, header http.Header, secure bool) {
		t.Helper()
		b := newBrowser(t, newPageNode("key", pageRules()))
		b.origin, b.header = origin, header
		b.login(operatorToken).get("/ui", 200)
		for _, c := range b.cookies {
			if c.Secure != secure || !c.HttpOnly || c.SameSite != http.SameSiteLaxMode || c.Path != "/ui" || c.MaxAge <= 0 {
				t.Errorf("%s %v: %s", origin, header, c)
			}
		}
	}
	f("", nil, false)
	f("https://localhost", nil, true)
	f("", http.Header{"Origin": {"https://localhost:8083"}}, true)
	f("", http.Header{"X-Forwarded-Proto": {"https, http"}}, true)
	f("", http.Header{"X-Forwarded-Proto": {"http, https"}}, false)
	f("", http.Header{"Forwarded": {`for=_a;Proto="https"`}}, true)
}

func TestSession_FollowsConfiguration(t *testing.T) {
	rules := pageRules()
	b := newBrowser(t, newPageNode("key", rules)).login(operatorToken)
	b.node = newPageNode("another cluster", rules)
	b.get("/ui", 303)
	b.login(readerToken).submit("/ui/logout", "")

	b.node = newPageNode("key", rules)
	b.get(pauseShop, 200)

	rules.Users[1].Role = access.Read
	b.node = newPageNode("key", rules)
	b.get("/ui", 200)
	b.send(http.MethodPost, pauseShop, "", 403)

	rules.Users[1].Token = "rotated"
	b.node = newPageNode("key", rules)
	b.get("/ui", 303)
}

func TestSession_Expires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newPageNode("key", pageRules())
		b := newBrowser(t, n).login(operatorToken)
		virtual.Sleep(12*time.Hour - time.Second)
		b.get("/ui", 200)
		virtual.Sleep(time.Second)
		b.get("/ui", 303)
		b.get(b.submit(b.submit(pauseShop, ""), "token="+operatorToken), 200)
		if n.all["shop"].Target != offsets.Running || n.logs.Len() != 1 {
			t.Errorf("connectors %v, log %v", n.all, n.logs.All())
		}
	})
}

func TestSession_FailedLoginIsAudited(t *testing.T) {
	n := newPageNode("key", pageRules())
	b := newBrowser(t, n)
	w := b.send(http.MethodPost, "/ui/login", "token=wrong-s3cret", 401)
	b.send(http.MethodPost, "/ui/login?token="+operatorToken, "", 401)
	b.send(http.MethodPost, "/ui/login", "token="+operatorToken+"&padding="+strings.Repeat("x", 64<<10), 400)
	if output := fmt.Sprint(w.Header(), w.Body, n.logs.All()); n.logs.Len() != 2 || len(b.cookies) > 0 || strings.Contains(output, "s3cret") || strings.Contains(output, "Basic") {
		t.Error(output)
	}
	if metrics := sendAs(t, n, readerToken, "GET /metrics", "").Body.String(); !strings.Contains(metrics, `refused_changes_total{code="401"} 2`) {
		t.Error(metrics)
	}
}

func TestPage_AccessWithoutSession(t *testing.T) {
	f := func(rules access.Rules, origin string, header http.Header, read, change int, want offsets.Target) {
		t.Helper()
		n := newPageNode("key", rules)
		b := newBrowser(t, n)
		b.origin, b.header = origin, header
		b.get("/ui", read)
		b.send(http.MethodPost, pauseShop, "", change)
		if got := n.all["shop"].Target; got != want {
			t.Errorf("the connector is %s, want %s", got, want)
		}
	}
	f(access.Rules{}, "", nil, 200, 303, offsets.Paused)
	f(access.Rules{}, "http://rebound.example", nil, 200, 403, offsets.Running)
	f(access.Rules{}, "", http.Header{"Via": {"proxy"}}, 200, 403, offsets.Running)
	f(access.Rules{Token: "admin"}, "", nil, 200, 303, offsets.Running)
	f(access.Rules{Closed: true, Users: pageRules().Users[:1]}, "", nil, 401, 401, offsets.Running)
	f(pageRules(), "", http.Header{"Authorization": {"Bearer " + operatorToken}}, 200, 303, offsets.Paused)
	f(pageRules(), "", http.Header{"Authorization": {"Bearer " + readerToken}}, 200, 403, offsets.Running)
}

func TestPage_ClientCertificate(t *testing.T) {
	n := newPageNode("key", pageRules())
	b := newBrowser(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{DNSNames: []string{"deploy.example"}}}}}
		n.ServeHTTP(w, r)
	}))
	b.submit(pauseShop, "")
	if n.all["shop"].Target != offsets.Paused {
		t.Error("the connector was not paused")
	}
	b.send(http.MethodPost, "/ui/login", "token=", 401)
}

func TestPage_OtherOriginsChangeNothing(t *testing.T) {
	n := newPageNode("key", pageRules())
	b := newBrowser(t, n).login(operatorToken)
	for _, b.header = range []http.Header{
		{"Origin": {"https://ui.example"}, "Sec-Fetch-Site": {"cross-site"}}, // listed in http.origins
		{"Origin": {"http://localhost:3000"}, "Sec-Fetch-Site": {"same-site"}},
		{"Origin": {"http://localhost:3000"}},
		{"Origin": {"null"}},
	} {
		b.get(pauseShop, 200)
		for _, path := range []string{pauseShop, "/ui/login", "/ui/logout"} {
			w := b.send(http.MethodPost, path, "token="+readerToken, 403)
			if w.Header().Get("Set-Cookie") != "" || n.all["shop"].Target != offsets.Running {
				t.Errorf("%s with %v had an effect", path, b.header)
			}
		}
	}
}

// These pages do not log an invalid token, so they must not reveal a valid one.
func TestPage_PublicPagesIgnoreTokens(t *testing.T) {
	b := newBrowser(t, newPageNode("key", pageRules()))
	for path, code := range map[string]int{"/ui/login": 200, "/ui/runbook": 200, "/ui/docs": 200, "/ui/missing": 404} {
		get := func(token string) string {
			b.header = http.Header{"Authorization": {"Bearer " + token}}
			return b.get(path, code)
		}
		if get(operatorToken) != get("wrong") {
			t.Errorf("%s depends on the token", path)
		}
	}
}
