package login

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// endpoint is a token endpoint on loopback, whose answer can be changed.
type endpoint struct {
	*httptest.Server
	asked  atomic.Int32
	answer atomic.Value // string; a status in front of it
}

func newEndpoint(t *testing.T, answer string) *endpoint {
	t.Helper()
	e := &endpoint{}
	e.answer.Store(answer)
	e.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n := e.asked.Add(1)
		user, password, _ := r.BasicAuth()
		if r.Method != http.MethodPost || r.FormValue("grant_type") != "client_credentials" || r.FormValue("scope") != "kafka" || user != "me" || password != "s3cret" {
			t.Errorf("%s %v by %s", r.Method, r.Form, user)
		}
		status, text := http.StatusOK, e.answer.Load().(string)
		if _, err := fmt.Sscanf(text, "%d", &status); err == nil {
			w.WriteHeader(status)
			text = text[3:]
		}
		_, _ = w.Write([]byte(strings.ReplaceAll(text, "#", fmt.Sprint(n))))
	}))
	t.Cleanup(e.Close)
	return e
}

func (e *endpoint) client() *OAuth {
	return &OAuth{URL: e.URL + "/token", ID: "me", Secret: "s3cret", Scope: "kafka"}
}

func token(t *testing.T, o *OAuth) string {
	t.Helper()
	text, err := o.Token(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// checkRefreshTime checks that a one-hour token, requested since start, is refreshed after
// about 48 minutes.
func checkRefreshTime(t *testing.T, o *OAuth, start time.Time) {
	t.Helper()
	if o.refreshAt.Before(start.Add(47*time.Minute)) || o.refreshAt.After(time.Now().Add(49*time.Minute)) {
		t.Errorf("a one-hour token is refreshed after %s", o.refreshAt.Sub(start))
	}
}

// TestOAuth_Renews: a token is used again, and replaced before it expires; where the
// endpoint is away then, the old one serves to its end.
func TestOAuth_Renews(t *testing.T) {
	start := time.Now()
	e := newEndpoint(t, `{"access_token":"t#","expires_in":3600}`)
	o := e.client()
	if a, b := token(t, o), token(t, o); a != "t1" || b != "t1" {
		t.Errorf("%s, then %s", a, b)
	}
	checkRefreshTime(t, o, start)
	o.refreshAt = time.Now()
	if got := token(t, o); got != "t2" {
		t.Errorf("renewed: %s", got)
	}
	e.answer.Store("503")
	o.refreshAt = time.Now()
	if got := token(t, o); got != "t2" {
		t.Errorf("while the endpoint is away: %s", got)
	}
	o.expiresAt = time.Now()
	if _, err := o.Token(t.Context()); err == nil || errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "HTTP status 503") {
		t.Errorf("an expired token: %v", err)
	}
}

// TestOAuth_Expiry: where the endpoint does not say how long a token lives, the token does.
func TestOAuth_Expiry(t *testing.T) {
	start := time.Now()
	claims := base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"exp":%d}`, time.Now().Add(time.Hour).Unix()))
	o := newEndpoint(t, `{"access_token":"e30.`+claims+`.x"}`).client()
	token(t, o)
	checkRefreshTime(t, o, start)
	unknown := newEndpoint(t, `{"id_token":"t#"}`)
	o = unknown.client()
	if a, b := token(t, o), token(t, o); a != "t1" || b != "t2" {
		t.Errorf("without a time: %s, then %s", a, b)
	}
}

// Version 1 of Microsoft Entra's endpoint returns expires_in as a string.
func TestOAuth_ExpiresInAsString(t *testing.T) {
	start := time.Now()
	o := newEndpoint(t, `{"access_token":"t#","expires_in":"3599"}`).client()
	token(t, o)
	checkRefreshTime(t, o, start)
	if got := token(t, newEndpoint(t, `{"access_token":"t#","expires_in":{}}`).client()); got != "t1" {
		t.Errorf("with an invalid expires_in: %s", got)
	}
}

func TestOAuth_Refuses(t *testing.T) {
	f := func(answer, want string, refused bool) {
		t.Helper()
		_, err := newEndpoint(t, answer).client().Token(t.Context())
		if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, ErrRefused) != refused || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v", answer, err)
		}
	}
	f(`401{"error":"invalid_client"}`, "401 invalid_client; check the client's id, secret and scope", true)
	f(`429`, "HTTP status 429", false)
	f(`302`, "HTTP status 302", false)
	f(`<html>`, "has no access_token", false)
	f(`{}`, "has no access_token", false)
}

func TestOAuth_File(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	for _, url := range []string{"file:" + path, "file://" + path} {
		for _, text := range []string{"first", "second"} {
			if err := os.WriteFile(path, []byte(text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			if got := token(t, &OAuth{URL: url}); got != text {
				t.Errorf("%s: %s", url, got)
			}
		}
	}
	for _, text := range []string{"", "s3cret s3cret", "s3cret\x01auth=x"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := (&OAuth{URL: "file://" + path}).Token(t.Context()); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%q: %v", text, err)
		}
	}
}
