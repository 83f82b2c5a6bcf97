package cluster

import (
	"errors"
	"strings"
	"sync"
	"testing"

	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
)

// levelOneCluster returns three nodes whose state is that of an upgrade from release 0.1.
func levelOneCluster(t *testing.T) []*Node {
	t.Helper()
	nodes := started(t, three(t))
	for _, n := range nodes {
		wait.Until(t, "the cluster is founded", func() bool { return n.clusterLevel() == offsets.Newest })
		n.fsm.mu.Lock()
		index := n.fsm.state.Index()
		n.fsm.state = offsets.New()
		err := n.fsm.state.Apply(index, offsets.PutConnector{Connector: "c", Config: []byte("-")})
		n.fsm.mu.Unlock()
		if err != nil {
			t.Fatal(err)
		}
	}
	return nodes
}

// TestConfigure_LevelOne appends to one configuration through all nodes at once, and through
// one node as it would with a leader of an older release.
func TestConfigure_LevelOne(t *testing.T) {
	t.Parallel()
	nodes := levelOneCluster(t)
	read := func(n *Node) (c offsets.Configure) {
		if err := n.Sync(soon(t)); err != nil {
			t.Error(err)
		}
		n.Read(func(s *offsets.State) {
			c = offsets.Configure{Connector: "c", Config: []byte(string(s.Config("c"))), Over: s.Revision("c")}
		})
		return c
	}
	const letters = "abcdef"
	for round, write := range []func(i int, c offsets.Configure) error{
		func(i int, c offsets.Configure) error { return nodes[i%len(nodes)].Apply(soon(t), c) },
		func(_ int, c offsets.Configure) error { return nodes[0].configureThroughOldLeader(soon(t), c) },
	} {
		var wg sync.WaitGroup
		for i := range len(letters) {
			wg.Go(func() {
				err := offsets.ErrChanged
				for errors.Is(err, offsets.ErrChanged) {
					c := read(nodes[i%len(nodes)])
					c.Config = append(c.Config, letters[i])
					err = write(i, c)
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		config := string(read(nodes[0]).Config)
		for _, letter := range letters {
			if strings.Count(config, string(letter)) <= round {
				t.Fatalf("round %d lost %c: %s", round, letter, config)
			}
		}
	}

	seen := read(nodes[0])
	if err := nodes[1].Apply(soon(t), offsets.DeleteConnector{Connector: "c"}); err != nil {
		t.Fatal(err)
	}
	if err := nodes[2].Apply(soon(t), seen); !errors.Is(err, offsets.ErrChanged) {
		t.Errorf("a change of a deleted connector: %v", err)
	}
	if err := nodes[2].Apply(soon(t), offsets.Configure{Connector: "c", Config: []byte("-"), Target: offsets.Paused}); !errors.Is(err, offsets.ErrLevel) {
		t.Errorf("an initial state at level 1: %v", err)
	}
}

func TestDeleteIfUnchanged(t *testing.T) {
	t.Parallel()
	nodes := levelOneCluster(t)
	read := func() (revision uint64, exists bool) {
		if err := nodes[0].Sync(soon(t)); err != nil {
			t.Fatal(err)
		}
		nodes[0].Read(func(s *offsets.State) { revision, exists = s.Revision("c"), s.Config("c") != nil })
		return revision, exists
	}
	stale, _ := read()
	if err := nodes[0].Apply(soon(t), offsets.Configure{Connector: "c", Config: []byte("new"), Over: stale}); err != nil {
		t.Fatal(err)
	}
	current, _ := read()
	for _, n := range nodes {
		err := n.DeleteIfUnchanged(soon(t), "c", stale)
		if _, exists := read(); !exists || !errors.Is(err, offsets.ErrChanged) {
			t.Fatalf("stale revision: exists is %t, error %v", exists, err)
		}
	}
	for _, n := range nodes { // repeating the call is not an error
		err := n.DeleteIfUnchanged(soon(t), "c", current)
		if _, exists := read(); exists || err != nil {
			t.Fatalf("current revision: exists is %t, error %v", exists, err)
		}
	}
}
