package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
	"cdcd/offsets"
)

// TestAssigner_HandsOver: a node whose connector was moved goes on with the generation
// that it has until the next node has opened a session, but not for ever.
func TestAssigner_HandsOver(t *testing.T) {
	s := offsets.New()
	index := uint64(0)
	apply := func(c offsets.Command) {
		t.Helper()
		index++
		if err := s.Apply(index, c); err != nil {
			t.Fatal(err)
		}
	}
	place := func(g offsets.Generation, node string) {
		t.Helper()
		apply(offsets.Place{Moves: []offsets.Move{{Connector: "c", Generation: g, Node: node, HandOver: true}}})
	}
	apply(offsets.PutConnector{Connector: "c", Config: []byte("{}")})
	apply(offsets.SetLive{Nodes: map[string]bool{"n1": true, "n2": true}})
	place(1, "n1")
	apply(offsets.Session{Connector: "c", Generation: 1, Node: "n1", ID: 1, Producer: offsets.NoProducer})

	now := time.Now()
	a := &assigner{node: &Node{cfg: Config{NodeID: "n1"}}, handovers: map[string]handoverStart{}}
	f := func(when string, at time.Time, runs, handing bool, g offsets.Generation) {
		t.Helper()
		one, ok := a.assignmentFor(s, "c", at)
		if ok != runs || (ok && (one.HandingOver != handing || one.Generation != g)) {
			t.Errorf("%s: %t, %+v", when, ok, one)
		}
	}
	f("its own", now, true, false, 1)
	place(2, "n2")
	f("moved", now, true, true, 1)
	f("moved for long", now.Add(handOverTimeout), false, false, 0)
	apply(offsets.Session{Connector: "c", Generation: 2, Node: "n2", ID: 2, Producer: offsets.NoProducer})
	f("taken over", now, false, false, 0)
}

// slowRunner delays an assignment, and reports the time at which its grant is revoked.
type slowRunner struct {
	Runner
	revoked chan time.Time
}

func (r slowRunner) Assign(_ []Assignment, granted bool) {
	if granted {
		virtual.Sleep(testGrant / 2)
	} else {
		r.revoked <- time.Now()
	}
}

func TestAssigner_SlowRunnerDoesNotExtendGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, revoked, expiry := newBoard(t).node, make(chan time.Time), time.Now().Add(testGrant)
		n.runner.Store(new(Runner(slowRunner{revoked: revoked})))
		n.heartbeater = &heartbeater{grant: grant{until: expiry}}
		go (&assigner{node: n}).run(t.Context())
		if late := (<-revoked).Sub(expiry); late != 0 {
			t.Errorf("the grant was revoked %v after its expiry", late)
		}
	})
}
