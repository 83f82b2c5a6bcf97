package connector

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
)

func TestWebhook_InOrderAndBesideTheStream(t *testing.T) {
	got, release := make(chan Notification, 2), make(chan struct{})
	endpoint := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		<-release
		var n Notification
		if err := json.NewDecoder(r.Body).Decode(&n); err != nil {
			t.Error(err)
		}
		got <- n
	}))
	defer endpoint.Close()
	c := testSession(parsed(t, "notification.enabled.channels", "http", "notification.http.url", endpoint.URL,
		"notification.http.allow.private.networks", "true", "notification.http.timeout.ms", "60000"), Deps{})
	if err := c.notify(t.Context(), event.Started, event.Completed); err != nil {
		t.Error(err)
	}
	close(release)
	for _, want := range []string{event.Started, event.Completed} {
		select {
		case n := <-got:
			if n.Type != want || n.ID == "" || n.Aggregate != event.InitialSnapshot || n.Data["connector_name"] != c.cfg.Format.TopicPrefix {
				t.Errorf("%+v, want %s", n, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("no %s", want)
		}
	}
}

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
		text := fmt.Sprint((&webhook{cfg: cfg}).postWithRetries(t.Context(), Notification{Type: kind}))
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
	var q postQueue
	ended := 0
	for i := range maxPendingPosts + 1 {
		if added := q.add(t.Context(), func(ctx context.Context) { <-ctx.Done(); ended++ }); added != (i < maxPendingPosts) {
			t.Errorf("request %d: added is %v", i, added)
		}
	}
	if q.close(0); ended != maxPendingPosts {
		t.Errorf("%d requests have ended", ended)
	}
}
