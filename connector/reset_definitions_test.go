package connector

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/conditions"
	"cdcd/connector/internal/plan"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/reset/rewind"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/source"
)

// movedColumn has a backlog of three inserts. The column id moves after the second, so the
// server's current definition would publish that row with the id 60.
type movedColumn struct {
	*raftOnly

	afterFirst Target
}

func newMovedColumn(t *testing.T) movedColumn {
	t.Helper()
	r := newRaftOnly(t, "no_data")
	r.exec("ALTER TABLE t ADD other INT NOT NULL")
	r.expect(func(event.State) bool { return true }, nil, "")
	r.exec("INSERT INTO t VALUES (5, 0)", "ALTER TABLE t CHANGE id other INT NOT NULL, CHANGE other id INT NOT NULL")
	at := endOfBinlog(t)
	r.exec("INSERT INTO t (other, id) VALUES (60, 6)", "ALTER TABLE t MODIFY id INT NOT NULL FIRST", "INSERT INTO t (other, id) VALUES (70, 7)")
	return movedColumn{r, at}
}

func endOfBinlog(t *testing.T) (at Target) {
	t.Helper()
	if err := mysqltest.Shared(t, mysqltest.MariaDB1011).DB(t).QueryRowContext(t.Context(), "SELECT @@gtid_binlog_pos").Scan(&at); err != nil {
		t.Fatal(err)
	}
	return at
}

// reset stores a reset to the position after the first insert, with or without a proof.
func (m movedColumn) reset(prove bool) {
	m.t.Helper()
	ctx, state := m.t.Context(), m.store.state
	stored := Offsets{Delivery: config.Disabled, Raft: Stored{State: state, Tables: state.Schema}}
	plan, err := stored.Move(ctx, m.cfg, offsets.Newest, m.afterFirst)
	if err == nil && prove {
		history, _ := m.store.Tables(ctx, state.Schema)
		plan, err = stored.Prove(ctx, m.cfg, offsets.Newest, history, plan)
	}
	if err := errors.Join(err, m.store.PutTables(ctx, plan.Tables)); err != nil || strings.Contains(plan.Summary, "Warning") {
		m.t.Fatalf("%v; %s", err, plan.Summary)
	}
	m.store.state = plan.State
}

func TestReset_WithoutProofStopsAtAlteredTable(t *testing.T) {
	m := newMovedColumn(t)
	m.reset(false)
	m.cfg.UnknownTables = parsed(t, "inconsistent.schema.handling.mode", "warn").UnknownTables
	if err := m.run(m.hasPublished("c7")); !errors.Is(err, schema.ErrUnknownTable) || !strings.Contains(err.Error(), "cdcd schema set") || len(m.changes) > 0 {
		t.Fatalf("got %v, %v", m.changes, err)
	}
}

func TestReset_WithoutProofPassesNewIndex(t *testing.T) {
	m := movedColumn{raftOnly: newRaftOnly(t, "no_data")}
	m.afterFirst = endOfBinlog(t)
	m.exec("INSERT INTO t VALUES (5)", "ALTER TABLE t ADD INDEX i (id)", "INSERT INTO t VALUES (6)")
	m.reset(false)
	m.expect(m.hasPublished("c6"), nil, "c5 c6")
}

func TestReset_WithoutProofPassesDroppedIndex(t *testing.T) {
	m := movedColumn{raftOnly: newRaftOnly(t, "no_data")}
	m.exec("CREATE INDEX i ON t (id)")
	m.afterFirst = endOfBinlog(t)
	m.exec("INSERT INTO t VALUES (5)", "DROP INDEX i ON t", "INSERT INTO t VALUES (6)")
	m.reset(false)
	m.expect(m.hasPublished("c6"), nil, "c5 c6")
}

// The stream cannot apply DROP INDEX to the current definition, which must not allow skipping rows.
func TestReset_WithoutProofStopsAtDroppedIndex(t *testing.T) {
	m := movedColumn{raftOnly: newRaftOnly(t, "no_data")}
	m.cfg.UnknownTables = parsed(t, "inconsistent.schema.handling.mode", "warn").UnknownTables
	m.exec("CREATE INDEX i ON t (id)")
	m.afterFirst = endOfBinlog(t)
	m.exec("DROP INDEX i ON t", "INSERT INTO t VALUES (5)", "CREATE INDEX j ON t (id)")
	m.reset(false)
	if err := m.run(m.hasPublished("c5")); !errors.Is(err, schema.ErrUnknownTable) {
		t.Fatalf("got %v, %v", m.changes, err)
	}
}

func TestSetPosition_UsesDefinitionsOfThePosition(t *testing.T) {
	m := newMovedColumn(t)
	s := testSession(m.cfg, Deps{Store: &m.store})
	s.out.sink = discardingSink(nil)
	to, err := rewind.Locate(t.Context(), m.cfg.Source(), nil, string(m.afterFirst))
	if err == nil {
		m.store.state, err = s.moveState(t.Context(), m.store.state, to)
	}
	if err != nil {
		t.Fatal(err)
	}
	m.expect(m.hasPublished("c7"), nil, "c6 c7")
}

func TestRetryMove_RereadsArchiveSettings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, rotated := parsed(t), parsed(t)
		cfg.Archive, rotated.Archive = &archive.Config{}, &archive.Config{}
		s := testSession(cfg, Deps{Reread: func() (config.Config, error) { return rotated, nil }})
		attempts := 0
		err := s.retryMove(t.Context(), zap.NewNop(), func(cfg config.Config) error {
			if attempts++; attempts < 5 && cfg.Archive != rotated.Archive {
				return archive.ErrUnavailable
			}
			return ErrNoReset
		})
		if attempts != 2 || !errors.Is(err, ErrNoReset) {
			t.Errorf("got %v after %d attempts, want the permanent error after 2", err, attempts)
		}
	})
}

func TestSeal_KeepsOrReportsSnapshots(t *testing.T) {
	key, _ := property.NewKey(property.NewSecret("a secret of this test"))
	last := at(8)
	last.Signals = &event.Signals{Tables: []*event.Incremental{{Signal: "s", Filter: "email = 'a'"}}}
	last.Snapshot = &event.Progress{Tables: []*event.TableProgress{{ID: schema.ID{Database: "d", Name: "t"}}}}
	stored := Offsets{Connector: "shop", Delivery: config.Disabled, Raft: plainly(5, last)}
	f := func(to Target, key property.Key, level offsets.Level, want string) event.State {
		t.Helper()
		state, err := stored.Reset(to, at(9).Position)
		plan := stored.Seal(ResetPlan{State: state}, key, level)
		if err != nil || !strings.Contains(plan.Summary, want) || (want == "" && plan.Summary != "") || plan.State.Signals.HasConditions() {
			t.Errorf("%s at level %d: %v, %q; want %q", to, level, err, plan.Summary, want)
		}
		return plan.State
	}
	sealer := conditions.Sealer{Connector: "shop", Key: key}
	if got := sealer.Open(f(ToLast, key, offsets.Level3, "").Signals); !reflect.DeepEqual(got, last.Signals) {
		t.Errorf("restored %+v", got)
	}
	f(ToLast, key, offsets.Level2, "with a condition are cancelled")
	f(ToLast, property.Key{}, offsets.Level3, "with a condition are cancelled")
	stored.Raft.State.Signals = &event.Signals{Tables: []*event.Incremental{{Signal: "s", Condition: 1}}} // mirrored without a key
	f(ToLast, key, offsets.Level3, "with a condition are cancelled")
	f(ToNow, key, offsets.Level3, "signal snapshots are cancelled")
	f("binlog.000002:4", key, offsets.Level3, "initial snapshot is cancelled; request a snapshot of d.t.")
}

// A reset to "last" resumes from raft's copy, so that copy needs the conditions too.
func TestOnCommit_SealsConditionsOfTransactionalSink(t *testing.T) {
	store := &keylessStore{storeAtLevel: storeAtLevel{NewMemory(event.State{}), offsets.Newest}}
	out := &output{store: store, guarantee: plan.Atomic}
	out.sealer = conditions.Sealer{Logger: zap.NewNop(), Finalized: out.isFinalized}
	testRunner(parsed(t), Deps{}).onCommit(out, event.State{N: 1, Signals: &event.Signals{Tables: []*event.Incremental{{Filter: "id > 1"}}}})
	if !store.state.Signals.HasSealedConditions() {
		t.Errorf("stored %+v", store.state.Signals)
	}
}

// Debezium's offsets point just after a GTID event, which is anonymous on this server.
func TestReset_SkipsToOffsetInsideTransaction(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("starts a server of its own; runs only with CDCD_TEST_ALL=1")
	}
	srv := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF"))
	db := srv.Database(t)
	r := &raftOnly{t: t, cfg: liveConfig(t, srv, db+".t", "snapshot.mode", "no_data", "include.schema.changes", "false")}
	r.store.storeAtLevel = storeAtLevel{NewMemory(event.State{}), offsets.Newest}
	srv.Exec(t, "USE "+db, "CREATE TABLE t (other INT NOT NULL, id INT PRIMARY KEY)")
	r.expect(func(event.State) bool { return true }, nil, "")
	srv.Exec(t, "USE "+db, "INSERT INTO t VALUES (50, 5)")
	server, err := source.Dial(t.Context(), r.cfg.Source())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	info, err := server.Inspect(t.Context())
	srv.Exec(t, "USE "+db, "INSERT INTO t VALUES (60, 6)", "ALTER TABLE t MODIFY id INT FIRST")
	events, queryErr := server.Query(t.Context(), fmt.Sprintf("SHOW BINLOG EVENTS IN '%s' FROM %d LIMIT 2", info.Position.File, info.Position.Offset))
	if err := errors.Join(err, queryErr); err != nil {
		t.Fatal(err)
	}
	movedColumn{r, Target(info.Position.File + ":" + events[1][1].String)}.reset(true)
	r.expect(r.hasPublished("c6"), nil, "c6")
}
