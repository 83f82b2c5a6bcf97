package registry

import (
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestRedirect(t *testing.T) {
	other := server(t, func(http.ResponseWriter, *http.Request) { t.Error("another server received a request") })
	f := func(status int, location, want string) {
		t.Helper()
		base := server(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/moved" {
				http.Redirect(w, r, location, status)
			} else if body, _ := io.ReadAll(r.Body); len(body) > 0 && r.Header.Get("Authorization") == secret {
				_, _ = io.WriteString(w, `{"id":7}`)
			}
		})
		id, err := New(Config{URLs: []string{base}, Header: http.Header{"Authorization": {secret}}}).ID(t.Context(), key)
		if (want == "" && id != 7) || (want != "" && (err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret))) {
			t.Errorf("%d to %s: id %d, error %v; want %q", status, location, id, err, want)
		}
	}
	f(307, "/moved", "")
	f(308, "/moved", "")
	f(302, "/moved", "302 Found: redirected to http://127.0.0.1")
	f(307, "/loop", "at most 5")
	f(307, strings.Replace(other, "//", "//me:"+secret+"@", 1)+"/"+secret+"?"+secret, "redirected to "+other)
}

func TestIsSameServer(t *testing.T) {
	for pair, want := range map[string]bool{
		"https://r https://R:443": true, "http://r:8081 https://r:8443": true,
		"https://r:1 http://r:1": false, "https://r https://r:8443": false, "http://r https://sub.r": false,
	} {
		a, b, _ := strings.Cut(pair, " ")
		from, _ := url.Parse(a)
		to, _ := url.Parse(b)
		if isSameServer(from, to) != want {
			t.Errorf("%s: want %t", pair, want)
		}
	}
}

func TestProxy_TunnelReloadsTrust(t *testing.T) {
	s := httptest.NewTLSServer(answers(200, `{"schema":"x"}`))
	defer s.Close()
	var tunnels atomic.Int32
	proxy, _ := url.Parse(server(t, func(w http.ResponseWriter, r *http.Request) {
		tunnels.Add(1)
		out, err := net.Dial("tcp", s.Listener.Addr().String())
		if err != nil || r.Method != http.MethodConnect || r.Header.Get("Authorization") != "" {
			t.Errorf("the proxy received %s %v: %v", r.Method, r.Header, err)
			return
		}
		defer out.Close()
		in, _, _ := http.NewResponseController(w).Hijack()
		defer in.Close()
		_, _ = io.WriteString(in, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(in, out) }()
		_, _ = io.Copy(out, in)
	}))
	c := New(Config{
		URLs: []string{s.URL}, Proxy: http.ProxyURL(proxy), Header: http.Header{"Authorization": {secret}}, Patience: 30 * time.Second,
		Trusted: func() (*x509.CertPool, error) {
			pool := x509.NewCertPool()
			if tunnels.Load() > 0 {
				pool.AddCert(s.Certificate())
			}
			return pool, nil
		},
	})
	if _, err := c.Fetch(t.Context(), 1); err != nil || tunnels.Load() != 2 {
		t.Errorf("%d tunnels, error %v; want an untrusted tunnel, then a trusted one", tunnels.Load(), err)
	}
}
