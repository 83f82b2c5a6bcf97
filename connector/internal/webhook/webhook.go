package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/retry"
)

const (
	maxPendingPosts = 1000            // the limit on queued HTTP notifications
	postTimeout     = 2 * time.Minute // a notification is dropped after this time
	postBackoff     = 200 * time.Millisecond
	finalRetries    = 3 // the minimum retries for a snapshot's last notification
)

// Queue runs the requests of the "http" channel in order on a separate goroutine, so that a
// slow endpoint does not delay the stream. The goroutine exits when the queue is empty.
type Queue struct {
	running sync.WaitGroup

	mu      sync.Mutex              // guards the fields below
	waiting []func(context.Context) // the queued requests; the first is running
	abort   context.CancelFunc      // cancels the queued requests; nil before the first add
}

// add queues a request, or returns false if the queue is full. Only Close cancels the request;
// ctx does not.
func (q *Queue) add(ctx context.Context, post func(context.Context)) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) >= maxPendingPosts {
		return false
	}
	if q.waiting = append(q.waiting, post); len(q.waiting) == 1 {
		ctx, q.abort = context.WithCancel(context.WithoutCancel(ctx)) //nolint:gosec // no leak, because the parent cannot be cancelled
		q.running.Go(func() {
			defer panics.Recover(ctx, nil)
			for next := post; next != nil; next = q.pop() {
				next(ctx)
			}
		})
	}
	return true
}

// Close waits for the queued requests and cancels them after grace. add must not be called
// afterwards.
func (q *Queue) Close(grace time.Duration) {
	if q.abort != nil {
		defer time.AfterFunc(grace, q.abort).Stop()
		q.running.Wait()
	}
}

// pop removes the request that has run, and returns the next one or nil.
func (q *Queue) pop() func(context.Context) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting = q.waiting[1:]; len(q.waiting) == 0 {
		return nil
	}
	return q.waiting[0]
}

// Channel is the "http" notification channel.
// Source: Debezium's HttpNotificationChannel.
type Channel struct {
	Config config.WebhookConfig
	Queue  *Queue
	Logger *zap.Logger
}

// Send queues n, a notification of the given type, to be posted as JSON. A notification that
// cannot be delivered is logged and dropped.
func (w *Channel) Send(ctx context.Context, kind string, n any) {
	deadline := time.Now().Add(postTimeout)
	done := func(err error) {
		if err != nil {
			w.Logger.Warn("a notification was not delivered to notification.http.url", zap.String("type", kind), zap.Error(err))
		}
	}
	post := func(ctx context.Context) {
		ctx, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		done(w.postWithRetries(ctx, kind, n))
	}
	if !w.Queue.add(ctx, post) {
		done(fmt.Errorf("the HTTP notification queue is full: %d notifications are pending; check why the endpoint is slow or unreachable", maxPendingPosts))
	}
}

func (w *Channel) postWithRetries(ctx context.Context, kind string, n any) error {
	body, err := json.Marshal(n)
	if err != nil {
		return err
	}
	retries := w.Config.Retries
	if kind == event.Completed || kind == event.Aborted || kind == event.Skipped {
		retries = max(retries, finalRetries)
	}
	for try := 1; ; try++ {
		err := w.post(ctx, body)
		if failed, ok := errors.AsType[*url.Error](err); ok {
			err = failed.Err // drop the URL, which may contain a token
		}
		if err == nil || try > retries || retry.Sleep(ctx, time.Duration(try)*postBackoff) != nil {
			return err
		}
	}
}

// post makes one request. It uses no proxy and follows no redirect: both would lead to
// an address that was not configured.
func (w *Channel) post(ctx context.Context, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, w.Config.URL.Reveal(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	client := http.Client{
		Timeout:       w.Config.Timeout,
		Transport:     &http.Transport{DialContext: (&net.Dialer{Control: w.checkAddress}).DialContext, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("the endpoint returned status %d", resp.StatusCode)
	}
	return nil
}

// checkAddress validates the dialled address after the host name has been resolved.
func (w *Channel) checkAddress(_, address string, _ syscall.RawConn) error {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return err
	}
	return w.Config.Admit(to.Addr())
}
