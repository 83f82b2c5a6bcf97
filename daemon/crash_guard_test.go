package daemon

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/internal/test/env/wait"
)

// guardedNode runs a crashGuard as the starter does, with a simulated clock and disk.
type guardedNode struct {
	t     *testing.T
	guard *crashGuard
	disk  map[string]startNote
	now   time.Time
	jobs  []connector.Job
	held  string                   // a connector that must not start yet
	runs  map[string]connector.Run // overrides the status of a running connector
}

func newGuardedNode(t *testing.T, names ...string) *guardedNode {
	t.Helper()
	n := &guardedNode{t: t, disk: map[string]startNote{}, now: time.Unix(1, 0)}
	for _, name := range names {
		n.jobs = append(n.jobs, connector.Job{Name: name, Generation: 1, Revision: 5})
	}
	n.crash()
	return n
}

// crash starts another process with what is on the disk.
func (n *guardedNode) crash() {
	n.guard, n.runs = newCrashGuard(maps.Clone(n.disk)), map[string]connector.Run{}
	n.assign()
}

func (n *guardedNode) assign() {
	n.guard.assign(n.jobs)
	n.step(0)
}

func (n *guardedNode) step(d time.Duration) {
	n.now = n.now.Add(d)
	var runs []connector.Run
	for _, j := range n.guard.admittedJobs() {
		r := n.runs[j.Name]
		r.Job = j
		runs = append(runs, r)
	}
	n.guard.observeRuns(runs, n.now)
	starting := n.guard.next(n.now, func(j connector.Job) bool { return j.Name == n.held })
	n.disk = n.guard.notesToSave(starting, n.now)
	n.guard.recordStarts(starting, n.now)
}

func (n *guardedNode) catchUp(name string) {
	n.runs[name] = connector.Run{Stable: true}
	n.step(0)
}

func (n *guardedNode) wantRunning(want string) {
	n.t.Helper()
	var names []string
	for _, j := range n.guard.admittedJobs() {
		names = append(names, j.Name)
	}
	if got := strings.Join(names, " "); got != want {
		n.t.Fatalf("running %q, want %q; notes %v", got, want, n.disk)
	}
}

func TestCrashGuard_HeldSuspectDoesNotBlockOthers(t *testing.T) {
	n := newGuardedNode(t, "a", "b")
	n.held = "a"
	n.crash()
	n.wantRunning("b")
}

func TestCrashGuard_BlamesOnlyTheCause(t *testing.T) {
	n := newGuardedNode(t, "bad", "good")
	n.wantRunning("bad good")
	n.crash()
	n.wantRunning("bad")
	if s := n.guard.status("good"); !errors.Is(s.Err, errSuspectQueued) {
		t.Errorf("the queued suspect has status %+v", s)
	}
	n.crash()
	n.wantRunning("good") // it has fewer attempts
	n.catchUp("good")
	n.wantRunning("bad good")
	for range 2 {
		n.crash()
		n.catchUp("good")
		n.wantRunning("good")
		if s := n.guard.status("bad"); s.Phase != connector.Failed || !errors.Is(s.Err, errCrashLoop) {
			t.Fatalf("after three attempts the status is %+v", s)
		}
	}
}

func TestCrashGuard_WhatEndsTheFailure(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*guardedNode)
		want   string
	}{
		"resume":                   {func(n *guardedNode) { n.jobs[0].Revision++ }, "bad"},
		"pause and resume":         {func(n *guardedNode) { n.guard.clearSuspect("bad", 0) }, "bad"},
		"both in one assignment":   {func(n *guardedNode) { n.jobs[0].Generation += 2 }, "bad"},
		"an hour":                  {func(n *guardedNode) { n.step(time.Hour) }, ""},
		"replay of an old version": {func(n *guardedNode) { n.jobs[0].Revision-- }, ""},
		"a move and a move back":   {func(n *guardedNode) { n.guard.assign(nil); n.step(0); n.jobs[0].Generation += 2 }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			n := newGuardedNode(t, "bad")
			for range maxStartAttempts {
				n.wantRunning("bad")
				n.crash()
			}
			n.wantRunning("")
			c.change(n)
			n.assign()
			n.wantRunning(c.want)
			if c.want != "" && n.disk["bad"].Attempts != 1 {
				t.Errorf("notes %v, want a first attempt", n.disk)
			}
		})
	}
}

func TestCrashGuard_WhatClearsTheNote(t *testing.T) {
	for name, event := range map[string]func(*guardedNode){
		"stable":  func(n *guardedNode) { n.catchUp("a") },
		"stopped": func(n *guardedNode) { n.jobs = nil; n.assign() },
		"failed": func(n *guardedNode) {
			n.runs["a"] = connector.Run{Status: connector.Status{Phase: connector.Failed}}
			n.step(0)
		},
	} {
		n := newGuardedNode(t, "a")
		n.crash()
		event(n)
		if len(n.disk) != 0 {
			t.Errorf("%s: notes %v, want none", name, n.disk)
		}
	}
}

// A connector whose database is down is neither blamed for an exit, nor does it delay others.
func TestCrashGuard_BlockedSuspect(t *testing.T) {
	n := newGuardedNode(t, "a", "b")
	for range 2 * maxStartAttempts {
		n.crash()
		n.runs["a"] = connector.Run{Status: connector.Status{Phase: connector.Starting, Err: errors.New("connection refused")}}
		n.step(0)
		n.step(blamelessAfter)
		n.step(yieldAfter)
		n.wantRunning("a b")
		n.catchUp("b")
	}
	n.runs["a"] = connector.Run{Status: connector.Status{Phase: connector.Running}}
	n.step(0)
	if n.disk["a"].Attempts != 2 {
		t.Errorf("notes %v: the attempt must count once the connector runs", n.disk)
	}
}

func TestCrashGuard_SlowStartKeepsItsTurn(t *testing.T) {
	for wait, reason := range map[time.Duration]error{time.Minute: &connector.DeferredBuildError{}, yieldAfter / 2: errors.New("connection refused")} {
		n := newGuardedNode(t, "a", "b")
		n.crash()
		n.runs["a"] = connector.Run{Status: connector.Status{Phase: connector.Starting, Err: reason}}
		n.step(0)
		n.step(wait)
		n.wantRunning("a")
	}
}

func TestCrashGuard_SlowSuspectDelaysOnlySuspects(t *testing.T) {
	n := newGuardedNode(t, "a", "b")
	n.jobs = append(n.jobs, connector.Job{Name: "new", Generation: 1, Revision: 9})
	n.crash()
	n.step(suspectTimeout - time.Second)
	n.wantRunning("a new")
	n.step(time.Second)
	n.wantRunning("a b new")
}

func TestStarter_WritesTheNoteBeforeTheStart(t *testing.T) {
	for _, before := range []string{"", "null", "{damaged"} {
		dir := t.TempDir()
		path := filepath.Join(dir, startsFile)
		if before != "" {
			if err := os.WriteFile(path, []byte(before), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		atStart := make(chan []byte, 1)
		m := connector.NewManager(t.Context(), func(connector.Job) (*connector.Connector, error) {
			text, err := os.ReadFile(path)
			atStart <- text
			return nil, errors.Join(err, errors.ErrUnsupported)
		})
		s := openStarter(t.Context(), m, dir, func(string) uint64 { return 7 }, zap.NewNop())
		s.assign([]connector.Job{{Name: "a", Generation: 1, Revision: 7}}, true)
		var notes map[string]startNote
		if err := json.Unmarshal(<-atStart, &notes); err != nil || notes["a"] != (startNote{Revision: 7, Attempts: 1}) {
			t.Errorf("file %q: notes at the start %v, %v", before, notes, err)
		}
		s.close()
		if notes, err := readStartNotes(dir, startsFile); err != nil || len(notes) != 0 {
			t.Errorf("file %q: notes after a graceful stop %v, %v", before, notes, err)
		}
	}
}

func TestStarter_SkipsOutdatedAssignment(t *testing.T) {
	m := connector.NewManager(t.Context(), func(connector.Job) (*connector.Connector, error) { return nil, errors.ErrUnsupported })
	s := openStarter(t.Context(), m, t.TempDir(), func(string) uint64 { return 7 }, zap.NewNop())
	defer s.close()
	s.assign([]connector.Job{{Name: "a", Generation: 1, Revision: 6}, {Name: "b", Generation: 1, Revision: 7}}, true)
	wait.Until(t, "a connector starts", func() bool { return len(m.Runs()) > 0 })
	if runs := m.Runs(); len(runs) != 1 || runs[0].Name != "b" {
		t.Errorf("started %v, want only b", runs)
	}
	s.assign([]connector.Job{{Name: "a", Generation: 1, Revision: 7}, {Name: "b", Generation: 1, Revision: 7}}, true)
	wait.Until(t, "both connectors start", func() bool { return len(m.Runs()) == 2 })
}

func TestRunner_PanicWhileLoadingAConfiguration(t *testing.T) {
	r := &runner{log: zap.NewNop()}
	c, err := r.buildSafely(connector.Job{Name: "a"}, func() (*connector.Connector, error) { panic("password") })
	if c != nil || err == nil || !strings.Contains(err.Error(), "panic") || strings.Contains(err.Error(), "password") {
		t.Errorf("got %v, %v", c, err)
	}
}

func TestCrashGuard_CountsStartAgainAfterWait(t *testing.T) {
	n := newGuardedNode(t, "a")
	n.guard.setWaiting(n.jobs[0], true, n.now)
	if n.guard.setWaiting(n.jobs[0], false, n.now.Add(blamelessAfter/2)) {
		t.Error("a short wait delays the connector")
	}
	n.guard.setWaiting(n.jobs[0], true, n.now)
	n.step(blamelessAfter)
	if len(n.disk) > 0 {
		t.Errorf("a waiting connector is blamed: %v", n.disk)
	}
	if !n.guard.setWaiting(n.jobs[0], false, n.now) {
		t.Error("the connector may read data before its start is counted")
	}
	n.step(0)
	if n.disk["a"].Attempts != 1 {
		t.Errorf("got %v, want one attempt", n.disk)
	}
}
