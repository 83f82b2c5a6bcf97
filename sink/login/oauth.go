package login

import (
	"cmp"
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

	"cdcd/internal/problem"
	"cdcd/textfile"
)

// ErrRefused means that the identity provider rejected the client. Retrying does not help until
// the configuration is fixed.
var ErrRefused = problem.New("oauth.refused", "the identity provider rejected the login")

// OAuth provides tokens for Kafka's OAUTHBEARER, Pulsar and schema registries.
// It is safe for concurrent use.
type OAuth struct {
	// URL is the token endpoint, or the file: URL of a token file that is read for each
	// connection.
	URL string
	// ID, Secret and Scope are the client's credentials at the endpoint.
	ID, Secret, Scope string
	// Assertion, if set, returns a signed JWT that replaces Secret (RFC 7523).
	Assertion func() (string, error)
	// AssertionGrant sends that JWT as a jwt-bearer grant instead of a client assertion.
	AssertionGrant bool
	// URLEncode form-encodes ID and Secret in the Authorization header.
	URLEncode bool
	// InBody sends ID and Secret in the request body instead of the Authorization header.
	InBody bool
	// Issuer means that URL names an OpenID issuer, as in Pulsar's clients: the token endpoint is
	// discovered, and receives the credentials in the request body.
	Issuer   bool
	Audience string // optional
	// Extensions are sent to the broker with the token.
	Extensions map[string]string
	TLS        *tls.Config // for the token endpoint; nil trusts the system root CAs

	mu        sync.Mutex // held during a fetch, so that concurrent callers share the result
	token     string     // guarded by mu
	refreshAt time.Time  // when to refresh the token; guarded by mu
	expiresAt time.Time  // when the token expires; guarded by mu
}

// requestTimeout limits a request for a token or credentials.
const requestTimeout = 10 * time.Second

// Token returns an unexpired token. A token from an endpoint is cached, and refreshed after 80%
// of its lifetime. If the refresh fails, the cached token is used until it expires. Errors
// never contain the token or the secret.
func (o *OAuth) Token(ctx context.Context) (string, error) {
	if path, ok := strings.CutPrefix(o.URL, "file:"); ok {
		return ReadTokenFile("/" + strings.TrimLeft(path, "/"))
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	began := time.Now()
	if began.Before(o.refreshAt) {
		return o.token, nil
	}
	token, lifetime, err := o.fetch(ctx)
	switch {
	case err == nil:
		o.token, o.refreshAt, o.expiresAt = token, began.Add(lifetime/5*4), began.Add(lifetime)
	case time.Now().Before(o.expiresAt):
	default:
		return "", fmt.Errorf("get a token from %s: %w", endpointHost(o.URL), err)
	}
	return o.token, nil
}

// Discard removes a token that a server rejected from the cache.
func (o *OAuth) Discard(token string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.token == token {
		o.refreshAt, o.expiresAt = time.Time{}, time.Time{}
	}
}

// ReadTokenFile returns the only token in a file. Errors never contain the file's content.
func ReadTokenFile(path string) (string, error) {
	text, err := textfile.ReadReferenced(path)
	if err != nil {
		return "", err
	}
	token := strings.TrimSpace(string(textfile.Decode(text)))
	if token == "" || strings.ContainsAny(token, " \r\n\x00\x01") {
		return "", fmt.Errorf("%s must contain exactly one token", path)
	}
	return token, nil
}

// tokenResponse is a token endpoint's response (RFC 6749).
type tokenResponse struct {
	AccessToken string          `json:"access_token"`
	IDToken     string          `json:"id_token"`
	ExpiresIn   json.RawMessage `json:"expires_in"` // a number or a numeric string
	Error       string          `json:"error"`
}

// discoverEndpoint reads the token endpoint from the issuer's metadata.
func (o *OAuth) discoverEndpoint(ctx context.Context, transport http.RoundTripper) (string, error) {
	const path = "/.well-known/openid-configuration"
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(o.URL, "/")+path, http.NoBody)
	if err != nil {
		return "", errors.New("invalid URL")
	}
	status, body, err := roundTrip(transport, r)
	if err != nil {
		return "", err
	}
	var metadata struct {
		Endpoint string `json:"token_endpoint"`
	}
	if json.Unmarshal(body, &metadata) != nil || metadata.Endpoint == "" {
		return "", fmt.Errorf("%s returned HTTP status %d and no token_endpoint; check the issuer's URL", path, status)
	}
	if r.URL.Scheme == "https" && !strings.HasPrefix(metadata.Endpoint, "https://") {
		return "", errors.New("the issuer uses HTTPS, but its token_endpoint does not; correct the issuer's metadata")
	}
	return metadata.Endpoint, nil
}

// addCredentials adds the credentials that belong in the request body.
func (o *OAuth) addCredentials(form url.Values) error {
	if o.Assertion == nil {
		if o.Issuer || o.InBody {
			form.Set("client_id", o.ID)
			form.Set("client_secret", o.Secret)
		}
		return nil
	}
	assertion, err := o.Assertion()
	if err != nil {
		return err
	}
	if o.AssertionGrant {
		form.Set("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer")
		form.Set("assertion", assertion)
		return nil
	}
	form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
	form.Set("client_assertion", assertion)
	if o.ID != "" {
		form.Set("client_id", o.ID)
	}
	return nil
}

// requestToken sends a client credentials or jwt-bearer grant.
func (o *OAuth) requestToken(ctx context.Context) (status int, body []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: o.TLS, DisableKeepAlives: true}
	form := url.Values{"grant_type": {"client_credentials"}}
	if o.Scope != "" {
		form.Set("scope", o.Scope)
	}
	if o.Audience != "" {
		form.Set("audience", o.Audience)
	}
	endpoint := o.URL
	if o.Issuer {
		if endpoint, err = o.discoverEndpoint(ctx, transport); err != nil {
			return 0, nil, err
		}
	}
	if err := o.addCredentials(form); err != nil {
		return 0, nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, strings.NewReader(form.Encode()))
	if err != nil {
		return 0, nil, errors.New("invalid URL")
	}
	switch {
	case form.Has("client_id"), o.Assertion != nil:
	case o.URLEncode:
		r.SetBasicAuth(url.QueryEscape(o.ID), url.QueryEscape(o.Secret))
	default:
		r.SetBasicAuth(o.ID, o.Secret)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Accept", "application/json")
	return roundTrip(transport, r)
}

func (o *OAuth) fetch(ctx context.Context) (token string, lifetime time.Duration, err error) {
	status, body, err := o.requestToken(ctx)
	if err != nil {
		return "", 0, err
	}
	var g tokenResponse
	_ = json.Unmarshal(body, &g) // invalid JSON is reported below as a missing token
	switch {
	case status == http.StatusNotFound || status == http.StatusMethodNotAllowed:
		return "", 0, fmt.Errorf("%w: HTTP status %d; check that the URL is the token endpoint", ErrRefused, status)
	case status >= 400 && status < 500 && status != http.StatusTooManyRequests && status != http.StatusRequestTimeout:
		credentials := "the client's id, secret"
		if o.Assertion != nil {
			credentials = "the assertion's key, claims"
		}
		return "", 0, fmt.Errorf("%w: %d %.40s; check %s and scope", ErrRefused, status, g.Error, credentials)
	case status != http.StatusOK:
		return "", 0, fmt.Errorf("HTTP status %d", status)
	}
	g.AccessToken = cmp.Or(g.AccessToken, g.IDToken)
	if g.AccessToken == "" {
		return "", 0, errors.New("the response has no access_token; check that the URL is the token endpoint")
	}
	return g.AccessToken, g.lifetime(), nil
}

// lifetime returns expires_in, or else the time until the JWT's exp claim.
func (g tokenResponse) lifetime() time.Duration {
	seconds, err := strconv.ParseFloat(strings.Trim(string(g.ExpiresIn), `"`), 64)
	if err != nil || seconds == 0 {
		return time.Until(jwtExpiry(g.AccessToken))
	}
	const year = 365 * 24 * 3600 // keeps the duration from overflowing
	return time.Duration(min(seconds, year) * float64(time.Second))
}

// jwtExpiry returns a JWT's exp claim, or the zero time if it cannot be parsed.
func jwtExpiry(token string) time.Time {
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

// endpointHost returns only the URL's host, because other parts may contain secrets.
func endpointHost(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return "sasl.oauthbearer.token.endpoint.url"
	}
	return u.Host
}

// roundTrip sends r and reads the response, without following redirects. Errors omit the URL,
// which may contain a token.
func roundTrip(transport http.RoundTripper, r *http.Request) (status int, body []byte, err error) {
	response, err := transport.RoundTrip(r)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	const maxBodySize = 1 << 20
	body, err = io.ReadAll(io.LimitReader(response.Body, maxBodySize))
	return response.StatusCode, body, err
}
