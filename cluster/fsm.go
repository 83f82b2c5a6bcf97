package cluster

import (
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"cdcd/offsets"
)

// fsm is the raft state machine: it applies log entries to the cluster state. Raft calls it
// from one goroutine, but persists snapshots concurrently.
type fsm struct {
	fail    func(error)
	changed broadcast     // notified after a command is applied or a snapshot is restored
	shrunk  chan struct{} // requests a snapshot

	mu       sync.RWMutex // guards the fields below
	state    *offsets.State
	onDelete func(connector string) // may be nil
	pruned   int                    // see countPruned
	halted   error                  // a fatal error, after which no commands are applied
}

var _ raft.FSM = (*fsm)(nil)

func newFSM(fail func(error)) *fsm {
	return &fsm{fail: fail, shrunk: make(chan struct{}, 1), state: offsets.New()}
}

// Apply applies a command and returns its error. An undecodable command halts the state
// machine, because skipping it would make this node's state diverge from the others.
func (f *fsm) Apply(l *raft.Log) any {
	defer f.changed.notify()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.halted != nil {
		return f.halted
	}
	c, err := offsets.Decode(l.Data)
	if err != nil {
		f.halted = fmt.Errorf("cannot read entry %d of the raft log: %w", l.Index, adviseIfCorrupt(err))
		f.fail(f.halted)
		return f.halted
	}
	if err := f.state.Apply(l.Index, c); err != nil {
		return err
	}
	if pruning, ok := c.(offsets.PruneTables); ok {
		f.countPruned(pruning)
	}
	if deletion, ok := c.(offsets.DeleteConnector); ok && f.onDelete != nil {
		f.onDelete(deletion.Connector)
	}
	return nil
}

// adviseIfCorrupt adds the next step to an error about corrupt raft data.
func adviseIfCorrupt(err error) error {
	if !errors.Is(err, offsets.ErrCorrupt) {
		return err
	}
	return fmt.Errorf("%w; treat this node as lost (docs/guides/disasters.md#lost-node)", err)
}

// Snapshot returns a copy of the cluster state for raft to persist.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.halted != nil {
		return nil, f.halted
	}
	return snapshot{f.state.Clone()}, nil
}

// Restore replaces the cluster state with the raft snapshot read from r.
func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close()
	defer f.changed.notify()
	state, err := readState(r)
	f.mu.Lock()
	defer f.mu.Unlock()
	if err != nil {
		f.halted = fmt.Errorf("cannot restore a raft snapshot: %w", adviseIfCorrupt(err))
		f.fail(f.halted)
		return f.halted
	}
	f.state = state
	return nil
}

func (f *fsm) read(fn func(*offsets.State)) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	fn(f.state)
}

// appliedIndex returns the index of the last applied command.
func (f *fsm) appliedIndex() (index uint64) {
	f.read(func(s *offsets.State) { index = s.Index() })
	return index
}

func readState(r io.Reader) (*offsets.State, error) {
	b, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	return offsets.Restore(b)
}

// snapshot is a copy of the state for raft to persist.
type snapshot struct{ state *offsets.State }

// Persist writes the snapshot to sink.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	b, err := s.state.Snapshot()
	if err == nil {
		_, err = sink.Write(b)
	}
	if err != nil {
		_ = sink.Cancel()
		return err
	}
	return sink.Close()
}

// Release does nothing, because a snapshot holds no resources.
func (snapshot) Release() {}
