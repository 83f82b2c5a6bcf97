package plan

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/sink/target"
)

// An edit changes the input of a start.
type edit func(*Input)

// streaming returns the input of a healthy connector after a crash, with the edits applied.
func streaming(edits ...edit) Input {
	state := event.State{N: 9, Position: event.Position{Server: "a", File: "binlog.000001", Offset: 4}, Schema: 7, Keys: event.DebeziumKeys}
	in := Input{
		Config: &config.Config{Snapshot: config.SnapshotConfig{Mode: config.Initial}}, Guarantee: Atomic, Level: offsets.Newest, Clustered: true, Epoch: "new",
		Stored: Stored{State: state, Raft: state, Writer: 3, Tables: 7, Last: &target.StateRecord{Session: 3, State: state}},
	}
	for _, e := range edits {
		e(&in)
	}
	return in
}

func mode(m config.SnapshotMode) edit { return func(in *Input) { in.Config.Snapshot.Mode = m } }
func level(l offsets.Level) edit      { return func(in *Input) { in.Level = l } }
func guarantee(g Guarantee) edit      { return func(in *Input) { in.Guarantee = g } }
func neverRun(in *Input)              { in.Stored = Stored{} }

func retried(in *Input) { in.Memory.Started = true }

func positionLost(in *Input) { in.Memory.PositionLost = true }

func resetWithoutTables(in *Input) { in.Stored.State.Schema = 0 }

func raftLost(in *Input) { in.Stored.Raft, in.Stored.Writer, in.Stored.Tables = event.State{}, 0, 0 }

func hasEpoch(in *Input) { in.Guarantee, in.Stored.State.MessageEpoch = Deduplicated, "old" }

func replayed(in *Input) {
	in.Memory.LastView = View{Replays: true, Position: event.Position{Offset: 8}}
}

func interrupted(in *Input) {
	in.Stored.State.Snapshot = &event.Progress{Tables: []*event.TableProgress{{}}, Rows: 5}
}

func mustMake(t *testing.T, edits ...edit) Plan {
	t.Helper()
	p, err := Make(streaming(edits...))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestMake(t *testing.T) {
	f := func(name string, want Plan, edits ...edit) {
		t.Helper()
		got := mustMake(t, edits...)
		resumes := got.Action == Resume || got.Action == ResumeSnapshot
		if got.State.Position.IsZero() == (resumes || got.Action == ReloadTables) || resumes != (got.State.Schema != 0) {
			t.Errorf("%s: action %d keeps the state %+v", name, got.Action, got.State)
		}
		want.Stored, want.State, want.Required, want.InRaft, want.CountsRevisions = got.Stored, got.State, got.Required, got.InRaft, true
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
	f("first start", Plan{Action: Initialize}, neverRun)
	f("interrupted first start", Plan{Action: Initialize}, neverRun, func(in *Input) { in.Stored.Tables = 7 })
	f("earliest", Plan{Action: Inspect}, neverRun, mode(config.Recovery), func(in *Input) { in.Earliest = true })
	f("crash", Plan{Action: Resume, History: 7, SkipsSnapshot: true})
	f("retry", Plan{Action: Resume, History: 7}, retried)
	f("raft lost", Plan{Action: Resume, History: 7, MustStore: true}, retried, raftLost)
	f("schema set", Plan{Action: Resume, History: 8, RewritesTables: true}, retried, func(in *Input) { in.Stored.State.Schema++ })
	f("other keys", Plan{Action: Resume, History: 7, MustStore: true, LegacyKeys: true}, retried, func(in *Input) { in.Config.Keys = event.LegacyKeys })

	f("always", Plan{Action: Initialize, History: 7, LastRun: 7, RepeatsSnapshot: true}, mode(config.Always))
	f("always, raft lost", Plan{Action: Initialize, History: 7, LastRun: 7, RepeatsSnapshot: true}, mode(config.Always), raftLost)
	f("always, retry", Plan{Action: Resume, History: 7}, mode(config.Always), retried)
	f("always, interrupted", Plan{Action: ResumeSnapshot, History: 7}, mode(config.Always), interrupted)
	f("position lost", Plan{Action: Initialize, History: 7, LastRun: 7, AbortsSnapshot: true}, mode(config.WhenNeeded), retried, positionLost, interrupted)
	f("recovery", Plan{Action: ReloadTables, History: 7, LastRun: 7}, mode(config.Recovery))
	f("recovery, retry", Plan{Action: Resume, History: 7}, mode(config.Recovery), retried)
	f("reset", Plan{Action: ReloadTables, History: 7, LastRun: 7, SetByOperator: true}, mode(config.Always), resetWithoutTables)
	f("reset, at least once", Plan{Action: ReloadTables, History: 7, SetByOperator: true}, resetWithoutTables, guarantee(AtLeastOnce))

	exact, replays := Plan{Action: ResumeSnapshot, History: 7}, Plan{Action: ResumeSnapshot, History: 7, Replays: true}
	f("atomic progress", exact, interrupted)
	f("progress from raft", replays, interrupted, func(in *Input) { in.Stored.UnfencedSnapshot = true })
	f("at-least-once progress", replays, interrupted, guarantee(AtLeastOnce))
	f("deduplicated progress", replays, interrupted, hasEpoch)
	f("flushed progress", exact, interrupted, guarantee(AtLeastOnce), func(in *Input) { in.Memory.ExactProgress = true })
	f("earlier replay", replays, interrupted, replayed)
	replays.PreviousView = &event.Position{Offset: 8}
	f("earlier replay, level 2", replays, interrupted, replayed, level(offsets.Level2))

	f("first epoch", Plan{Action: Resume, History: 7, NewEpoch: true, MustStore: true}, retried, guarantee(Deduplicated))
	f("discarded epoch", Plan{Action: Initialize, History: 7, LastRun: 7, NewEpoch: true}, hasEpoch, positionLost)
}

func TestMake_Refuses(t *testing.T) {
	f := func(want error, edits ...edit) {
		t.Helper()
		if _, err := Make(streaming(edits...)); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	revisions := func(in *Input) { in.Config.Revisions = true }
	f(ErrNoReset, mode(config.Recovery), neverRun)
	f(ErrNoReset, mode(config.Recovery), interrupted)
	f(ErrNoMessageIDs, guarantee(Deduplicated), level(offsets.Level2))
	f(ErrNoRevisions, revisions, level(offsets.Level1))
	f(nil, revisions, level(offsets.Level1), func(in *Input) { in.Stored.State.Revision = 1 })
}

func TestMake_RequiredPosition(t *testing.T) {
	f := func(wantFile bool, edits ...edit) {
		t.Helper()
		if got := mustMake(t, edits...).Required.Position; got.Server != "a" || (got.File != "") != wantFile {
			t.Errorf("got %+v", got)
		}
	}
	f(true)
	f(true, mode(config.InitialOnly), interrupted)
	f(false, mode(config.InitialOnly))
	f(false, positionLost)
}

func TestMake_RestoresRowKeysOfOwnCommit(t *testing.T) {
	f := func(epoch string, n uint64, want bool) {
		t.Helper()
		own := event.State{N: n, MessageEpoch: epoch, Signals: &event.Signals{}, Snapshot: &event.Progress{}}
		got := mustMake(t, hasEpoch, func(in *Input) { in.Memory.Acknowledged = own }).State
		if (got.Signals == own.Signals) != want || (got.Snapshot == own.Snapshot) != want {
			t.Errorf("epoch %s, commit %d: got %+v", epoch, n, got)
		}
	}
	f("old", 9, true)
	f("old", 8, false)
	f("other", 9, false)
}
