package connector

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// live is what a connector on a real server leaves from one run to the next.
type live struct {
	store *Memory
	out   bytes.Buffer // of all runs
	kept  atomic.Int64 // of out: what is after it was not committed
	logs  *observer.ObservedLogs
	inbox func(*Connector) // called beside the connector; nil for nothing
	limit time.Duration    // of a run; 0 for the default

	metrics *Metrics                      // may be nil
	reread  func() (config.Config, error) // see Deps
	failure *error                        // receives the error of a run; if it is nil, an error fails the test
	onLog   func(message string)          // may be nil
	wrap    func(Sink) Sink               // may be nil
	durable *markStore                    // replaces store if it is set
	marks   *mark.Recorder                // the last run's recorder
}

func newLive() *live { return &live{store: NewMemory(event.State{})} }

// liveConfig follows the tables that the pattern matches.
func liveConfig(t *testing.T, s *mysqltest.Server, tables string, changes ...string) config.Config {
	t.Helper()
	class, noTLS := "io.debezium.connector.mysql.MySqlConnector", "disabled"
	if s.Flavor == mysqltest.MariaDB {
		class, noTLS = "io.debezium.connector.mariadb.MariaDbConnector", "disable"
	}
	// Parallel tests share servers, and a server disconnects a replica whose ID another one uses.
	serverID := 1<<30 + crc32.ChecksumIEEE([]byte(t.Name()))>>4
	return parsed(t, append([]string{
		"database.server.id", fmt.Sprint(serverID),
		"connector.class", class, "database.hostname", s.Host, "database.port", strconv.Itoa(s.Port),
		"database.user", s.User, "database.password", s.Password, "table.include.list", tables, "database.ssl.mode", noTLS,
		"value.converter", "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable", "false",
	}, changes...)...)
}

// run runs the connector until there are n records and the state after the last one
// is stored, or until it logs a text. It calls begun after the first state that is
// stored, which is also the first one of a connector that begins.
func (l *live) run(t *testing.T, cfg config.Config, n int, until string, begun func()) {
	t.Helper()
	l.start(t, cfg, until, func() bool { return bytes.Count(l.out.Bytes(), []byte("\n")) >= n }, begun)
}

// until runs the connector until a condition holds where a state is stored.
func (l *live) until(t *testing.T, cfg config.Config, holds func() bool) {
	t.Helper()
	met := false
	l.start(t, cfg, "", func() bool { met = met || holds(); return met }, nil)
	if !met {
		t.Errorf("the records do not come to what they should; log %v", l.logs.All())
	}
}

func (l *live) start(t *testing.T, cfg config.Config, until string, enough func() bool, begun func()) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), cmp.Or(l.limit, 2*time.Minute))
	defer stop()
	core, logs := observer.New(zap.InfoLevel)
	l.logs = logs
	log := zap.New(zapcore.RegisterHooks(core, func(e zapcore.Entry) error {
		if l.onLog != nil {
			l.onLog(e.Message)
		}
		if e.Message == until {
			stop()
		}
		return nil
	}))
	committed := func(h target.Hooks) func(event.State) {
		return func(s event.State) {
			l.kept.Store(int64(l.out.Len()))
			h.Committed(s)
			if begun != nil {
				begun()
				begun = nil
			}
			if enough() {
				stop()
			}
		}
	}
	var store Store = l.store
	if l.durable != nil {
		store = l.durable
	}
	c := New(cfg, Deps{Store: store, Metrics: l.metrics, Logger: log, Reread: l.reread, OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
		l.out.Truncate(l.committed()) // as a transaction of Kafka that is aborted
		out := stdout.New(&l.out, stdout.Options{OnCommit: committed(h)})
		if l.wrap != nil {
			return l.wrap(out), nil
		}
		return out, nil
	}})
	l.marks = c.marks
	if l.inbox != nil {
		var calling sync.WaitGroup
		defer calling.Wait()
		calling.Go(func() { l.inbox(c) })
	}
	err := c.Run(ctx)
	if l.failure != nil {
		*l.failure = err
	} else if err != nil {
		t.Fatal(err)
	}
}

// wrote compares the rows after the changes of all runs.
func (l *live) wrote(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for line := range strings.Lines(l.out.String()) {
		var r struct {
			Value struct{ After json.RawMessage }
		}
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		got = append(got, string(r.Value.After))
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got\n%s\nwant\n%s\nlog %v", strings.Join(got, "\n"), strings.Join(want, "\n"), l.logs.All())
	}
}

// committed is how many bytes of the records were committed.
func (l *live) committed() int { return int(l.kept.Load()) }

// logged returns the errors that were logged with a text.
func (l *live) logged(text string) (errs []string) {
	for _, e := range l.logs.FilterMessage(text).All() {
		err, _ := e.ContextMap()["error"].(string)
		errs = append(errs, err)
	}
	return errs
}

// state is the last one that was stored.
func (l *live) state() event.State {
	s, err := l.store.Load(context.Background())
	if err != nil {
		panic(err)
	}
	return s.State
}
