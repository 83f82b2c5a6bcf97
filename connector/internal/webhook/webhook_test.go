package webhook

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
)

func TestWebhook_Failures(t *testing.T) {
	f := func(cfg config.WebhookConfig, kind string, status int, requests int32, want string) {
		t.Helper()
		var n atomic.Int32
		endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			n.Add(1)
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(status)
		}))
		defer endpoint.Close()
		cfg.URL = property.NewSecret(endpoint.URL + "/s3cret")
		text := fmt.Sprint((&Channel{Config: cfg}).postWithRetries(t.Context(), kind, nil))
		if n.Load() != requests || !strings.Contains(text, want) || strings.Contains(text, "s3cret") {
			t.Errorf("%d requests and %q, want %d and %q", n.Load(), text, requests, want)
		}
	}
	f(config.WebhookConfig{Private: true, Retries: 1}, event.Started, http.StatusServiceUnavailable, 2, "503")
	f(config.WebhookConfig{Private: true}, event.Completed, http.StatusServiceUnavailable, 4, "503")
	f(config.WebhookConfig{Private: true}, event.Started, http.StatusTemporaryRedirect, 1, "307")
	f(config.WebhookConfig{}, event.Started, http.StatusOK, 0, "allow.private.networks")
}

func TestPostQueue_BoundedAndEnded(t *testing.T) {
	var q Queue
	ended := 0
	for i := range maxPendingPosts + 1 {
		if added := q.add(t.Context(), func(ctx context.Context) { <-ctx.Done(); ended++ }); added != (i < maxPendingPosts) {
			t.Errorf("request %d: added is %v", i, added)
		}
	}
	q.Close(0)
	if ended != maxPendingPosts {
		t.Errorf("%d requests have ended", ended)
	}
}
