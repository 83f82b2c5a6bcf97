package connector

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// TestRun_Registry: a registry that is away is waited for, with the reason, and no change is
// lost; a schema that it refuses stops the connector, with table, subject and reason.
func TestRun_Registry(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	var status atomic.Int32
	status.Store(http.StatusServiceUnavailable)
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(int(status.Load()))
		_, _ = io.WriteString(w, `{"id":7,"message":"as the test says"}`)
	}))
	t.Cleanup(registry.Close)

	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)")
	cfg := liveConfig(t, server, db+`\.t`, "key.converter", confluentAvro, "key.converter.schema.registry.url", registry.URL)
	l := newLive()
	l.inbox = func(c *Connector) {
		waitPhase(t, c, Running)
		server.Exec(t, "INSERT INTO "+db+".t VALUES (1)")
		waitPhase(t, c, Starting)
		why := fmt.Sprint(c.Status().Ready())
		for _, text := range []string{"key.converter", db + ".t-key", "503 Service Unavailable: as the test says"} {
			if !strings.Contains(why, text) {
				t.Errorf("%q is not in %s", text, why)
			}
		}
		status.Store(http.StatusOK)
	}
	l.run(t, cfg, 1, "", nil)
	l.wrote(t, `{"id":1}`)

	status.Store(http.StatusConflict)
	c := New(cfg, Deps{Store: l.store, Metrics: NewMetrics(cfg.Name, nil), OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
		return stdout.New(io.Discard, stdout.Options{OnCommit: func(s event.State) { h.Committed(s) }}), nil
	}})
	server.Exec(t, "INSERT INTO "+db+".t VALUES (2)")
	err := fmt.Sprint(c.Run(t.Context()))
	for _, text := range []string{"table " + db + ".t", db + ".t-key", "409 Conflict: as the test says"} {
		if !strings.Contains(err, text) {
			t.Errorf("%q is not in %s", text, err)
		}
	}
}

// waitPhase waits until c is in phase p. Any goroutine may call it.
func waitPhase(t *testing.T, c *Connector, p Phase) {
	t.Helper()
	if !wait.Within(wait.Timeout, func() bool { return c.Status().Phase == p }) {
		t.Errorf("the phase is %s, want %s", c.Status().Phase, p)
	}
}
