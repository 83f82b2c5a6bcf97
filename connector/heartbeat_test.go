package connector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/internal/problem"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/offsets"
	"cdcd/sink/format"
)

// fakeStatement fails as told.
type fakeStatement struct {
	err  error
	runs int
}

func (s *fakeStatement) execute(context.Context) error {
	s.runs++
	return s.err
}

func (s *fakeStatement) close() {}

func TestAction_OnlyForTheOwner(t *testing.T) {
	f := func(confirm, want error, runs int) {
		t.Helper()
		s := &fakeStatement{}
		a := &heartbeatAction{statement: s, confirm: func(context.Context) error { return confirm }, log: zap.NewNop()}
		if err := a.run(t.Context()); !errors.Is(err, want) || s.runs != runs {
			t.Errorf("%v: got %v, %d runs", confirm, err, s.runs)
		}
	}
	f(nil, nil, 1)
	f(fmt.Errorf("raft: %w", ErrUnavailable), nil, 0)
	f(offsets.ErrNotPlaced, offsets.ErrNotPlaced, 0)
}

// A statement that cannot succeed ends the connector, as in Debezium; other
// failures are logged. Neither shows what the server says of the statement.
func TestAction_Failures(t *testing.T) {
	f := func(failure, want error) {
		t.Helper()
		core, logs := observer.New(zap.DebugLevel)
		s := &fakeStatement{err: fmt.Errorf("query the server: %w", failure)}
		a := &heartbeatAction{statement: s, confirm: func(context.Context) error { return nil }, log: zap.New(core)}
		err := a.run(t.Context())
		if !errors.Is(err, want) || (err == nil) != (logs.Len() == 1) {
			t.Errorf("%v: got %v, logs %v", failure, err, logs.All())
		}
		if text := fmt.Sprint(err, logs.All()); strings.Contains(text, "s3cret") {
			t.Error(text)
		}
		if again := problem.IsRetryable(err); err != nil && again {
			t.Errorf("%v is tried again", err)
		}
	}
	f(&mysql.MyError{Code: 1064, State: "42000", Message: "near 's3cret'"}, ErrAction)
	f(&mysql.MyError{Code: 1046, State: "3D000", Message: "No database selected"}, ErrAction)
	f(&mysql.MyError{Code: 1205, State: "HY000", Message: "s3cret"}, nil)
	f(&mysql.MyError{Code: mysql.ER_USER_LIMIT_REACHED, State: "42000"}, nil)
	f(io.ErrUnexpectedEOF, nil)
}

// Each heartbeat runs the action once; the failure that ends it ends the pipeline.
func TestHeartbeats_ActionEndsThePipeline(t *testing.T) {
	j, err := format.NewEncoder(format.Config{TopicPrefix: "p", Connector: "mysql"})
	if err != nil {
		t.Fatal(err)
	}
	p := testConfig(&pipelinetest.Scripted{Err: pipelinetest.ErrBlock}, &pipelinetest.Transcript{}, pipelinetest.Blocks{}, 1<<20)
	p.Heartbeats = &pipeline.Heartbeats{Printer: j.Heartbeats("beats"), Interval: time.Hour, Immediate: true, Now: time.Now}
	s := &fakeStatement{err: &mysql.MyError{Code: 1142, State: "42000"}}
	p.Heartbeats.Action = (&heartbeatAction{statement: s, confirm: func(context.Context) error { return nil }, log: zap.NewNop()}).runWhenDue
	if err := runToEnd(t.Context(), p); !errors.Is(err, ErrAction) || s.runs != 1 {
		t.Errorf("got %v, %d runs", err, s.runs)
	}
}

func TestHeartbeatConfig_Period(t *testing.T) {
	for interval, want := range map[time.Duration]time.Duration{
		0: 0, time.Minute: 0, 10 * time.Second: 0, 3 * time.Second: 1500 * time.Millisecond, time.Millisecond: 100 * time.Millisecond,
	} {
		if got := (config.HeartbeatConfig{Interval: interval}).ServerPeriod(); got != want {
			t.Errorf("%v: %v, want %v", interval, got, want)
		}
	}
}

// On a real server the statement runs in the server's own sql_mode, and what the
// account may not do, or what cannot be parsed, is final.
func TestStatement_OnAServer(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	server.Exec(t, "CREATE DATABASE beats", "CREATE TABLE beats.b (id INT PRIMARY KEY, mode VARCHAR(500))")
	run := func(cfg config.Config, query string) error {
		cfg.Heartbeat.Query = query
		s := &heartbeatStatement{cfg: cfg}
		defer s.close()
		a := &heartbeatAction{statement: s, confirm: func(context.Context) error { return nil }, log: zap.NewNop()}
		return errors.Join(a.run(t.Context()), a.run(t.Context()))
	}
	cfg := serverConfig(server)
	if err := run(cfg, "INSERT INTO beats.b VALUES (1, @@sql_mode) ON DUPLICATE KEY UPDATE id = 2"); err != nil {
		t.Fatal(err)
	}
	rows, err := open(t, cfg).Query(t.Context(), "SELECT id, mode = @@global.sql_mode FROM beats.b")
	if err != nil || len(rows) != 1 || rows[0][0].String != "2" || rows[0][1].String != "1" {
		t.Errorf("got %v, %v", rows, err)
	}
	if err := run(cfg, "INSERT INTO"); !errors.Is(err, ErrAction) {
		t.Errorf("what cannot be parsed: %v", err)
	}
	if err := run(account(t, server, "beats", "BY ?"), "DELETE FROM beats.b"); !errors.Is(err, ErrAction) {
		t.Errorf("what the account may not do: %v", err)
	}
	if err := run(cfg, "INSERT INTO beats.b VALUES (2, '')"); err != nil {
		t.Errorf("a failure that passes: %v", err)
	}
}
