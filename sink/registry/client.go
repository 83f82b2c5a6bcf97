package registry

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"cdcd/internal/base/glueframe"
	"cdcd/internal/base/redact"
	"cdcd/internal/cloud/awsauth"
	"cdcd/retry"
)

const maxBodySize = 32 << 20

// Client is a schema registry client that caches schema IDs. It is safe for concurrent use.
type Client struct {
	cfg      Config
	http     *http.Client
	urlIndex atomic.Uint32          // selects the current URL; incremented after each failure
	reloaded atomic.Pointer[Config] // the latest result of Config.Reload, or nil
	reloads  singleflight.Group

	awsCredentials awsauth.Provider

	lookupMu    sync.Mutex        // held during a lookup, so that concurrent callers share the result
	unavailable *UnavailableError // the result of uncached lookups until retryAt; lookupMu guards both
	retryAt     time.Time

	mu        sync.Mutex
	known     map[Schema]int64 // cached schema IDs; guarded by mu
	uuids     []glueframe.UUID // Glue's schema versions, indexed by ID; guarded by mu
	unchecked []Schema         // the cached schemas that await UnusedAssociations; guarded by mu

	highest   Schema // the cached schema with the highest ID; guarded by mu
	highestID int64  // the highest cached schema ID; guarded by mu
}

// Schema is the text of a schema together with its registry subject.
type Schema struct {
	Subject, Text string
	Group         string      // the Apicurio artifact group or the Glue registry; Config overrides it
	Association   Association // may replace Subject
}

// New returns a client. It opens no connection.
func New(cfg Config) *Client {
	cfg.Patience = cmp.Or(cfg.Patience, defaultTimeout)
	return &Client{cfg: cfg, known: map[Schema]int64{}, http: cfg.newHTTPClient()}
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// ID returns the ID of s, resolved according to Config.Find. It blocks until the registry
// responds, ctx is done or Config.Patience elapses. After an [UnavailableError] all uncached lookups
// fail immediately for the same period, so that queued callers do not each wait for the timeout.
//
// With AWS Glue, the ID is local to the client; see [Client.GlueVersion].
func (c *Client) ID(ctx context.Context, s Schema) (int64, error) {
	key := s
	if c.cfg.API == Apicurio && c.cfg.Find != Latest {
		// Cache by schema text alone, as Apicurio's Java client does. If several subjects share
		// a schema, the registry is therefore contacted only for the first subject.
		key.Subject, key.Group = "", ""
	}
	if id, ok := c.cachedID(key); ok {
		return id, nil
	}
	c.lookupMu.Lock()
	defer c.lookupMu.Unlock()
	if id, ok := c.cachedID(key); ok {
		return id, nil
	}
	if time.Now().Before(c.retryAt) {
		return 0, c.unavailable
	}
	var id int64
	s, err := c.resolveSubject(ctx, s)
	if err == nil {
		id, err = c.resolveID(ctx, s)
	}
	if err == nil && id < 0 {
		return 0, c.refuse(s, "the registry returned the negative id %d; check the URL", id)
	}
	if err != nil {
		err = c.annotateConflict(ctx, s, err)
		if unavailable, ok := errors.AsType[*UnavailableError](err); ok {
			c.unavailable, c.retryAt = unavailable, time.Now().Add(c.cfg.Patience)
		}
		return 0, err
	}
	c.mu.Lock()
	c.known[key] = id
	if s.Association.Mode == ReportAssociation {
		c.unchecked = append(c.unchecked, s)
	}
	if id >= c.highestID {
		c.highest, c.highestID = s, id
	}
	c.mu.Unlock()
	return id, nil
}

func (c *Client) cachedID(s Schema) (id int64, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	id, ok = c.known[s]
	return id, ok
}

func (c *Client) resolveID(ctx context.Context, s Schema) (int64, error) {
	if c.cfg.Glue != nil {
		return c.findGlue(ctx, s)
	}
	if c.cfg.API == Apicurio {
		return c.findApicurio(ctx, s)
	}
	return c.findConfluent(ctx, s)
}

// request is an HTTP request that can be sent to any of the registry's URLs.
type request struct {
	method, path string
	header       http.Header
	body         []byte
	loginHeader  http.Header // the current Config.Header
	token        string      // the OAuth token, if any
}

// get sends a GET request and decodes the response into result. s is used only in errors.
func (c *Client) get(ctx context.Context, s Schema, path string, result any) error {
	return c.retryRequest(ctx, s, request{method: http.MethodGet, path: path, header: http.Header{"Accept": {mediaType + ", application/json"}}}, result)
}

// retryRequest sends r, retrying until Config.Patience elapses, and decodes the response into
// result.
func (c *Client) retryRequest(ctx context.Context, s Schema, r request, result any) error {
	return c.retryCall(ctx, s, func(ctx context.Context) (bool, error) { return c.sendAuthorized(ctx, s, r, result) })
}

// retryCall repeats send until it succeeds, fails permanently or Config.Patience elapses.
func (c *Client) retryCall(ctx context.Context, s Schema, send func(context.Context) (retryable bool, err error)) error {
	retryCtx, cancel := context.WithTimeout(ctx, c.cfg.Patience)
	defer cancel()
	// lastErr is the error to report. The final timeout does not overwrite an earlier, more
	// informative error.
	var lastErr error
	retryable := true
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: c.cfg.Patience}
	err := backoff.Do(retryCtx, func() (_ bool, err error) {
		for range max(1, len(c.cfg.URLs)) {
			if retryable, err = send(retryCtx); !retryable {
				return false, err
			}
			if lastErr == nil || retryCtx.Err() == nil || errors.Is(err, ErrReload) {
				lastErr = err
			}
			c.urlIndex.Add(1)
		}
		return true, lastErr
	})
	if !retryable {
		return err
	}
	return cmp.Or[error](context.Cause(ctx), &UnavailableError{Name: c.cfg.Name, Schema: s, Err: lastErr})
}

// sendOnce sends r to the current URL, and reports whether a failure is retryable.
func (c *Client) sendOnce(ctx context.Context, s Schema, r request, result any) (retryable bool, err error) {
	address := c.cfg.URLs[int(c.urlIndex.Load())%len(c.cfg.URLs)]
	base := RedactURL(address)
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Patience/time.Duration(len(c.cfg.URLs)))
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, r.method, address+r.path, bytes.NewReader(r.body))
	if err != nil {
		return false, fmt.Errorf("schema registry of %s: %w", c.cfg.Name, err)
	}
	for _, header := range []http.Header{r.loginHeader, r.header} {
		maps.Copy(q.Header, header)
	}
	if r.token != "" {
		q.Header.Set("Authorization", "Bearer "+r.token)
	}
	response, err := c.http.Do(q)
	if err != nil {
		if urlErr, ok := errors.AsType[*url.Error](err); ok {
			err = urlErr.Err // omit the long URL from the message
		}
		if isAmbiguous(address) {
			err = ambiguousURLError(err)
		}
		return true, fmt.Errorf("%s is unreachable: %w", base, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxBodySize))
	if _, credentials, _ := strings.Cut(q.Header.Get("Authorization"), " "); credentials != "" && response.StatusCode != http.StatusOK {
		body = bytes.ReplaceAll(body, []byte(credentials), []byte(redact.Placeholder)) // gateways may echo the header
	}
	switch {
	case err != nil:
		return true, fmt.Errorf("cannot read response from %s: %w", base, err)
	case isTransient(response.StatusCode):
		return true, fmt.Errorf("%s returned %s%s", base, response.Status, errorMessage(body, ": "))
	case response.StatusCode != http.StatusOK:
		return false, &RefusedError{
			Name: c.cfg.Name, Subject: s.Subject, Status: response.StatusCode, loginRejected: response.StatusCode == http.StatusUnauthorized,
			Reason: cmp.Or(describeRedirect(response), errorMessage(body, "")), hint: c.hintFor(body), unavailable: isUnavailable(response.StatusCode, body),
			violatesRule: parseErrorName(body) == "RuleViolationException",
		}
	}
	if err := json.Unmarshal(body, result); err != nil {
		return false, &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: base + " did not return a schema registry response; check the URL", unavailable: true}
	}
	return false, nil
}

// errorMessage returns the message in a registry's JSON error response, with prefix prepended.
// It returns "" if there is no message.
func errorMessage(body []byte, prefix string) string {
	var response struct{ Message, Title string } // Apicurio's API 3 sends a title
	if json.Unmarshal(body, &response) != nil || response.Message+response.Title == "" {
		return ""
	}
	return prefix + withoutSchemas(cmp.Or(response.Message, response.Title))
}
