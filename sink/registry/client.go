package registry

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"cdcd/retry"
)

// Client asks one registry. It remembers the ids of schemas, and may be used by several
// goroutines.
type Client struct {
	cfg  Config
	http *http.Client
	now  atomic.Uint32 // the number of the URL that has answered last

	away atomic.Pointer[AwayError] // ends the client

	asking sync.Mutex // held while a schema is asked for: others may need the same one

	mu    sync.Mutex
	known map[Schema]int64 // guarded by mu

	highest   Schema // the known schema with the highest id; guarded by mu
	highestID int64  // guarded by mu
}

// Schema is a schema under a subject.
type Schema struct {
	Subject, Text string
	Group         string // the group of Apicurio's artifact, unless the configuration names one
}

// New returns a client. It opens no connection.
func New(cfg Config) *Client {
	cfg.Patience = cmp.Or(cfg.Patience, patience)
	transport := &http.Transport{TLSClientConfig: cfg.TLS, IdleConnTimeout: time.Minute, ForceAttemptHTTP2: true}
	if cfg.Trusted != nil {
		transport.DialTLSContext = cfg.dialTLS
	}
	return &Client{cfg: cfg, known: map[Schema]int64{}, http: &http.Client{
		Transport: transport,
		// Credentials are for the host that was named.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// dialTLS connects with the certificates to trust as they are now.
func (c Config) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	roots, err := c.Trusted()
	if err != nil {
		return nil, err
	}
	t := c.TLS.Clone() // nil, too
	if t == nil {
		t = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	t.RootCAs, t.NextProtos = roots, []string{"h2", "http/1.1"}
	return (&tls.Dialer{Config: t}).DialContext(ctx, network, address)
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// ID returns the id of a schema under its subject, as the configuration says. It blocks
// until the registry has answered, ctx ends, or patience does. An [AwayError] is the end of
// the client: others would wait as long, one after the other.
func (c *Client) ID(ctx context.Context, s Schema) (int64, error) {
	as := s
	if c.cfg.API == Apicurio && c.cfg.Find != Latest {
		as.Subject, as.Group = "", "" // its client knows schemas by their text, and asks under the first subject only
	}
	if id, ok := c.knows(as); ok {
		return id, nil
	}
	c.asking.Lock()
	defer c.asking.Unlock()
	if id, ok := c.knows(as); ok {
		return id, nil
	}
	if away := c.away.Load(); away != nil {
		return 0, away
	}
	id, err := c.find(ctx, s)
	if err == nil && id < 0 {
		return 0, &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: fmt.Sprintf("the registry returned the negative id %d", id)}
	}
	if err != nil {
		err = c.explained(ctx, s, err)
		if away, ok := errors.AsType[*AwayError](err); ok {
			c.away.Store(away)
		}
		return 0, err
	}
	c.mu.Lock()
	c.known[as] = id
	if id >= c.highestID {
		c.highest, c.highestID = s, id
	}
	c.mu.Unlock()
	return id, nil
}

func (c *Client) knows(s Schema) (id int64, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	id, ok = c.known[s]
	return id, ok
}

func (c *Client) find(ctx context.Context, s Schema) (int64, error) {
	if c.cfg.API == Apicurio {
		return c.findApicurio(ctx, s)
	}
	return c.findConfluent(ctx, s)
}

// request is what is asked of whichever server answers.
type request struct {
	method, path string
	header       http.Header
	body         []byte
}

// get asks for what is at a path. Errors name s.
func (c *Client) get(ctx context.Context, s Schema, path string, answer any) error {
	return c.ask(ctx, s, request{method: http.MethodGet, path: path, header: http.Header{"Accept": {mediaType + ", application/json"}}}, answer)
}

// ask sends a request until it is answered, and reads the answer.
func (c *Client) ask(ctx context.Context, s Schema, r request, answer any) error {
	until, cancel := context.WithTimeout(ctx, c.cfg.Patience)
	defer cancel()
	var why error // what a server has said, rather than that the last try had no time left
	again := true
	backoff := retry.Backoff{Min: 100 * time.Millisecond, Max: c.cfg.Patience}
	err := backoff.Do(until, func() (_ bool, err error) {
		for range c.cfg.URLs {
			if again, err = c.try(until, s, r, answer); !again {
				return false, err
			}
			if why == nil || until.Err() == nil {
				why = err
			}
			c.now.Add(1)
		}
		return true, why
	})
	if !again {
		return err
	}
	return cmp.Or[error](context.Cause(ctx), &AwayError{Name: c.cfg.Name, Schema: s, Err: why})
}

// try sends a request to one server. It tells whether another try may get further.
func (c *Client) try(ctx context.Context, s Schema, r request, answer any) (again bool, err error) {
	address := c.cfg.URLs[int(c.now.Load())%len(c.cfg.URLs)]
	base := RedactURL(address)
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Patience/time.Duration(len(c.cfg.URLs)))
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, r.method, address+r.path, bytes.NewReader(r.body))
	if err != nil {
		return false, fmt.Errorf("schema registry of %s: %w", c.cfg.Name, err)
	}
	for _, header := range []http.Header{c.cfg.Header, r.header} {
		maps.Copy(q.Header, header)
	}
	response, err := c.http.Do(q)
	if err != nil {
		if told, ok := errors.AsType[*url.Error](err); ok {
			err = told.Err // the rest of it is a long path
		}
		if isAmbiguous(address) {
			err = ambiguousURLError(err)
		}
		return true, fmt.Errorf("%s does not answer: %w", base, err)
	}
	defer response.Body.Close()
	const enough = 32 << 20
	body, err := io.ReadAll(io.LimitReader(response.Body, enough))
	switch {
	case err != nil:
		return true, fmt.Errorf("%s broke off its answer: %w", base, err)
	case passes(response.StatusCode):
		return true, fmt.Errorf("%s answers %s%s", base, response.Status, reason(body, ": "))
	case response.StatusCode != http.StatusOK:
		return false, &RefusedError{
			Name: c.cfg.Name, Subject: s.Subject, Status: response.StatusCode, Reason: reason(body, ""), remedy: c.remedyFor(body),
		}
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return false, &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: base + " does not answer as a schema registry: check the URL"}
	}
	return false, nil
}

// reason is what the body of an error says, after a text.
func reason(body []byte, behind string) string {
	var told struct{ Message string }
	if json.Unmarshal(body, &told) != nil || told.Message == "" {
		return ""
	}
	return behind + withoutSchemas(told.Message)
}
