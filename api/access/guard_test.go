package access

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
)

// guard has a user of each kind.
func guard(t *testing.T, r Rules) *Guard {
	t.Helper()
	g, err := New(r, true, func(w http.ResponseWriter, _ *http.Request, why *Refusal) { http.Error(w, why.Why, why.Code) })
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// asked is the code that somebody gets who asks for what needs a role, 200 for it.
func asked(t *testing.T, g *Guard, method string, want Role, with func(*http.Request)) int {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, "https://cdcd.example:8083/connectors", http.NoBody)
	with(r)
	w := httptest.NewRecorder()
	g.Pages(g.Require(want, func(http.ResponseWriter, *http.Request) {})).ServeHTTP(w, r)
	return w.Code
}

func TestGuard_Roles(t *testing.T) {
	users := []User{
		{Name: "grafana", Token: "see", Role: Read},
		{Name: "shift", Token: "run", Role: Operate},
		{Name: "deploy", Certificate: "deploy.example", Role: Administer},
		{Name: "gone", Token: "old", Role: None},
	}
	open, closed := guard(t, Rules{Token: "all", Users: users}), guard(t, Rules{Token: "all", Users: users, Closed: true})
	token := func(text string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+text) }
	}
	certificate := func(c *x509.Certificate) func(*http.Request) {
		return func(r *http.Request) { r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{c}}} }
	}
	f := func(who string, with func(*http.Request), name string, want ...int) {
		t.Helper()
		for i, role := range []Role{Read, Operate, Administer} {
			if code := asked(t, open, http.MethodPost, role, with); code != want[i] {
				t.Errorf("%s, for %s: %d, want %d", who, role, code, want[i])
			}
		}
		if code := asked(t, closed, http.MethodGet, Read, with); code != want[3] {
			t.Errorf("%s, where only those look who are known: %d, want %d", who, code, want[3])
		}
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", http.NoBody)
		with(r)
		if open.Name(r) != name {
			t.Errorf("%s is %q", who, open.Name(r))
		}
	}
	f("nobody", func(*http.Request) {}, "", 200, 401, 401, 401)
	f("who guesses", token("al"), "", 200, 401, 401, 401)
	f("http.token", token("all"), "http.token", 200, 200, 200, 200)
	f("a reader", token("see"), "grafana", 200, 403, 403, 200)
	f("an operator", token("run"), "shift", 200, 200, 403, 200)
	f("an operator, by password", func(r *http.Request) { r.SetBasicAuth("any", "run") }, "shift", 200, 200, 403, 200)
	f("who may nothing", token("old"), "gone", 200, 403, 403, 403)
	f("a host's certificate", certificate(&x509.Certificate{DNSNames: []string{"deploy.example"}}), "deploy", 200, 200, 200, 200)
	f("a common name", certificate(&x509.Certificate{Subject: pkix.Name{CommonName: "deploy.example"}}), "deploy", 200, 200, 200, 200)
	f("another certificate", certificate(&x509.Certificate{URIs: []*url.URL{{Scheme: "spiffe", Host: "deploy.example"}}}), "", 200, 401, 401, 401)
	f("a certificate that was not verified", func(r *http.Request) {
		r.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{{DNSNames: []string{"deploy.example"}}}}
	}, "", 200, 401, 401, 401)
}

// TestGuard_Pages: a browser shows answers to pages of the listed origins alone, and sends
// changes for nobody else.
func TestGuard_Pages(t *testing.T) {
	g := guard(t, Rules{Token: "all", Origins: []string{"https://ui.example"}})
	f := func(origin, shown string, change int) {
		t.Helper()
		from := func(r *http.Request) {
			r.Header.Set("Origin", origin)
			r.Header.Set("Sec-Fetch-Site", "cross-site")
			r.Header.Set("Authorization", "Bearer all")
		}
		if code := asked(t, g, http.MethodPut, Administer, from); code != change {
			t.Errorf("a change from %s: %d", origin, code)
		}
		r := httptest.NewRequestWithContext(t.Context(), http.MethodOptions, "/connectors", http.NoBody)
		from(r)
		r.Header.Set("Access-Control-Request-Method", "PUT")
		w := httptest.NewRecorder()
		g.Pages(http.NotFoundHandler()).ServeHTTP(w, r)
		if got := w.Header().Get("Access-Control-Allow-Origin"); got != shown || (w.Code == http.StatusNoContent) != (shown != "") {
			t.Errorf("%s: %d, answers are for %q", origin, w.Code, got)
		}
	}
	f("https://ui.example", "https://ui.example", 200)
	f("https://ui.example:8443", "", 403)
	f("http://ui.example", "", 403)
	if _, err := New(Rules{Origins: []string{"ui.example"}}, true, nil); err == nil {
		t.Error("an origin without a scheme was taken")
	}
}
