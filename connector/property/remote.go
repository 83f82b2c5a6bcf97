package property

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"cdcd/internal/problem"
	"cdcd/keystore"
)

// Limits of each request to a secret store.
const (
	requestTimeout = 5 * time.Second
	maxBodyBytes   = 8 << 20
)

// secretStore is an HTTP client for Vault or the Kubernetes API.
type secretStore struct {
	name   string // the store's name in error messages
	base   string // the base URL
	ca     string // a PEM file of trusted CAs; empty for the system roots
	header http.Header
}

// get returns the response body for path, or nil if the status is 404. An error contains
// neither headers nor the body.
func (r secretStore) get(path string) ([]byte, error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	if r.ca != "" {
		pool, err := keystore.Store{Path: r.ca}.Trusted()
		if err != nil {
			return nil, err
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout) //nolint:forbidigo // the callers have no context
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.base+path, http.NoBody) //nolint:gosec // the base URL comes from the node's environment
	if err != nil || req.URL.Host == "" {
		return nil, fmt.Errorf("the address of %s is not a valid URL", r.name)
	}
	req.Header = r.header
	// Use RoundTrip because it does not follow redirects. A redirect could leak the token.
	response, err := transport.RoundTrip(req)
	if err != nil {
		return nil, fmt.Errorf("%w: %s at %s: %w", errUnavailable, r.name, req.URL.Host, err)
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return io.ReadAll(io.LimitReader(response.Body, maxBodyBytes))
	case http.StatusNotFound:
		return nil, nil
	case http.StatusUnauthorized, http.StatusForbidden:
		return nil, fmt.Errorf("%w: %s at %s returned status %d: the token is invalid or lacks read permission", errUnavailable, r.name, req.URL.Host, response.StatusCode)
	}
	return nil, fmt.Errorf("%w: %s at %s returned status %d", errUnavailable, r.name, req.URL.Host, response.StatusCode)
}

// errUnavailable marks a failure that may be transient, such as a token that is being renewed
// or a service that is restarting.
var errUnavailable = problem.New("secret.unavailable", "the secret provider is unavailable")

// SaysAway reports whether err means that a secret provider is unavailable: a secret store or
// an ${exec:…} program failed. It also detects joined errors.
func SaysAway(err error) bool { return problem.Has(err, "secret.unavailable") }

// Asks reports whether a configuration references secret stores or programs, which can be slow
// to respond.
func Asks(m Map) bool {
	for name, value := range m {
		if isVerbatim(name) {
			continue
		}
		for _, found := range reference.FindAllStringSubmatch(name+"="+value, -1) {
			remote := isAWSProvider(found[1]) || slices.Contains([]string{"vault", "secrets", "configmaps", execProvider}, found[1])
			if remote && isReference(found[1], found[2]) {
				return true
			}
		}
	}
	return false
}

// errNotFound reports that a secret store has no object at the requested path.
var errNotFound = errors.New("object not found")
