package connector

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/internal/messageid"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/offsets"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// idSink records the message ids of one session.
type idSink struct {
	target.Sink

	live    *live
	replay  target.Replay
	ids     map[string]string // the topic and key of each id
	without int               // records without an id
}

func (s *idSink) Resume(_ context.Context, r target.Replay) error {
	s.replay = r
	return nil
}

func (s *idSink) Append(ctx context.Context, b *format.Batch) error {
	stored := s.live.state()
	for i, r := range b.Records {
		switch id := string(r.MessageID()); {
		case id == "":
			s.without++
		case s.ids[id] != "", !strings.HasPrefix(id, stored.MessageEpoch+"/"), s.replay.Expired(stored.Position)(id):
			return fmt.Errorf("id %s is repeated, or invalid in epoch %q at %s", id, stored.MessageEpoch, stored.Position)
		default:
			s.ids[id] = fmt.Sprintf("%s %s %t", r.Topic.Name, b.Key(i), r.ValueLen < 0)
		}
	}
	return s.Sink.Append(ctx, b)
}

func TestMessageIDs_Replay(t *testing.T) {
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			testReplayedIDs(t, mysqltest.Start(t, version), nil)
		})
	}
}

func TestMessageIDs_OtherServers(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("starts servers of its own; runs only with CDCD_TEST_ALL=1")
	}
	t.Run("no GTIDs", func(t *testing.T) {
		testReplayedIDs(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF")), nil)
	})
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run("failover on "+string(version), func(t *testing.T) {
			replica := mysqltest.Start(t, version, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates"))
			testReplayedIDs(t, mysqltest.Start(t, version, mysqltest.Own()), replica)
		})
	}
}

// testReplayedIDs compares the ids of several sessions. replica may be nil.
func testReplayedIDs(t *testing.T, srv, replica *mysqltest.Server) {
	t.Helper()
	exec := func(statements string) {
		srv.Exec(t, strings.Split(statements, "; ")...)
	}
	exec("CREATE DATABASE ids; CREATE TABLE ids.a (id INT PRIMARY KEY); CREATE TABLE ids.b LIKE ids.a; INSERT INTO ids.b VALUES (0)")
	l := newLive()
	run := func(from event.State, records int, tables string, more ...string) *idSink {
		t.Helper()
		sink := &idSink{live: l, ids: map[string]string{}}
		l.wrap = func(s Sink) Sink { sink.Sink = s.(target.Sink); return sink }
		l.store.Mirror(from)
		cfg := liveConfig(t, srv, tables, append([]string{"snapshot.mode", "initial", "include.schema.changes", "false"}, more...)...)
		l.until(t, cfg, func() bool {
			p := l.state().Snapshot
			return len(sink.ids)+sink.without >= records && p.IsComplete()
		})
		return sink
	}
	if first := run(event.State{}, 1, `ids\..*`); !first.replay.Fresh || first.without != 1 {
		t.Fatalf("first start: %+v", first)
	}
	start := l.state()
	exec("SET timestamp = 1700000000; BEGIN; INSERT INTO ids.a VALUES (1), (2); SET timestamp = 1700000005; INSERT INTO ids.b VALUES (1), (2); UPDATE ids.b SET id = 3 WHERE id = 2; DELETE FROM ids.b WHERE id = 1; COMMIT; " +
		"XA START 'ids'; DELETE FROM ids.b WHERE id = 0; XA END 'ids'; XA PREPARE 'ids'; XA COMMIT 'ids'")
	all := run(start, 11, `ids\..*`)
	for id := range all.ids {
		if end := l.state().Position; !all.replay.Expired(end)(id) {
			t.Errorf("%s has not expired at %s", id, end)
		}
	}
	if replica != nil {
		replica.Follow(t, srv)
		replica.CatchUp(t, srv)
		srv = replica
		if got := run(start, 11, `ids\..*`).ids; !maps.Equal(got, all.ids) {
			t.Errorf("the replica's ids are %v, want %v", got, all.ids)
		}
	}
	edited := run(start, 4, `ids\.b`, "skipped.operations", "c", "tombstones.on.delete", "false")
	if edited.replay.Fresh || len(edited.ids) != 4 {
		t.Errorf("after an edit: %+v", edited)
	}
	for id, record := range edited.ids {
		if record != all.ids[id] {
			t.Errorf("%s was %q and is now %q", id, all.ids[id], record)
		}
	}
	reset, err := Offsets{Raft: Stored{State: start}}.Reset(ToLast, event.Position{})
	if err != nil {
		t.Fatal(err)
	}
	for id := range run(reset, 11, `ids\..*`).ids {
		if all.ids[id] != "" {
			t.Errorf("%s recurs after a reset", id)
		}
	}
}

func TestMessageIDs_Epoch(t *testing.T) {
	stored := event.State{N: 1, Position: at(1).Position, Schema: 1, MessageEpoch: "old", Marks: "marks"}
	resume := func(level offsets.Level, mode string, state event.State, sink target.Deduplicator) (event.State, error) {
		out := &output{dedup: sink}
		if sink != nil {
			out.guarantee = plan.Deduplicated
		}
		p, err := plan.Make(plan.Input{
			Config: new(parsed(t, "snapshot.mode", mode)), Stored: plan.Stored{State: state}, Guarantee: out.guarantee, Level: level, Epoch: messageid.NewEpoch(8),
		})
		return p.State, errors.Join(err, out.resume(t.Context(), p))
	}
	f := func(name, mode string, state event.State, fresh bool) {
		t.Helper()
		sink := &idSink{}
		got, err := resume(offsets.Level3, mode, state, sink)
		if err != nil || sink.replay.Fresh != fresh || strings.HasPrefix(got.MessageEpoch, "8-") != fresh || (sink.replay.State.Marks == "") != fresh {
			t.Errorf("%s: %+v, %v; want fresh=%t", name, sink.replay, err, fresh)
		}
	}
	o := Offsets{Delivery: config.Disabled, Raft: Stored{State: stored, Tables: 1}}
	for _, to := range []Target{ToLast, ToNow, "binlog.000002:4"} {
		state, _ := o.Reset(to, stored.Position)
		f(string(to), "initial", state, true)
	}
	defined, _ := o.Define()
	f("schema set", "initial", defined, false)
	f("discarded position", "always", stored, true)
	if got, _ := resume(offsets.Level3, "initial", stored, nil); got.MessageEpoch+got.Marks != "" {
		t.Errorf("another sink keeps %+v", got)
	}
	if _, err := resume(offsets.Level2, "initial", stored, &idSink{}); !errors.Is(err, plan.ErrNoMessageIDs) {
		t.Errorf("level 2: %v", err)
	}
}
