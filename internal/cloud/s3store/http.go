package s3store

import (
	"context"
	"io"
	"net"
	"net/http"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"cdcd/internal/problem"
)

// httpClient fails requests that make no progress, and does not limit their total time.
// It follows no redirects, because a signature is valid for only one host and region.
type httpClient struct {
	transport    *http.Transport
	stallTimeout time.Duration
}

func newHTTPClient(t *http.Transport, stallTimeout time.Duration) *httpClient {
	t.Proxy = http.ProxyFromEnvironment
	t.DialContext = (&net.Dialer{Timeout: 30 * time.Second, Control: limitUnsentBytes}).DialContext
	t.DisableKeepAlives, t.MaxIdleConnsPerHost = false, concurrentDeletes
	// HTTP/2 would reuse a dead connection after a stalled request.
	t.Protocols, t.TLSNextProto, t.TLSClientConfig.NextProtos = new(http.Protocols), nil, nil
	t.Protocols.SetHTTP1(true)
	return &httpClient{t, stallTimeout}
}

// limitUnsentBytes keeps the kernel from buffering megabytes of an upload, which would hide the
// progress of a slow one.
func limitUnsentBytes(_, _ string, c syscall.RawConn) error {
	var tcpNotsentLowat int
	switch runtime.GOOS {
	case "linux":
		tcpNotsentLowat = 25
	case "darwin":
		tcpNotsentLowat = 0x201
	default:
		return nil
	}
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpNotsentLowat, 128<<10) // Uploads work without it.
	})
}

// commitTimeout returns how long a server may take to store size bytes that it has received.
func (c *httpClient) commitTimeout(size int64) time.Duration {
	return c.stallTimeout + c.stallTimeout/10*time.Duration(size/PartSize)
}

type stallError struct{ timeout time.Duration }

func (e stallError) Error() string { return "the server made no progress for " + e.timeout.String() }

func (stallError) Problem() problem.Kind {
	return problem.Kind{Code: "aws.stalled"}
}

// RetryableError keeps the SDK from multiplying the timeout.
func (stallError) RetryableError() bool { return false }

// Do implements s3.HTTPClient.
func (c *httpClient) Do(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	var responded atomic.Bool // The request body may restart the timer after RoundTrip returns.
	timer := time.AfterFunc(c.stallTimeout, func() {
		if !responded.Load() {
			cancel(stallError{c.stallTimeout})
		}
	})
	defer timer.Stop()
	r = r.WithContext(ctx)
	r.Header.Set("Accept-Encoding", "identity")
	if r.ContentLength > 0 {
		r.Body = &requestBody{ReadCloser: r.Body, client: c, timer: timer, size: r.ContentLength}
	}
	response, err := c.transport.RoundTrip(r)
	responded.Store(true)
	if err != nil {
		cancel(err)
		return nil, context.Cause(ctx)
	}
	response.Body = &responseBody{response.Body, c.stallTimeout, cancel}
	return response, nil
}

// requestBody restarts the timer whenever the connection accepts more bytes.
type requestBody struct {
	io.ReadCloser
	client     *httpClient
	timer      *time.Timer
	size, sent int64
}

func (b *requestBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if b.sent += int64(n); b.sent < b.size {
		b.timer.Reset(b.client.stallTimeout)
	} else {
		b.timer.Reset(b.client.commitTimeout(b.size))
	}
	return n, err
}

// responseBody runs a timer only during Read, so that a slow caller causes no timeout.
type responseBody struct {
	body    io.ReadCloser
	timeout time.Duration
	cancel  context.CancelCauseFunc
}

func (b *responseBody) Read(p []byte) (int, error) {
	timer := time.AfterFunc(b.timeout, func() { b.cancel(stallError{b.timeout}) })
	defer timer.Stop()
	return b.body.Read(p)
}

func (b *responseBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
