package connector

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// finalizedStore makes a connector record its routing without cdcd.snapshot.new.tables.
type finalizedStore struct{ *Memory }

func (finalizedStore) Cluster() string      { return "c" }
func (finalizedStore) Level() offsets.Level { return offsets.Level4 }

// warningRig runs a connector in the background.
type warningRig struct {
	*archiveRig

	connector *Connector
	stop      func()
}

// restart returns once the new connector has stored a state on the server.
func (w *warningRig) restart(options ...string) {
	w.t.Helper()
	if w.stop != nil {
		w.stop()
	}
	w.configure(append([]string{"table.include.list", `d\.[tun]`}, options...)...)
	c := New(w.cfg, Deps{Store: finalizedStore{w.store}, Logger: zap.NewNop(), OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
		return stdout.New(io.Discard, stdout.Options{OnCommit: h.Committed}), nil
	}})
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := c.Run(ctx); err != nil {
			w.t.Error(err)
		}
	})
	w.connector, w.stop = c, func() { cancel(); running.Wait() }
	w.t.Cleanup(w.stop)
	w.send("log", `{"message":"unrelated"}`)
}

func (w *warningRig) parse(kind, data string) signal.Signal {
	s, err := signal.Parse("id", kind, data)
	w.check(err)
	return s
}

// send waits until the signal's snapshots have ended.
func (w *warningRig) send(kind, data string) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), w.limit)
	defer cancel()
	w.check(w.connector.Signal(ctx, w.parse(kind, data)))
	w.check(w.connector.Signal(ctx, w.parse("log", "{}"))) // the status now includes the signal
	w.await("the end of the snapshots", func() bool { return !hasSnapshots(w.connector.Status().State) })
	w.check(w.connector.Signal(ctx, w.parse("log", "{}"))) // streaming has resumed
}

// await writes a row every 5 ms until done returns true.
func (w *warningRig) await(what string, done func() bool) {
	w.t.Helper()
	pace := time.NewTicker(5 * time.Millisecond)
	defer pace.Stop()
	for deadline := time.Now().Add(w.limit); !done(); <-pace.C {
		if time.Now().After(deadline) {
			w.t.Fatalf("timeout waiting for %s; the warning is %q", what, w.connector.Status().Incomplete)
		}
		w.query("REPLACE INTO e.t VALUES (FLOOR(RAND() * 1000000))") // closes a chunk's window before the next heartbeat
	}
}

func (w *warningRig) expectMarks(want string) {
	w.t.Helper()
	var got []string
	for _, m := range w.connector.marks.List() {
		got = append(got, fmt.Sprint(m.Output, " ", m.Reason))
	}
	if strings.Join(got, ", ") != want {
		w.t.Fatalf("got the marks %q, want %s", got, want)
	}
}

func (g *archiveRig) testMissingRows() {
	w := &warningRig{archiveRig: g}
	g.query("INSERT INTO d.t (id) VALUES (1); INSERT INTO d.u (id) VALUES (1)")
	w.restart()
	w.stop()
	g.record()
	g.query("CREATE TABLE d.n (id INT PRIMARY KEY); INSERT INTO d.n VALUES (7)")
	g.configure("table.include.list", `d\.[tu]`)
	g.moveToArchive()
	w.restart("topic.prefix", "second")
	w.await("the archive", func() bool { return w.connector.marks.Len() == 3 && w.connector.Status().Incomplete != "" })
	w.expectMarks("d.n skipped, d.t incomplete, d.u incomplete")

	w.send("execute-snapshot", `{"data-collections":["d.t"],"additional-condition":"id > 5"}`)
	w.send("execute-snapshot", `{"data-collections":["d.t"],"type":"blocking","additional-condition":"SELECT * FROM d.t WHERE id > 5"}`)
	w.expectMarks("d.n skipped, d.t incomplete, d.u incomplete")
	w.send("execute-snapshot", `{"data-collections":["d.t","d.n"],"type":"blocking"}`)
	w.expectMarks("d.n skipped, d.u incomplete")
	w.send("execute-snapshot", `{"data-collections":["d.u"]}`)
	w.expectMarks("d.n skipped")

	w.restart()
	w.expectMarks("d.n incomplete, d.t incomplete, d.t skipped, d.u incomplete, d.u skipped")
}

func TestRestartSnapshots(t *testing.T) {
	moved, other := schema.ID{Database: "d", Name: "a"}, schema.ID{Database: "d", Name: "b"}
	at := &startPoint{}
	at.state.Signals = &event.Signals{
		Tables:   []*event.Incremental{{ID: moved, After: []string{"1"}}, {ID: other, After: []string{"1"}}},
		Blocking: []*event.Blocking{{Signal: "s", Tables: []event.BlockingTable{{ID: moved}}, Progress: &event.Progress{}}},
	}
	testSession(config.Config{}, Deps{}).reconfigure(at).restartSnapshots([]*schema.Table{{ID: moved}})
	got := at.state.Signals
	if got.Tables[0].After != nil || got.Tables[1].After == nil || got.NextBlocking().Progress != nil {
		t.Errorf("got %+v, %+v and %+v; want progress only for %s", got.Tables[0], got.Tables[1], got.NextBlocking(), other)
	}
}
