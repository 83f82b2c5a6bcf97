package connector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/retry"
	"cdcd/sink/format"
	"cdcd/sink/registry"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// hookedSink prints nothing, and calls a function before each batch of records.
type hookedSink struct {
	Sink
	beforeAppend func()
}

func (s hookedSink) Append(ctx context.Context, b *format.Batch) error {
	if len(b.Records) > 0 {
		s.beforeAppend()
	}
	return s.Sink.Append(ctx, b)
}

func discardingSink(onCommit func(event.State)) *stdout.Stdout {
	return stdout.New(io.Discard, stdout.Options{OnCommit: onCommit})
}

// oneRowConfig captures a new table, and takes a snapshot of its one row.
func oneRowConfig(t *testing.T, changes ...string) config.Config {
	t.Helper()
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)", "INSERT INTO "+db+".t VALUES (1)")
	return liveConfig(t, server, db+`\.t`, append([]string{"snapshot.mode", "initial", "include.schema.changes", "false"}, changes...)...)
}

func TestRun_PanicFailsTheConnector(t *testing.T) {
	cfg := oneRowConfig(t)
	bug := func() { panic("row value") }
	for name, open := range map[string]func(target.Hooks) Sink{
		"in the session":  func(target.Hooks) Sink { bug(); return nil },
		"in the pipeline": func(h target.Hooks) Sink { return hookedSink{discardingSink(h.Committed), bug} },
	} {
		core, logs := observer.New(zap.ErrorLevel)
		c := New(cfg, Deps{
			Store: NewMemory(event.State{}), Metrics: NewMetrics(cfg.Name, nil), Logger: zap.New(core),
			OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) { return open(h), nil },
		})
		err := c.Run(t.Context())
		if s := c.Status(); err == nil || s.Phase != Failed || !errors.Is(s.Err, err) {
			t.Fatalf("%s: Run returned %v, status %+v", name, err, s)
		}
		if logged := fmt.Sprint(logs.All()[0].ContextMap()); !strings.Contains(logged, "session_test.go") || strings.Contains(logged, "row value") {
			t.Errorf("%s: the log must have the stack and not the value: %s", name, logged)
		}
	}
}

// A session that has committed something is retried after the shortest delay.
func TestRun_ProgressResetsTheBackoff(t *testing.T) {
	cfg := oneRowConfig(t)
	c := New(cfg, Deps{Store: NewMemory(event.State{}), Metrics: NewMetrics(cfg.Name, nil)})
	for _, progress := range []bool{true, false} {
		c.deps.OpenSink = func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
			state := c.Status().State
			state.N++
			if progress {
				state.Position = event.Position{File: "binlog.000001", Offset: 100}
			}
			h.Committed(state)
			return nil, ErrUnavailable
		}
		backoff := grownBackoff(t)
		before := *backoff
		if again, err := newRunner(c).runSession(t.Context(), backoff); !again {
			t.Fatal(err)
		}
		if reset := *backoff != before; reset != progress {
			t.Errorf("progress %v: reset is %v", progress, reset)
		}
	}
}

func grownBackoff(t *testing.T) *retry.Backoff {
	t.Helper()
	b, attempts := &retry.Backoff{Min: time.Nanosecond, Max: time.Second}, 0
	if err := b.Do(t.Context(), func() (bool, error) { attempts++; return attempts < 3, nil }); err != nil {
		t.Fatal(err)
	}
	return b
}

type transactionalSink struct{ Sink }

func (transactionalSink) Abort(context.Context) error { return nil }

// With exactly.once.support=requested, only the sink knows whether transactions are in use.
func TestFenced_FollowsTheSink(t *testing.T) {
	cfg := oneRowConfig(t, "exactly.once.support", "requested")
	for _, transactional := range []bool{true, false} {
		ctx, cancel := context.WithCancel(t.Context())
		c, fenced := New(cfg, Deps{Store: NewMemory(event.State{}), Metrics: NewMetrics(cfg.Name, nil)}), !transactional
		c.deps.OpenSink = func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
			var out Sink = hookedSink{discardingSink(h.Committed), func() { fenced = c.status.fenced.Load(); cancel() }}
			if transactional {
				out = transactionalSink{out}
			}
			return out, nil
		}
		if err := c.Run(ctx); err != nil || fenced != transactional || c.status.fenced.Load() {
			t.Errorf("transactional %v: fenced %v while running and %v afterwards, %v", transactional, fenced, c.status.fenced.Load(), err)
		}
		cancel()
	}
}

// testSession returns a session without a server and a sink.
func testSession(cfg config.Config, deps Deps) *session {
	if deps.Store == nil {
		deps.Store = &Memory{}
	}
	r := testRunner(cfg, deps)
	out := &output{store: deps.Store, marks: r.connector.marks, log: r.log}
	out.causes = r.newObserver(context.Background(), out, nil)
	return r.newSession(r.cfg, plan.Plan{}, database{}, out, nil)
}

func testRunner(cfg config.Config, deps Deps) *runner { return newRunner(New(cfg, deps)) }

func TestRun_RegistryOutageFencesNoProducer(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	cfg := oneRowConfig(t, "value.converter", confluentAvro, "value.converter.schema.registry.url", server.URL)
	r := testRunner(cfg, Deps{Store: NewMemory(event.State{}), OpenSink: func(context.Context, config.Config, target.Hooks) (Sink, error) {
		return nil, errors.New("the sink was opened")
	}})
	r.lastErr = &registry.UnavailableError{Err: registry.ErrReload}
	r.cfg = r.cfg.WithRegistryReload(func() (config.Config, error) { return cfg, io.ErrUnexpectedEOF })
	if again, err := r.runSession(t.Context(), &retry.Backoff{}); !again || !hasType[*registry.UnavailableError](err) {
		t.Errorf("the session ended with %v", err)
	}
}
