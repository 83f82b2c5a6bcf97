package connector

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/wait"
)

// stage is a manager of connectors that reach no server, and end when they are let.
type stage struct {
	t        *testing.T
	m        *Manager
	delivery config.Delivery
	closed   netip.AddrPort // of the server: nobody listens
	broken   bool           // nothing can be built
	built    []string
	why      []error  // of whoever was told to end, in order
	ends     []func() // let them
}

func newStage(t *testing.T, d config.Delivery) *stage {
	t.Helper()
	s := &stage{t: t, delivery: d, closed: netip.MustParseAddrPort(daemontest.Address(t))}
	s.m = NewManager(t.Context(), s.build)
	s.m.newContext = func() (context.Context, context.CancelCauseFunc) {
		ctx, cancel := context.WithCancelCause(t.Context())
		return ctx, func(why error) {
			s.why = append(s.why, why)
			s.ends = append(s.ends, func() { cancel(why) })
		}
	}
	t.Cleanup(func() {
		go s.m.Close()
		s.until("it is closed", func() bool { return s.m.closed && len(s.m.slots) == 0 })
	})
	return s
}

// build is called with the manager's lock held, like begin's functions.
func (s *stage) build(j Job) (*Connector, error) {
	s.built = append(s.built, fmt.Sprintf("%s/%d/%d", j.Name, j.Generation, j.Revision))
	if s.broken {
		return nil, errNoServer
	}
	c := New(config.Config{Name: j.Name, Host: "127.0.0.1", Port: s.closed.Port(), Delivery: s.delivery}, Deps{Metrics: NewMetrics(j.Name, nil)})
	c.status.fenced.Store(s.delivery == config.Required) // as if its sink were open
	return c, nil
}

// until lets canceled connectors exit until cond is true. It calls cond with the manager's lock
// held.
func (s *stage) until(description string, cond func() bool) {
	s.t.Helper()
	wait.Until(s.t, description, func() bool {
		s.m.mu.Lock()
		defer s.m.mu.Unlock()
		for _, end := range s.ends {
			end()
		}
		return cond()
	})
}

// are checks what was built so far.
func (s *stage) are(built string) {
	s.t.Helper()
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	if got := strings.Join(s.built, " "); got != built {
		s.t.Errorf("built were %q, want %q", got, built)
	}
}

func job(generation, revision uint64) Job {
	return Job{Name: "c", Generation: generation, Revision: revision}
}

func handedOver(generation uint64) Job {
	j := job(generation, 1)
	j.HandingOver = true
	return j
}

func TestManager_SameJobGoesOn(t *testing.T) {
	s := newStage(t, config.Required)
	for range 3 {
		s.m.Assign([]Job{job(1, 1)}, true)
	}
	s.are("c/1/1")
	if runs := s.m.Runs(); len(runs) != 1 || runs[0].Phase != Starting || runs[0].LagSeconds != -1 {
		t.Errorf("it runs as %+v", runs)
	}
}

// TestManager_OneAtATime: the next one begins when the one before has ended.
func TestManager_OneAtATime(t *testing.T) {
	s := newStage(t, config.Required)
	s.m.Assign([]Job{job(1, 1)}, true)
	s.m.Assign([]Job{job(1, 2)}, true)
	s.m.Assign([]Job{job(2, 2)}, true)
	s.are("c/1/1")
	s.until("the last is built", func() bool { return len(s.built) == 2 })
	s.are("c/1/1 c/2/2")
}

func TestManager_RevokedAndGrantedAgain(t *testing.T) {
	s := newStage(t, config.Required)
	s.m.Assign([]Job{job(1, 1)}, true)
	s.m.Assign([]Job{job(1, 1)}, false)
	if len(s.why) != 1 || !errors.Is(s.why[0], ErrRevoked) {
		t.Errorf("it was told to end for %v", s.why)
	}
	s.m.Assign([]Job{job(1, 1)}, true)
	s.are("c/1/1")
	s.until("it runs again", func() bool { return len(s.built) == 2 })
}

func TestManager_HandedOver(t *testing.T) {
	for delivery, told := range map[config.Delivery]int{config.Required: 0, config.Disabled: 1} {
		s := newStage(t, delivery)
		s.m.Assign([]Job{job(1, 1)}, true)
		s.m.Assign([]Job{handedOver(1)}, true)
		if len(s.why) != told {
			t.Errorf("%v: it was told to end %d times", delivery, len(s.why))
		}
		s.m.Assign(nil, true)
		s.until("it has ended", func() bool { return len(s.m.slots) == 0 })
		s.are("c/1/1")
	}
}

// TestManager_HandedOverIsNotStarted: neither where it does not run, nor after one
// that was about to be started again.
func TestManager_HandedOverIsNotStarted(t *testing.T) {
	s := newStage(t, config.Required)
	s.m.Assign([]Job{handedOver(1)}, true)
	s.are("")
	s.m.Assign([]Job{job(1, 1)}, true)
	s.m.Assign(nil, false)
	s.m.Assign([]Job{job(1, 1)}, true)
	s.m.Assign([]Job{handedOver(1)}, true)
	s.until("it has ended", func() bool { return len(s.m.slots) == 0 })
	s.are("c/1/1")
}

func TestManager_CannotBeBuilt(t *testing.T) {
	s := newStage(t, config.Required)
	s.broken = true
	s.m.Assign([]Job{job(1, 1)}, true)
	s.m.Assign([]Job{job(1, 1)}, true)
	if runs := s.m.Runs(); len(runs) != 1 || runs[0].Phase != Failed || !errors.Is(runs[0].Err, errNoServer) {
		t.Errorf("it runs as %+v", runs)
	}
	s.broken = false
	s.m.Assign([]Job{job(1, 2)}, true)
	s.are("c/1/1 c/1/2")
}

func TestManager_ClosedStartsNothing(t *testing.T) {
	s := newStage(t, config.Required)
	s.m.Assign([]Job{job(1, 1)}, true)
	closed := make(chan struct{})
	go func() { s.m.Close(); close(closed) }()
	s.until("it is closed", func() bool { return s.m.closed && len(s.m.slots) == 0 })
	<-closed
	s.m.Assign([]Job{job(2, 1)}, true)
	s.are("c/1/1")
}

// TestManager_Later: where secrets are kept elsewhere, a connector is made when they can be
// had, and the manager's other work does not wait.
func TestManager_Later(t *testing.T) {
	t.Setenv("VAULT_TOKEN", "token")
	t.Setenv("VAULT_CACERT", "")
	vault := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"data":{"user":"u"}}`)) }))
	defer vault.Close()
	t.Setenv("VAULT_ADDR", "http://"+vault.Listener.Addr().String())
	s := newStage(t, config.Required)
	tried := make(chan error, 1)
	inner := s.m.build
	s.m.build = func(j Job) (*Connector, error) {
		return nil, &DeferredBuildError{func() (*Connector, error) {
			_, _, err := config.Parse("shop", shop("database.user", "${vault:kv/db:user}"))
			if err != nil {
				tried <- err
				return nil, err
			}
			s.m.mu.Lock()
			defer s.m.mu.Unlock()
			return inner(j)
		}}
	}
	s.m.Assign([]Job{job(1, 1)}, true)
	runs := s.m.Runs()
	if len(runs) != 1 || runs[0].Phase != Starting {
		t.Errorf("while secrets are read: %+v", runs)
	}
	_ = vault.Listener.Close() // refuses whoever asks
	if err := <-tried; !property.SaysAway(err) {
		t.Fatal(err)
	}
	again, err := net.Listen("tcp", vault.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	vault.Listener = again
	vault.Start()
	s.until("the connector is built", func() bool { return len(s.built) == 1 })
}

func TestManager_Signal(t *testing.T) {
	s := newStage(t, config.Required)
	pause := signal.Signal{Action: signal.Pause{}}
	f := func(what, name string, want error) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		if err := s.m.Signal(ctx, name, pause); !errors.Is(err, want) {
			t.Errorf("%s: %v", what, err)
		}
	}
	f("nothing runs", "c", incremental.ErrNotStreaming)
	s.m.Assign([]Job{job(1, 1)}, true)
	f("another one runs", "d", incremental.ErrNotStreaming)
	f("it does not stream", "c", incremental.ErrNotStreaming)
	s.m.mu.Lock()
	c := s.m.slots["c"].connector
	s.m.mu.Unlock()
	channels := incremental.Channels{Inbox: c.inbox, Logger: c.deps.Logger}
	end := channels.Start(t.Context(), nil)
	s.until("its channels run", c.inbox.IsOpen)
	f("it is busy", "c", incremental.ErrBusy)
	end()
	f("its stream has ended", "c", incremental.ErrNotStreaming)
	s.broken = true
	s.m.Assign([]Job{job(1, 2)}, true)
	s.until("it could not be built", func() bool { return s.m.slots["c"].buildErr != nil })
	f("it could not be built", "c", incremental.ErrNotStreaming)
}
