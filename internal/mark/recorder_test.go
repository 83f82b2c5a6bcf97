package mark

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/mark/note"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
)

// testRaft implements Store.
type testRaft struct {
	mu       sync.Mutex
	set      Set
	level3   bool
	level5   atomic.Bool
	writes   int
	onUpdate func() error
}

func (r *testRaft) StoresMarks() bool { return !r.level3 }

func (r *testRaft) LoadMarks(context.Context) (Set, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.set.Clone(), nil
}

func (r *testRaft) UpdateMarks(_ context.Context, u Update) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if f := r.onUpdate; f != nil {
		r.onUpdate = nil
		if f() != nil {
			return errNoLeader
		}
	}
	r.writes++
	for _, part := range u.Split() {
		var decoded Update
		data, err := json.Marshal(part)
		if err := errors.Join(err, json.Unmarshal(data, &decoded)); err != nil || part.Len() > MaxEntries {
			return errors.Join(err, errors.New("invalid update"))
		}
		r.set.Apply(decoded)
	}
	return nil
}

var errNoLeader = errors.New("no leader")

// testTopic implements Backup.
type testTopic struct {
	stamp         string
	pages         map[int][]byte
	writes, reads int
}

func (b *testTopic) PutMarks(stamp string, pages map[int][]byte) {
	b.stamp, b.writes = stamp, b.writes+len(pages)
	maps.Copy(b.pages, pages)
}

func (b *testTopic) ReadMarks(context.Context) (map[int][]byte, error) {
	b.reads++
	return b.pages, nil
}

type rig struct {
	*Recorder

	t        *testing.T
	raft     *testRaft
	topic    *testTopic
	excluded string
}

func (g *rig) Outputs(t *schema.Table, _ Reason) []Output {
	if t.ID.Name == g.excluded {
		return nil
	}
	return []Output{{Table: t.ID}}
}

func (*rig) Traits(*schema.Table, Output) Traits { return Traits{} }

func (*rig) Topic(*schema.Table, Output) string { return "" }

func tableID(name string) schema.ID { return schema.ID{Database: "d", Name: name} }

func newRig(t *testing.T) *rig {
	t.Helper()
	g := &rig{t: t, raft: &testRaft{}, topic: &testTopic{pages: map[int][]byte{}}}
	g.crash()
	return g
}

// crash starts a new recorder with the tables a and b.
func (g *rig) crash() {
	g.Recorder = NewRecorder(Config{
		Store: g.raft, Scope: g, Logger: zap.NewNop(), Position: func() string { return "here" }, Commit: func() {}, HasLevel5: g.raft.level5.Load,
	})
	g.check(g.Load(g.t.Context()))
	g.check(g.Attach(g.t.Context(), g.topic, g.topic.stamp))
	g.SetTables([]*schema.Table{{ID: tableID("a")}, {ID: tableID("b")}}, map[schema.ID]schema.Version{tableID("early"): 5, tableID("late"): 6}, nil)
	g.check(g.Sync(g.t.Context()))
}

func (g *rig) check(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *rig) commit(c Cause) {
	g.Add(c, "cause")
	g.check(g.Sync(g.t.Context()))
}

func (g *rig) stored() []Mark {
	set, _ := g.raft.LoadMarks(g.t.Context())
	return set.List()
}

func (g *rig) expect(want string) {
	g.t.Helper()
	g.check(g.Sync(g.t.Context()))
	var got []string
	for _, m := range g.stored() {
		got = append(got, fmt.Sprint(m.Output.Table.Name, " ", m.Reason))
	}
	if strings.Join(got, ", ") != want {
		g.t.Fatalf("raft has the marks %q, want %q", got, want)
	}
}

func TestRecorder_SurvivesLossOfEitherCopy(t *testing.T) {
	g := newRig(t)
	g.SetTopic("topic", "id")
	g.commit(Of(Values, tableID("a")))
	old := g.raft.set.Clone()
	g.commit(Of(Removed, tableID("b")))
	written := g.topic.writes
	g.crash()
	if g.topic.reads > 0 || g.topic.writes > written {
		t.Errorf("a plain restart read the backup %d times, and wrote %d pages", g.topic.reads, g.topic.writes-written)
	}
	for _, lose := range []func(){
		func() { g.raft.set = old },
		func() { g.topic = &testTopic{pages: map[int][]byte{}} },
		func() { g.raft.set = Set{} },
	} {
		lose()
		g.crash()
		g.expect("a values, b removed")
		if g.Topics()["topic"] != "id" {
			t.Fatal("the topic's identity was lost")
		}
	}
}

func TestRecorder_DismissalWhilePausedReachesBackup(t *testing.T) {
	g := newRig(t)
	g.commit(OfAll(Skipped))
	g.raft.set.Apply(Update{Delete: g.raft.set.Select(Selector{Outputs: []Output{{Table: tableID("a")}}, Through: math.MaxUint64})})
	g.crash()
	g.expect("b skipped")
	g.raft.set = Set{}
	g.crash()
	g.expect("b skipped")
}

func TestRecorder_RepeatedCauseDuringVerificationSurvivesCrash(t *testing.T) {
	g, cascade := newRig(t), Cause{Reason: Cascade, Tables: []schema.ID{tableID("a")}, Recurs: true}
	for range 100 {
		g.commit(cascade)
	}
	if g.raft.writes != 1 {
		t.Errorf("got %d writes, want 1", g.raft.writes)
	}
	g.commit(Of(Values, tableID("a")))
	serial, err := g.Checkpoint(t.Context())
	g.check(err)
	g.commit(cascade)
	g.crash()
	_, err = g.Clear(t.Context(), Selector{Through: serial}, "verification")
	g.check(err)
	g.expect("a cascade")
}

func TestRecorder_KeepsChangesDuringAndAfterFailedWrite(t *testing.T) {
	g := newRig(t)
	g.raft.onUpdate = func() error { return errNoLeader }
	g.Add(Of(Values, tableID("a")), "first")
	if !errors.Is(g.Sync(t.Context()), errNoLeader) {
		t.Fatal("Sync hid the error, so the position would pass the cause")
	}
	g.check(g.Load(t.Context()))
	g.raft.onUpdate = func() error {
		g.Add(Of(Values, tableID("a")), "second")
		return nil
	}
	g.expect("a values")
	g.expect("a values")
	if g.stored()[0].Cause != "second" {
		t.Errorf("got %+v, want the second cause", g.stored())
	}
}

func TestRecorder_SnapshotClearsOnlyEarlierCauses(t *testing.T) {
	g, snapshot := newRig(t), Snapshot{Request: "s", Tables: []schema.ID{tableID("a"), tableID("b")}, Covers: func(Output) bool { return true }}
	g.commit(Cause{Reason: Values, Tables: []schema.ID{tableID("b")}, KeyChanged: true})
	g.commit(OfAll(Values))
	g.commit(OfAll(Incomplete))
	g.commit(Of(Removed, tableID("a")))
	g.BeginSnapshot(snapshot)
	g.commit(Of(Incomplete, tableID("a")))
	g.crash()
	if g.EndSnapshot(Snapshot{Request: "other", Tables: snapshot.Tables, Covers: snapshot.Covers}) != nil {
		t.Error("a snapshot that began before the causes clears marks")
	}
	onDurable := g.EndSnapshot(snapshot)
	g.commit(Of(Incomplete, tableID("b")))
	onDurable()
	g.expect("a incomplete, a removed, b incomplete, b values")
}

func TestRecorder_DoubtEndsWithSnapshot(t *testing.T) {
	g, snapshot := newRig(t), Snapshot{Tables: []schema.ID{tableID("a"), tableID("b")}, Covers: func(Output) bool { return true }}
	g.commit(Of(Incomplete, tableID("a")))
	g.DoubtSnapshot(snapshot, "doubt")
	g.expect("a incomplete, b incomplete")
	g.EndSnapshot(snapshot)()
	g.expect("a incomplete")
}

func TestRecorder_DividesMarkOfAllOutputs(t *testing.T) {
	g := newRig(t)
	g.raft.set.Apply(Update{Put: []Mark{{Key: Key{Reason: Skipped}, Schema: 5}, {Key: Key{Reason: Skipped}, Schema: 9}}})
	g.crash()
	g.expect("a skipped, b skipped, late skipped")
	g.excluded = "b"
	g.Prune()
	g.expect("a skipped, late skipped")
}

func TestRecorder_StoresMarksAfterFinalize(t *testing.T) {
	g := newRig(t)
	g.raft.level3 = true
	g.commit(Of(Values, tableID("a")))
	g.expect("")
	if g.topic.writes > 0 {
		t.Error("the backup was written before finalize")
	}
	g.raft.level3 = false
	g.expect("a values")
}

func TestRecorder_ManyMarksAddNothingToCommit(t *testing.T) {
	g := newRig(t)
	g.SetTopic("topic", "id")
	g.expect("")
	stamp, tables := g.topic.stamp, make([]*schema.Table, 10_000)
	for i := range tables {
		tables[i] = &schema.Table{ID: tableID(fmt.Sprint("t", i))}
	}
	g.SetTables(tables, nil, nil)
	g.commit(OfAll(Skipped))
	writes, pages := g.raft.writes, g.topic.writes
	g.check(g.Sync(t.Context()))
	if len(g.stored()) != len(tables) || g.raft.writes > writes || g.topic.writes > pages || len(g.topic.stamp) != len(stamp) {
		t.Errorf("with %d marks, a commit had %d raft writes, %d pages and the stamp %s", len(g.stored()), g.raft.writes-writes, g.topic.writes-pages, g.topic.stamp)
	}
	g.commit(Of(Values, tables[0].ID))
	if g.topic.writes != pages+1 {
		t.Errorf("one more mark wrote %d pages, want 1", g.topic.writes-pages)
	}
}

func TestRecorder_BoundsMarksOfDroppedTables(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newRig(t)
		go g.Run(t.Context())
		g.Add(OfAll(Removed), "cause")
		for i := range maxDropped + 5 {
			g.Add(Of(Removed, tableID(fmt.Sprint("t", i))), "cause")
			g.SetTable(tableID(fmt.Sprint("t", i)), nil)
			virtual.Sleep(time.Microsecond) // the oldest five are evicted
		}
		virtual.Sleep(time.Second)
		if len(g.stored()) != maxDropped+2 {
			t.Errorf("got %d marks, want %d", len(g.stored()), maxDropped+2)
		}
		g.SetTable(tableID("a"), nil)
		g.SetTable(tableID("b"), nil)
		g.SetTable(tableID("b"), &schema.Table{ID: tableID("b")})
		g.Add(Of(Incomplete, tableID("untracked")), "cause")
		virtual.Sleep(maxDroppedAge + 2*expiryInterval)
		if got := len(g.stored()); got != maxDropped+2 {
			t.Errorf("below level 5, %d marks remain, want %d", got, maxDropped+2)
		}

		g.raft.level5.Store(true)
		virtual.Sleep(2 * expiryInterval)
		g.expect("b removed, untracked incomplete")
		for _, name := range []string{"a", "b", "t7", "new"} {
			g.SetTable(tableID(name), &schema.Table{ID: tableID(name)})
		}
		g.expect("a unverified, b removed, t7 unverified, untracked incomplete")
	})
}

func TestRecorder_Move(t *testing.T) {
	g := newRig(t)
	g.commit(Of(Values, tableID("a")))
	g.Move(Output{Table: tableID("a")}, Output{Table: tableID("b")})
	g.expect("b values")
}

func TestRecorder_NotesSurviveLossOfRaft(t *testing.T) {
	g := newRig(t)
	note.HidingRules.Set(g, "value")
	g.expect("")
	g.raft.set = Set{}
	g.crash()
	if note.HidingRules.Get(g) != "value" || len(g.Topics()) > 0 {
		t.Errorf("got the notes %v and the topics %v", g.ListNotes(), g.Topics())
	}
}

// An operator must learn of a restore before approving its repair.
func TestEvict_KeepsEarlierCause(t *testing.T) {
	g := newRig(t)
	g.commit(Of(Source, tableID("a")))
	g.Evict(note.FormerPosition.Name)
	g.expect("a source, b source")
	if marks := g.List(); marks[0].Cause != "cause" || marks[1].Cause != frozen.LostNote || marks[1].KeyChanged {
		t.Errorf("got the marks %+v", marks)
	}
}

func TestRecorder_Unverified(t *testing.T) {
	g := newRig(t)
	altered := Cause{Reason: Unverified, Tables: []schema.ID{tableID("a")}, Alters: true}
	g.commit(altered)
	g.expect("") // release 0.4 would count it

	g.raft.level5.Store(true)
	g.commit(altered)
	g.commit(OfAll(Unverified))
	g.expect("a unverified, b unverified")
	marks := g.stored()
	if !marks[0].Altered || marks[1].Altered {
		t.Errorf("only the mark of a follows DDL: %+v", marks)
	}
	if got := marks[0].FixCommand("shop"); got != "cdcd verify shop d.a" {
		t.Errorf("command %q", got)
	}
	_, err := g.Clear(t.Context(), Selector{Reason: Unverified, Through: math.MaxUint64}, Dismissal)
	g.check(err)
	if g.Omitted(marks[0].Output) != 0 {
		t.Error("the dismissal has accepted missing rows")
	}
}

func TestRecorder_RenewOutlastsEarlierVerification(t *testing.T) {
	g, a := newRig(t), Output{Table: tableID("a")}
	g.commit(Of(Values, a.Table))
	through, err := g.Checkpoint(t.Context())
	g.check(err)
	if g.Renew(a, nil) || g.Renew(a, []Reason{Values, Removed}) || !g.Renew(a, []Reason{Values}) {
		t.Error("only existing marks can be renewed")
	}
	_, err = g.Clear(t.Context(), Selector{Through: through}, "verification")
	g.check(err)
	g.expect("a values")
}
