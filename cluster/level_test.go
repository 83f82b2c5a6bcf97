package cluster

import (
	"errors"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/event"
	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
	"cdcd/schema"
)

// TestLevel_NewCluster: one that begins has no earlier release to go back to, so it needs
// no finalize.
func TestLevel_NewCluster(t *testing.T) {
	if l := opened(t, single(t)).clusterLevel(); l != offsets.Newest {
		t.Errorf("a node alone begins with level %d", l)
	}
	for _, n := range started(t, three(t)) {
		wait.Until(t, "all begin with the newest level", func() bool { return n.clusterLevel() == offsets.Newest })
	}
}

// TestLevel_Finalize: a folder of an earlier release stays readable for that release until
// an operator ends the upgrade.
func TestLevel_Finalize(t *testing.T) {
	t.Parallel()
	cfg := unpacked(t, "format2.tar.gz")
	n := opened(t, cfg)
	if err := n.Apply(soon(t), offsets.SetLevel{Level: offsets.Newest}); n.clusterLevel() != offsets.Level1 || !errors.Is(err, offsets.ErrLevel) {
		t.Fatalf("level %d, and raising it past the leader's question: %v", n.clusterLevel(), err)
	}
	client, err := Dial(t.Context(), Config{NodeID: "n1", Name: "test", Peers: map[string]string{"n1": n.wire.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.Finalize(soon(t)); !errors.Is(err, ErrOldRelease) {
		t.Fatalf("finalized before the node was heard: %v", err)
	}
	n.Run(t.Context(), &recorder{node: n, opened: map[offsets.Generation]bool{}})
	wait.Until(t, "the view says that it can be finalized", func() bool {
		v, err := client.View(soon(t))
		return err == nil && v.Level == offsets.Level1 && v.Next() == offsets.Newest
	})
	for range 2 {
		if err := client.Finalize(soon(t)); err != nil {
			t.Fatal(err)
		}
	}
	closed(t, n)
	if l := opened(t, cfg).clusterLevel(); l != offsets.Newest {
		t.Errorf("level %d after a restart", l)
	}
}

// TestLevel_OldNode: heartbeats of release 0.1 say nothing of a release.
func TestLevel_OldNode(t *testing.T) {
	n := opened(t, single(t))
	now := time.Now()
	if err := n.liveness.recordHeartbeat(heartbeat{Node: "n1", Boot: "b"}, now); err != nil {
		t.Fatal(err)
	}
	r, live := n.liveness.liveReleases(now)["n1"]
	if !live || r.Level != 0 || r.String() != "0.1" {
		t.Errorf("%+v, live %t", r, live)
	}
	for old := offsets.Level1; old < offsets.Newest; old++ {
		v := View{Level: offsets.Level1, Members: []Member{{Level: offsets.Newest}, {Level: old}}}
		if next := v.Next(); next != offsets.Level1 {
			t.Errorf("a cluster with a node of level %d can be finalized to %d", old, next)
		}
	}
}

// TestMixture: several releases together are mentioned after a day, once a day.
func TestMixture(t *testing.T) {
	core, logged := observer.New(zap.WarnLevel)
	two := map[string]Release{"n1": {Version: "0.2.0"}, "n2": {}}
	now := time.Now()
	m := versionSkew{}
	m.warnIfMixed(zap.New(core), two, now)
	m.mixed.since = now.Add(-skewWarningInterval)
	m.warnIfMixed(zap.New(core), two, now)
	m.warnIfMixed(zap.New(core), two, now.Add(time.Hour))
	if logged.Len() != 1 {
		t.Errorf("%d warnings in the first hours after a day", logged.Len())
	}
	m.warnIfMixed(zap.New(core), map[string]Release{"n1": {}, "n2": {}}, now)
	if m != (versionSkew{}) {
		t.Error("one release alone is taken for several")
	}
}

// A data directory from before the upgrade may be restored beside a newer state topic.
func TestMirror_OmitsNewerFields(t *testing.T) {
	store := levelOneCluster(t)[0].Store("restored", 0)
	if _, err := store.Session(soon(t), offsets.NoProducer, 0); err != nil {
		t.Fatal(err)
	}
	o := offset(1)
	o.Signals = &event.Signals{Handled: []event.Position{o.Position}, Backfill: []event.Backfill{{Table: schema.ID{Database: "d", Name: "t"}}}}
	o.Split = &event.Split{Part: 1, Checksum: 7}
	store.Mirror(o)
	if err := store.Flush(soon(t)); err != nil || o.Signals.Handled == nil || o.Split.Checksum == 0 {
		t.Errorf("got %v, and the caller's offset has %+v and %+v", err, o.Signals, o.Split)
	}
}

func TestMirror_RejectsOnlyTheInvalidOffset(t *testing.T) {
	node := levelOneCluster(t)[0]
	bad, window, healthy := node.Store("bad", 0), node.Store("window", 0), node.Store("healthy", 0)
	for store, snapshot := range map[*Store]*event.Progress{bad: {Replay: true}, window: {Views: []event.View{{Window: "x"}}}, healthy: nil} {
		if _, err := store.Session(soon(t), offsets.NoProducer, 0); err != nil {
			t.Fatal(err)
		}
		o := offset(1)
		o.Snapshot = snapshot
		store.Mirror(o)
	}
	for _, store := range []*Store{healthy, window} {
		err := store.Flush(soon(t))
		if stored, loadErr := store.Load(soon(t)); err != nil || loadErr != nil || stored.Offset.N != 1 {
			t.Errorf("%s: stored commit %d: %v, %v", store.connector, stored.Offset.N, err, loadErr)
		}
	}
	if err := bad.Flush(soon(t)); !errors.Is(err, offsets.ErrLevel) {
		t.Errorf("got %v, want ErrLevel", err)
	}
}

// A node that has not applied the log must not claim that the cluster has an old level.
func TestCheckLevel_OutdatedFollower(t *testing.T) {
	n := started(t, three(t)[:1])[0]
	if err := n.checkLevel(soon(t), offsets.UpdateMarks{}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("got %v, want ErrNotLeader", err)
	}
}
