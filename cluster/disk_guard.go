package cluster

import (
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// store holds raft's log and votes.
type store interface {
	raft.LogStore
	raft.StableStore
}

// diskGuard wraps raft's store. It reports the first write that fails or hangs, and rejects all
// later writes. Without it, a leader that cannot write would keep sending heartbeats and stay
// leader.
type diskGuard struct {
	store
	dir   string
	limit time.Duration // the timeout for one write
	fail  func(error)
	// running is set once raft's goroutines have started.
	running atomic.Bool
	broken  atomic.Pointer[error]
}

// StoreLog appends one entry to the raft log.
func (g *diskGuard) StoreLog(l *raft.Log) error {
	return g.write("append an entry", func() error { return g.store.StoreLog(l) })
}

// StoreLogs appends entries to the raft log.
func (g *diskGuard) StoreLogs(logs []*raft.Log) error {
	return g.write("append entries", func() error { return g.store.StoreLogs(logs) })
}

// DeleteRange removes entries from the raft log.
func (g *diskGuard) DeleteRange(first, last uint64) error {
	return g.write("remove entries", func() error { return g.store.DeleteRange(first, last) })
}

// Set stores a key and value. Raft uses it to record the candidate that it voted for.
func (g *diskGuard) Set(key, value []byte) error {
	return g.write("store a vote", func() error { return g.store.Set(key, value) })
}

// SetUint64 stores a raft term. Raft panics if this method returns an error, so on failure it
// ends the calling goroutine instead. The g.fail callback then shuts the node down.
func (g *diskGuard) SetUint64(key []byte, value uint64) error {
	err := g.write("store a term", func() error { return g.store.SetUint64(key, value) })
	if err != nil && g.running.Load() {
		runtime.Goexit()
	}
	return err
}

func (g *diskGuard) write(op string, f func() error) error {
	if err := g.broken.Load(); err != nil {
		return *err
	}
	defer watchdog(g.limit, func(err error) { _ = g.markBroken(op, err) })()
	if err := f(); err != nil {
		return g.markBroken(op, err)
	}
	return nil
}

// markBroken reports err as fatal to the node and makes all later writes return it.
func (g *diskGuard) markBroken(op string, err error) error {
	err = storageError(g.dir, op, err)
	g.broken.CompareAndSwap(nil, &err)
	g.fail(err)
	return err
}
