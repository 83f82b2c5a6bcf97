package config

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/tier"
	"cdcd/sink/registry"
)

func TestOpenClient_SlowSecretStore(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/down") {
			w.WriteHeader(http.StatusServiceUnavailable)
		} else if r.Header.Get("Authorization") != "Bearer rotated" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = fmt.Fprint(w, `{"id":1}`)
	}))
	defer server.Close()
	cfg := registry.Config{Name: "key", URLs: []string{server.URL + "/down", server.URL}, Patience: time.Second, Reload: func() (registry.Config, error) {
		time.Sleep(2 * time.Second) //nolint:forbidigo // the reload must outlast the timeout of a real HTTP request
		return registry.Config{Header: http.Header{"Authorization": {"Bearer rotated"}}}, nil
	}}
	_, err := registry.New(cfg).ID(t.Context(), registry.Schema{Subject: "s", Text: `"int"`})
	unavailable, ok := errors.AsType[*registry.UnavailableError](err)
	if !ok || !errors.Is(err, registry.ErrReload) {
		t.Fatalf("first run: %v, want a timeout during the reload", err)
	}
	for _, cfg.Name = range []string{"key", "value"} {
		client, err := openClient(t.Context(), cfg, unavailable)
		if err == nil {
			_, err = client.ID(t.Context(), unavailable.Schema)
		}
		if err != nil {
			t.Errorf("second run, %s: %v", cfg.Name, err)
		}
	}
}
