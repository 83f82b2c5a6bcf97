package connector

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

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
	if err := c.notify(t.Context(), nil, event.Started, event.Completed); err != nil {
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
