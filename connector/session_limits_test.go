package connector

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/source"
)

// TestSessionLimits: a session has the server's limits until its first statement lifts them.
// What they do to it by then neither ends a connector nor has it wait.
func TestSessionLimits(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, v, mysqltest.Own())
			testTooLate(t, server)
			if server.Flavor == mysqltest.MariaDB {
				testStatementTime(t, server)
			}
		})
	}
}

// testTooLate has the server end sessions of each kind for which it has waited too long.
func testTooLate(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	server.Exec(t, "SET GLOBAL connect_timeout = 3, GLOBAL wait_timeout = 1")
	var all sync.WaitGroup
	defer all.Wait()
	f := func(what string, cfg config.Config, use func(context.Context, config.Config) error) {
		all.Go(func() {
			err := use(t.Context(), cfg)
			if again := problem.IsRetryable(err); err == nil || !again {
				t.Errorf("%s: got %v, want an error that is tried again", what, err)
			}
		})
	}
	dial := func(ctx context.Context, cfg config.Config) error {
		s, err := source.Dial(ctx, cfg.Source())
		if err != nil {
			return err
		}
		return s.Close()
	}
	dump := func(ctx context.Context, cfg config.Config) error {
		first := &startPoint{state: event.State{Position: event.Position{File: "binlog.000001", Offset: 4}}}
		tailer, err := binlog.Open(ctx, testSession(cfg, Deps{}).reader.binlogConfig(first))
		_ = tailer.Close()
		return err
	}
	observer := server.DB(t)
	idle := func(use func(context.Context, *source.Server) error) func(context.Context, config.Config) error {
		return func(ctx context.Context, cfg config.Config) error {
			cfg.InitialStatements = []string{"SET SESSION wait_timeout = 1"}
			s, err := source.Dial(ctx, cfg.Source())
			if err != nil {
				return err
			}
			defer s.Close()
			id, err := s.Query(ctx, "SELECT CONNECTION_ID()")
			if err != nil {
				return err
			}
			// Another session checks, because a query would restart the idle timeout.
			if !wait.Within(wait.Timeout, func() bool {
				var n int
				err := observer.QueryRowContext(ctx, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE ID = "+id[0][0].String).Scan(&n)
				return err == nil && n == 0
			}) {
				return errors.New("the server did not close the idle session")
			}
			return use(ctx, s)
		}
	}
	for late, delay := range map[string]time.Duration{"first statement": 1250 * time.Millisecond, "login": 2 * time.Second} {
		cfg := farAway(t, server, delay)
		f("late "+late, cfg, dial)
		f("late "+late+" of a dump", cfg, dump)
	}
	f("query of an idle session", serverConfig(server), idle(func(ctx context.Context, s *source.Server) error {
		_, err := s.Query(ctx, "SELECT 1")
		return err
	}))
	f("rows of an idle session", serverConfig(server), idle(func(ctx context.Context, s *source.Server) error {
		return s.Stream(ctx, "SELECT 1", func([]byte) error { return nil })
	}))
}

// farAway leads to the server by a link on which each message takes a while.
func farAway(t *testing.T, server *mysqltest.Server, delay time.Duration) config.Config {
	t.Helper()
	link := proxy.Start(t, server.Addr())
	link.Delay(delay)
	cfg := serverConfig(server)
	cfg.Port = netip.MustParseAddrPort(link.Addr()).Port()
	return cfg
}

// testStatementTime logs in while no statement may take any time. In about one login of a
// hundred the limit runs out just as the first statement ends.
func testStatementTime(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	server.Exec(t, "SET GLOBAL max_statement_time = 0.000001")
	cfg := serverConfig(server)
	for range 1000 {
		s, err := source.Dial(t.Context(), cfg.Source())
		if err == nil {
			_ = s.Close()
		} else if again := problem.IsRetryable(err); !again || errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
	}
}
