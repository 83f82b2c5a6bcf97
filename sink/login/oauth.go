package login

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"cdcd/textfile"
)

// ErrRefused means that who gives out tokens or credentials has refused ours. Trying again
// does not help before somebody changes something.
var ErrRefused = errors.New("the login is refused")

// OAuth gets tokens for the mechanism OAUTHBEARER. It may be used concurrently.
type OAuth struct {
	// URL is that of a token endpoint, or a file: URL. The file holds a token, and is read
	// for each connection.
	URL string
	// ID, Secret and Scope are the client's credentials at the endpoint.
	ID, Secret, Scope string
	// Extensions are sent to the broker beside the token.
	Extensions map[string]string
	TLS        *tls.Config // towards the endpoint; nil for the system's certificates

	mu    sync.Mutex // held while a token is fetched: others need the same one
	token string     // guarded by mu
	renew time.Time  // when to fetch another; guarded by mu
	until time.Time  // when it expires; guarded by mu
}

// answerTime bounds a request for a token or for credentials.
const answerTime = 10 * time.Second

// Token returns a token that has not expired. The one that an endpoint has given is used for
// four fifths of its life, and for the rest of it where the endpoint has no other. No error
// has the token or the secret in it.
func (o *OAuth) Token(ctx context.Context) (string, error) {
	if path, ok := strings.CutPrefix(o.URL, "file:"); ok {
		return tokenFile("/" + strings.TrimLeft(path, "/"))
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	began := time.Now()
	if began.Before(o.renew) {
		return o.token, nil
	}
	token, life, err := o.fetch(ctx)
	switch {
	case err == nil:
		o.token, o.renew, o.until = token, began.Add(life/5*4), began.Add(life)
	case time.Now().Before(o.until):
	default:
		return "", fmt.Errorf("get a token from %s: %w", host(o.URL), err)
	}
	return o.token, nil
}

func tokenFile(path string) (string, error) {
	text, err := textfile.ReadReferenced(path)
	if err != nil {
		return "", err
	}
	token := strings.TrimSpace(string(textfile.Decode(text)))
	if token == "" || strings.ContainsAny(token, " \r\n\x00\x01") {
		return "", fmt.Errorf("%s does not hold one token and nothing else", path)
	}
	return token, nil
}

// granted is the answer of an endpoint, as RFC 6749 has it.
type granted struct {
	AccessToken string          `json:"access_token"`
	IDToken     string          `json:"id_token"`
	ExpiresIn   json.RawMessage `json:"expires_in"` // a number, or a string with one
	Error       string          `json:"error"`
}

func (o *OAuth) fetch(ctx context.Context) (token string, life time.Duration, err error) {
	form := url.Values{"grant_type": {"client_credentials"}}
	if o.Scope != "" {
		form.Set("scope", o.Scope)
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, o.URL, strings.NewReader(form.Encode()))
	if err != nil {
		return "", 0, errors.New("it is no URL")
	}
	r.SetBasicAuth(o.ID, o.Secret)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Accept", "application/json")
	status, body, err := exchange(&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: o.TLS, DisableKeepAlives: true}, r)
	if err != nil {
		return "", 0, err
	}
	var g granted
	_ = json.Unmarshal(body, &g) // only the token is required, and is checked below
	switch {
	case status >= 400 && status < 500 && status != http.StatusTooManyRequests && status != http.StatusRequestTimeout:
		return "", 0, fmt.Errorf("%w: %d %s; check the client's id, secret and scope", ErrRefused, status, g.Error)
	case status != http.StatusOK:
		return "", 0, fmt.Errorf("it answers %d", status)
	case g.AccessToken == "":
		g.AccessToken = g.IDToken
	}
	if g.AccessToken == "" {
		return "", 0, errors.New("its answer has no access_token: is this the token endpoint?")
	}
	seconds, err := strconv.ParseFloat(strings.Trim(string(g.ExpiresIn), `"`), 64)
	if err != nil || seconds == 0 {
		return g.AccessToken, time.Until(expiry(g.AccessToken)), nil // expires_in is optional
	}
	const year = 365 * 24 * 3600 // keeps the duration from overflowing
	return g.AccessToken, time.Duration(min(seconds, year) * float64(time.Second)), nil
}

// expiry is when a token says that it expires; the zero time where it cannot be read.
func expiry(token string) time.Time {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return time.Time{}
	}
	text, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	var claims struct {
		Exp float64 `json:"exp"`
	}
	if err != nil || json.Unmarshal(text, &claims) != nil || claims.Exp == 0 {
		return time.Time{}
	}
	return time.Unix(int64(claims.Exp), 0)
}

// host leaves out of a URL what may be secret.
func host(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return "sasl.oauthbearer.token.endpoint.url"
	}
	return u.Host
}

// exchange sends a request and reads the answer. The error leaves out the URL, which may
// hold a token. Nothing is sent on to where a server redirects.
func exchange(by http.RoundTripper, r *http.Request) (status int, body []byte, err error) {
	response, err := by.RoundTrip(r)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	const enough = 1 << 20
	body, err = io.ReadAll(io.LimitReader(response.Body, enough))
	return response.StatusCode, body, err
}
