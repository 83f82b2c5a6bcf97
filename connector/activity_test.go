package connector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/binlog"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/contract/contractcheck"
	"cdcd/internal/health/activity"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
	"cdcd/sink/registry"
	"cdcd/sink/target"
	"cdcd/snapshot"
	"cdcd/source"
)

func TestLatency_AbortedSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMetrics("c", nil)
		sink := &stuck{metrics: m}
		var items []event.Item
		for _, ago := range []time.Duration{3 * time.Second, time.Second} {
			items = append(append(items, changed(time.Hour)[:3]...), event.Commit{Micros: time.Now().Add(-ago).UnixMicro()}, event.Commit{}, event.Heartbeat{})
		}
		for range 2 {
			m.endSession()
			p := testConfig(&pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: slices.Clone(items)}}, sink, pipelinetest.Numbered{}, 1<<20)
			p.Metrics, sink.Commits = pipelineMetrics{m}, nil
			if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
				t.Fatal(err)
			}
			virtual.Sleep(10 * time.Second)
		}
		sink.catchUp(len(sink.Commits))
		if count, sum, _ := m.latency.Histogram(); count != 2 || sum != 23+21 {
			t.Errorf("got %d observations with a sum of %v s", count, sum)
		}
	})
}

func TestMetrics_OddNames(t *testing.T) {
	m := NewMetrics("c", map[string]string{"table": "x", "operation": "y", "le": "z"})
	for _, name := range [][2]string{{"a.b", "c"}, {"a", "b.c"}, {"d", "\xff"}, {"d", "\n\"<b>"}} {
		pipelineMetrics{m}.Delivered([]activity.Rows{{Table: &activity.Table{ID: schema.ID{Database: name[0], Name: name[1]}}, Op: event.Create, Count: 1}})
	}
	all := prometheus.NewPedanticRegistry()
	all.MustRegister(m)
	if _, err := all.Gather(); err != nil {
		t.Error(err)
	}
}

func TestActivity_Errors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMetrics("c", nil)
		c, unavailable := New(parsed(t), Deps{Metrics: m}), &registry.UnavailableError{Err: io.EOF}
		c.status.setSourceHealth(io.EOF)
		c.status.setSinkHealth(io.EOF)
		virtual.Sleep(time.Minute)
		m.endSession()
		for _, err := range []error{snapshot.ErrOld, errDefinitionRead, errPositionSet, unavailable} {
			m.recordError(problem.ClassOf(err), err)
		}
		var got []string
		for _, e := range m.Activity().Errors {
			got = append(got, e.Message)
		}
		if want := []string{unavailable.Error(), "sink: EOF", "source: EOF"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestStatus_FailingLink(t *testing.T) {
	for want, statuses := range map[string][]Status{
		"":                  {{Phase: Running}, {Err: ErrUnavailable}, {Err: errUnresolved}, {Err: snapshot.ErrOld}},
		status.BinlogLink:   {{Phase: Running, Source: io.EOF}, {Err: source.ErrAccess}, {Phase: Failed, Err: binlog.ErrPurged, Sink: io.EOF}},
		status.RegistryLink: {{Err: &registry.UnavailableError{}}, {Err: &registry.RefusedError{}}},
		status.TargetLink:   {{Phase: Starting, Sink: io.EOF}, {Err: target.Permanent(io.EOF)}, {Err: &target.TooLargeError{}}},
		status.ArchiveLink:  {{Err: binlog.ErrArchive}, {Phase: Running, Source: io.EOF, FromArchive: true}},
	} {
		for i, s := range statuses {
			if got := s.findFailingLink(); got != want {
				t.Errorf("case %d: got %q, want %q", i, got, want)
			}
		}
	}
}

func TestActivity_SchemaChanges(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY, a INT, b INT)")
	cfg, m := liveConfig(t, server, `d\.[tu]`, "snapshot.mode", "no_data", "include.schema.changes", "false"), NewMetrics("c", nil)
	runs := []*live{newLive(), newLive()} // the second one replays the first
	for _, l := range runs {
		l.metrics = m
		l.run(t, cfg, 0, "", nil)
	}
	server.Exec(t, "USE d", "ALTER TABLE t ADD note CHAR(9) DEFAULT 'secret', MODIFY a BIGINT, DROP b, ADD INDEX by_a (a)",
		"CREATE TABLE _t_gho LIKE t", "ALTER TABLE _t_gho ADD c INT", "RENAME TABLE t TO _t_del, _t_gho TO t", "DROP TABLE IF EXISTS _t_del, u",
		"ALTER TABLE t COMMENT 'secret'", "CREATE TABLE u (id INT)", "DROP TABLE u", "INSERT INTO t (id) VALUES (1)")
	want := []string{
		"d.t: changed column a, added column note, removed column b, added index by_a",
		"d.t: renamed to d._t_del", "d.t: renamed from d._t_gho, added column c", "d.t: altered table", "d.u: created table", "d.u: dropped table",
	}
	for _, l := range runs {
		l.run(t, cfg, 1, "", nil)
		var got []string
		for _, c := range slices.Backward(m.Activity().SchemaChanges) {
			got = append(got, fmt.Sprint(c.Table, ": ", c.Change))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStatus_Planned(t *testing.T) {
	for want, statuses := range map[bool][]Status{
		true:  {{Phase: Starting, Err: snapshot.ErrOld}, {Phase: Starting, Err: &DeferredBuildError{}}},
		false: {{Phase: Running}, {Phase: Starting, Err: source.ErrAccess}, {Phase: Failed, Err: snapshot.ErrOld}, {Phase: Starting, Err: snapshot.ErrOld, Sink: io.EOF}},
	} {
		for i, s := range statuses {
			if s.isPlanned() != want {
				t.Errorf("case %d: want %v", i, want)
			}
		}
	}
}

func TestActivity_SnapshotCannotStart(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	t.Run("without GTIDs", func(t *testing.T) {
		expectSnapshotError(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--gtid-mode=OFF")), "cannot start the requested incremental snapshot")
	})
	t.Run("without a key", func(t *testing.T) {
		expectSnapshotError(t, mysqltest.Start(t, mysqltest.MySQL97),
			"a table has no usable key for an incremental snapshot; set surrogate-key in the signal, or request a blocking snapshot")
	})
}

// expectSnapshotError requests an incremental snapshot, and checks the recent errors once the
// connector has logged the given message.
func expectSnapshotError(t *testing.T, server *mysqltest.Server, logged string) {
	t.Helper()
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT)")
	request, err := signal.ParseMessage([]byte(`{"id": "1", "type": "execute-snapshot", "data": {"data-collections": ["d.t"]}}`))
	if err != nil {
		t.Fatal(err)
	}
	const want = "cannot start the requested incremental snapshot"
	l := newLive()
	l.metrics, l.limit = NewMetrics("c", nil), 30*time.Second
	ctx, cancel := context.WithTimeout(t.Context(), l.limit)
	defer cancel()
	l.onLog = func(message string) {
		if message == logged {
			cancel()
		}
	}
	l.inbox = func(c *Connector) {
		wait.Within(l.limit, func() bool { return c.inbox.IsOpen() || ctx.Err() != nil })
		_ = c.Signal(ctx, request) // the connector may stop before it responds
	}
	l.run(t, liveConfig(t, server, `d\.t`, "snapshot.mode", "no_data", "include.schema.changes", "false"), 1, logged, nil)
	if got := l.metrics.Activity().Errors; len(got) != 1 || !strings.HasPrefix(got[0].Message, want) {
		t.Errorf("got %v", got)
	}
}

func TestActivity_FailedConnector(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011)
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (code INT PRIMARY KEY, v INT NOT NULL, f FLOAT NOT NULL)")
	cfg := liveConfig(t, server, `d\.t`, "snapshot.mode", "no_data", "include.schema.changes", "false", "cdcd.contracts", foldContract("v1", "d.t", "backfill: false"))
	var err error
	l := newLive()
	l.metrics, l.failure = NewMetrics("c", nil), &err
	l.run(t, cfg, 0, "", nil)

	server.Exec(t, "INSERT INTO d.t VALUES (1, 1, 1)", "ALTER TABLE d.t DROP f")
	l.run(t, cfg, 99, "", nil)
	if got := l.metrics.Activity().SchemaChanges; !errors.Is(err, contractcheck.ErrBroken) || len(got) != 1 || got[0].Change != "removed column f" {
		t.Errorf("got %v and the schema changes %v, want a broken contract and its statement", err, got)
	}
	if l.metrics.lagSeconds() == 0 {
		t.Error("the lag is 0, which means that the server is idle")
	}

	server.Exec(t, "SET GLOBAL binlog_format = STATEMENT")
	l.store = newLive().store // only a first start fails
	l.run(t, cfg, 99, "", nil)
	if got := string(problem.Of(err).Link); got != status.BinlogLink || !strings.Contains(err.Error(), "binlog_format") {
		t.Errorf("got the link %q for %v", got, err)
	}
}
