package connector

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/virtual"
	"cdcd/offsets"
	"cdcd/sink/format"
	"cdcd/sink/target"
	"cdcd/snapshot"
	"cdcd/source"
)

// keylessStore omits row keys, like raft.
type keylessStore struct {
	storeAtLevel

	flushErr error
}

func (s *keylessStore) Mirror(state event.State) {
	state.Snapshot, state.Signals = state.Snapshot.WithoutKeys(), state.Signals.WithoutKeys()
	s.Memory.Mirror(state)
}

func (s *keylessStore) Flush(context.Context) error { return s.flushErr }

// raftOnly runs connectors on a table with the rows 1 to 4, and is their deduplicating sink.
type raftOnly struct {
	target.Sink

	t     *testing.T
	exec  func(statements ...string)
	table string
	cfg   config.Config
	key   property.Key
	store keylessStore
	logs  *observer.ObservedLogs

	changes []string // the operation and id of each record
	failAt  string   // Append returns failure once, instead of publishing this change
	failure error
	request string // the data of an execute-snapshot signal for the next run
	sent    error  // the signal's result
}

func newRaftOnly(t *testing.T, mode string) *raftOnly {
	t.Helper()
	srv := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db := srv.Database(t)
	r := &raftOnly{t: t, table: db + ".t", failure: errors.New("crash")}
	r.store.storeAtLevel = storeAtLevel{NewMemory(event.State{}), offsets.Newest}
	r.exec = func(statements ...string) { srv.Exec(t, append([]string{"USE " + db}, statements...)...) }
	r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1), (2), (3), (4)")
	r.cfg = liveConfig(t, srv, r.table, "snapshot.mode", mode, "include.schema.changes", "false", "tombstones.on.delete", "false",
		"snapshot.fetch.size", "1", "incremental.snapshot.chunk.size", "1", "read.only", "true")
	r.cfg.QueueBytes = 1 // a commit after each row
	r.key, _ = property.NewKey(property.NewSecret("a secret of this test"))
	return r
}

func (*raftOnly) Resume(context.Context, target.Replay) error { return nil }

func (r *raftOnly) Append(_ context.Context, b *format.Batch) error {
	for i := range b.Records {
		var v struct {
			Op            string
			Before, After struct{ ID int }
		}
		if err := json.Unmarshal(b.Value(i), &v); err != nil {
			return err
		}
		change := fmt.Sprint(v.Op, cmp.Or(v.After.ID, v.Before.ID))
		if change == r.failAt {
			r.failAt = ""
			return r.failure
		}
		r.changes = append(r.changes, change)
	}
	return nil
}

// run runs a new connector until it fails, or commits a state for which done returns true.
func (r *raftOnly) run(done func(event.State) bool) error {
	var sending sync.WaitGroup
	defer sending.Wait()
	ctx, stop := context.WithTimeout(r.t.Context(), time.Minute)
	defer stop()
	core, logs := observer.New(zap.ErrorLevel)
	r.logs, r.changes = logs, nil
	open := func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
		r.Sink = discardingSink(func(s event.State) {
			h.Committed(s)
			if done(s) {
				stop()
			}
		})
		return r, nil
	}
	c := New(r.cfg, Deps{Store: &r.store, Key: r.key, Metrics: NewMetrics(r.cfg.Name, nil), Logger: zap.New(core), OpenSink: open})
	if r.request != "" {
		s, err := signal.Parse("s", "execute-snapshot", r.request)
		r.request = ""
		if err != nil {
			return err
		}
		sending.Go(func() { r.sent = c.Signal(ctx, s) })
	}
	return c.Run(ctx)
}

func (r *raftOnly) expect(done func(event.State) bool, failure error, changes string) {
	r.t.Helper()
	if err := r.run(done); !errors.Is(err, failure) || strings.Join(r.changes, " ") != changes {
		r.t.Fatalf("got %v, %v; want [%s], %v; log %v", r.changes, err, changes, failure, r.logs.All())
	}
}

func (r *raftOnly) hasPublished(change string) func(event.State) bool {
	return func(event.State) bool { return slices.Contains(r.changes, change) }
}

func (r *raftOnly) requestSnapshot(kind string) {
	filter := "id > 1"
	if kind == "blocking" {
		filter = "SELECT * FROM " + r.table + " WHERE " + filter
	}
	r.request = fmt.Sprintf(`{"type": %q, "data-collections": [%q], "additional-conditions": [{"data-collection": %[2]q, "filter": %q}]}`, kind, r.table, filter)
}

func hasFinishedSignal(s event.State) bool {
	return s.Signals != nil && s.Signals.Taken > 0 && len(s.Signals.Tables)+len(s.Signals.Blocking) == 0
}

func TestRaftOnly_ConditionSurvivesOrIsReported(t *testing.T) {
	for _, kind := range []string{"incremental", "blocking"} {
		r := newRaftOnly(t, "no_data")
		r.requestSnapshot(kind)
		r.failAt = "r3"
		r.expect(hasFinishedSignal, r.failure, "r2")
		crashed := r.store.state
		r.expect(hasFinishedSignal, nil, "r2 r3 r4")
		r.store.state, r.key = crashed, property.Key{}
		r.expect(hasFinishedSignal, nil, "")
		if log := fmt.Sprint(r.logs.All()); !strings.Contains(log, event.ErrConditionLost.Error()) {
			t.Errorf("%s: log %s", kind, log)
		}
	}
}

func TestRaftOnly_DisconnectKeepsTableProgress(t *testing.T) {
	r := newRaftOnly(t, "initial")
	r.failAt, r.failure = "r4", &net.OpError{Err: io.ErrClosedPipe}
	if err := r.run(r.hasPublished("r4")); err != nil || slices.Contains(r.changes[1:], "r1") || r.failAt != "" {
		t.Fatalf("got %v, %v", r.changes, err)
	}
	r.requestSnapshot("incremental")
	r.failAt = "r4"
	r.expect(hasFinishedSignal, nil, "r2 r3 r4")
}

func TestRaftOnly_RowDeletedDuringInterruptedSnapshot(t *testing.T) {
	r := newRaftOnly(t, "initial")
	r.failAt = "r3"
	r.expect(r.hasPublished("r4"), r.failure, "r1 r2")
	r.exec("DELETE FROM t WHERE id = 1")
	r.expect(func(s event.State) bool { return s.Snapshot == nil }, nil, "r2 r3 r4 d1")
}

// Only a view that expires between stored tables spares the stream from replaying changes.
func TestRaftOnly_ViewRenewal(t *testing.T) {
	f := func(result, flushErr error, table event.TableProgress, renews bool) {
		t.Helper()
		s := testSession(parsed(t), Deps{Store: &keylessStore{flushErr: flushErr}})
		s.out.sink = discardingSink(nil)
		s.at = &startPoint{state: event.State{Snapshot: &event.Progress{Tables: []*event.TableProgress{&table}}}}
		if err := s.flushSnapshot(t.Context(), outcome{reason: result}); !errors.Is(err, flushErr) || s.memory.start.ExactProgress != renews {
			t.Errorf("got %v, ExactProgress=%t", err, s.memory.start.ExactProgress)
		}
	}
	f(snapshot.ErrOld, nil, event.TableProgress{}, true)
	f(snapshot.ErrOld, nil, event.TableProgress{Rows: 1}, false)
	f(snapshot.ErrOld, ErrUnavailable, event.TableProgress{}, false)
	f(nil, nil, event.TableProgress{}, false)
	f(nil, ErrUnavailable, event.TableProgress{}, false)
}

func TestRaftOnly_FailedViewEndsExactProgress(t *testing.T) {
	s := testSession(parsed(t, "cdcd.revision.headers", "true"), Deps{Store: &keylessStore{flushErr: ErrUnavailable}})
	s.out.sink, s.memory.start.ExactProgress = discardingSink(func(event.State) {}), true
	s.at = &startPoint{state: event.State{Snapshot: &event.Progress{}}, snapshot: &snapshotPlan{view: &view{sessions: []*source.Server{nil}}, progress: &event.Progress{}}}
	if _, err := s.runInitialSnapshot(t.Context()); !errors.Is(err, ErrUnavailable) || s.memory.start.ExactProgress {
		t.Errorf("got %v, ExactProgress=%t", err, s.memory.start.ExactProgress)
	}
}

func TestRaftOnly_SignalWaitsForRaft(t *testing.T) {
	r := newRaftOnly(t, "no_data")
	r.expect(func(event.State) bool { return true }, nil, "")
	r.store.flushErr = ErrUnavailable
	r.requestSnapshot("incremental")
	r.expect(hasFinishedSignal, nil, "r2 r3 r4")
	if !errors.Is(r.sent, ErrUnavailable) {
		t.Errorf("the signal returned %v", r.sent)
	}
}

// electingStore takes a minute to flush.
type electingStore struct{ *Memory }

func (electingStore) Flush(ctx context.Context) error {
	virtual.Sleep(time.Minute)
	return ctx.Err()
}

func TestRaftOnly_SignalOutlastsElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(config.Config{}, Deps{Store: electingStore{}})
		if err := c.flushSignal(t.Context()); err != nil {
			t.Errorf("the file channel would resend the signal: %v", err)
		}
	})
}

func TestRaftOnly_RollbackRemedy(t *testing.T) {
	r := newRaftOnly(t, "no_data")
	r.expect(func(event.State) bool { return true }, nil, "")
	r.exec("INSERT INTO t VALUES (5)", "BEGIN", "INSERT INTO t VALUES (6)", "CREATE TEMPORARY TABLE tmp (id INT)", "ROLLBACK", "INSERT INTO t VALUES (7)")
	err := r.run(r.hasPublished("c7"))
	to := regexp.MustCompile(`--to '(.+)'`).FindStringSubmatch(fmt.Sprint(err))
	if strings.Contains(fmt.Sprint(err), "NAME") {
		t.Errorf("the advice has a placeholder: %v", err)
	}
	if to == nil || !slices.Contains(r.changes, "c5") {
		t.Fatalf("got %v, %v", r.changes, err)
	}
	plan, err := Offsets{Delivery: config.Disabled, Raft: Stored{State: r.store.state}}.Move(t.Context(), r.cfg, offsets.Newest, Target(to[1]))
	if err != nil {
		t.Fatal(err)
	}
	r.store.state = plan.State
	r.expect(r.hasPublished("c7"), nil, "c7")
}

// lateStore accepts one more state from the previous session during a takeover.
type lateStore struct{ *Memory }

func (s lateStore) Session(context.Context, Producer, uint64) (uint64, error) {
	s.Mirror(at(12))
	return 2, nil
}

func TestRaftOnly_TakeoverAdoptsLateState(t *testing.T) {
	next := &takeover{store: lateStore{NewMemory(at(9))}}
	if grant, err := target.TakeoverWithoutFencing(t.Context(), next); err != nil || grant.N != 12 || next.state.Position.Offset != 1200 {
		t.Errorf("got %+v at %s, %v", grant, next.state.Position, err)
	}
}
