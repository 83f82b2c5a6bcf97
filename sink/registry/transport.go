package registry

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

const maxRedirects = 5

func (c Config) newHTTPClient() *http.Client {
	transport := &http.Transport{Proxy: c.Proxy, TLSClientConfig: c.TLS.Clone(), IdleConnTimeout: time.Minute, ForceAttemptHTTP2: true}
	client := &http.Client{Transport: transport, CheckRedirect: checkRedirect}
	switch {
	case c.Trusted == nil:
	case c.Proxy == nil:
		transport.DialTLSContext = c.dialTLS
	default:
		client.Transport = tunnelTransport{c}
	}
	return client
}

// reloadTLS returns the TLS configuration with the current trusted certificates.
func (c Config) reloadTLS() (t *tls.Config, err error) {
	t = cmp.Or(c.TLS.Clone(), &tls.Config{MinVersion: tls.VersionTLS12})
	t.RootCAs, err = c.Trusted()
	return t, err
}

func (c Config) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	t, err := c.reloadTLS()
	if err != nil {
		return nil, err
	}
	t.NextProtos = []string{"h2", "http/1.1"}
	return (&tls.Dialer{Config: t}).DialContext(ctx, network, address)
}

// tunnelTransport reloads the trusted certificates for each request, because [http.Transport]
// does not call DialTLSContext for a server behind a proxy.
type tunnelTransport struct{ cfg Config }

// RoundTrip implements [http.RoundTripper].
func (t tunnelTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	current, err := t.cfg.reloadTLS()
	if err != nil {
		return nil, err
	}
	return (&http.Transport{Proxy: t.cfg.Proxy, TLSClientConfig: current, DisableKeepAlives: true}).RoundTrip(r)
}

// checkRedirect keeps the credentials on the configured server. It also rejects a redirect that
// turns a POST into a GET, whose response would not be about the posted schema.
func checkRedirect(next *http.Request, via []*http.Request) error {
	last := via[len(via)-1]
	if len(via) > maxRedirects || next.Method != last.Method || !isSameServer(last.URL, next.URL) {
		return http.ErrUseLastResponse
	}
	return nil
}

// isSameServer reports whether a redirect keeps the origin, or upgrades to HTTPS on the same host.
func isSameServer(from, to *url.URL) bool {
	if !strings.EqualFold(from.Hostname(), to.Hostname()) {
		return false
	}
	if from.Scheme != to.Scheme {
		return to.Scheme == "https"
	}
	port := "80"
	if to.Scheme == "https" {
		port = "443"
	}
	return cmp.Or(from.Port(), port) == cmp.Or(to.Port(), port)
}

// describeRedirect names the target of a redirect that was not followed. It returns "" for other
// responses.
func describeRedirect(response *http.Response) string {
	to, err := response.Location()
	if err != nil || response.StatusCode/100 != 3 {
		return ""
	}
	return fmt.Sprintf("redirected to %s; cdcd follows at most %d redirects that keep the server and the method, so configure the final URL",
		RedactURL(to.Scheme+"://"+to.Host+to.EscapedPath()), maxRedirects)
}
