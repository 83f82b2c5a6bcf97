package connector

import (
	"context"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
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

// expectWarning compares the tables in the two warnings. "" stands for no warning.
func (w *warningRig) expectWarning(moved, omitted string) {
	w.t.Helper()
	text := w.connector.Status().Incomplete
	for prefix, want := range map[string]string{"lack the existing rows of ": moved, "lacked any changes of ": omitted} {
		_, got, _ := strings.Cut(text, prefix)
		if got, _, _ = strings.Cut(got, ";"); strings.ReplaceAll(got, " and ", ", ") != want {
			w.t.Fatalf("the warning is %q, want %q after %q", text, want, prefix)
		}
	}
}

func (g *archiveRig) testMissingRows() {
	w := &warningRig{archiveRig: g}
	w.restart()
	w.stop()
	g.record()
	g.query("CREATE TABLE d.n (id INT PRIMARY KEY); INSERT INTO d.n VALUES (7)")
	g.configure("table.include.list", `d\.[tu]`)
	g.moveToArchive()
	w.restart("topic.prefix", "second")
	w.await("the archive", func() bool { return strings.Contains(w.connector.Status().Incomplete, "d.n") })
	w.expectWarning("d.t, d.u", "d.n")

	w.send("execute-snapshot", `{"data-collections":["d.t"],"additional-condition":"id > 5"}`)
	w.send("execute-snapshot", `{"data-collections":["d.t"],"type":"blocking","additional-condition":"SELECT * FROM d.t WHERE id > 5"}`)
	w.expectWarning("d.t, d.u", "d.n")
	w.send("execute-snapshot", `{"data-collections":["d.t","d.n"],"type":"blocking"}`)
	w.expectWarning("d.u", "")

	before := w.connector.Status().State.Schema
	fromTopic := incremental.Request{Signal: w.parse("execute-snapshot", `{"data-collections":["d.u"]}`), Next: 1}
	g.check(w.connector.inbox.Put(g.t.Context(), fromTopic))
	w.await("the history entry", func() bool { return w.connector.Status().State.Schema > before })
	w.expectWarning("", "")
	w.restart("topic.prefix", "second")
	w.expectWarning("", "")

	for range 2 {
		w.restart("topic.prefix", "third")
		w.expectWarning("d.n, d.t, d.u", "")
	}
	w.send("log", `{"message":"dismiss missing rows"}`)
	w.expectWarning("", "")
	w.restart("topic.prefix", "third")
	w.expectWarning("", "")
}

func TestMissingRows_IgnoresEarlierSnapshot(t *testing.T) {
	var m incremental.MissingRows
	id := schema.ID{Database: "d", Name: "t"}
	queued := &event.Signals{Tables: []*event.Incremental{{ID: id, Signal: "earlier"}}}
	m.Add(incremental.OmittedFromArchive, []schema.ID{id}, queued, func([]schema.ID) string { return "warning" })
	if m.RecordSnapshot(id, "earlier"); m.Warning() == "" {
		t.Error("a snapshot that began before the loss ended the warning")
	}
	if m.RecordSnapshot(id, "later"); m.Warning() != "" {
		t.Error("a later snapshot did not end the warning")
	}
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
