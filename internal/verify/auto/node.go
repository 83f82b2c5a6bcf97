package auto

import (
	"context"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"cdcd/connector/config"
	"cdcd/internal/verify"
	"cdcd/internal/verify/repair"
	"cdcd/internal/verify/spill"
	"cdcd/retry"
	"cdcd/sink/kafka"
)

// maxRuns limits the verifications of a node. Only one may be a background run, so that a repair does not
// wait for the schedules of other connectors.
const maxRuns = 2

// NodeConfig holds the dependencies of a [Node].
type NodeConfig struct {
	WorkDir     string // created by the first run
	CommandDir  string // the default work directory of cdcd verify, whose files also expire; may be empty
	MaxBytes    int64
	Kafka       func(*config.Config) kafka.Config
	ListWriters func() repair.Writers
}

// Node holds the run slots and the disk quota of a process. It is safe for concurrent use.
type Node struct {
	NodeConfig

	quota spill.Quota

	mu      sync.Mutex // guards the fields below
	running []*ticket
	waiting []*ticket // in the order of arrival
}

// Host connects a connector to its node.
type Host struct {
	Node *Node // nil disables verifications
	// Identity must change with the connector's properties and with the version of cdcd.
	Identity string
}

// NewNode returns a node without runs.
func NewNode(cfg NodeConfig) *Node {
	return &Node{NodeConfig: cfg, quota: spill.Quota{Dir: cfg.WorkDir, MaxBytes: cfg.MaxBytes}}
}

// ticket is a request for one of the node's runs.
type ticket struct {
	background bool
	admitted   chan struct{}
}

// acquire waits until the node can start another run.
func (n *Node) acquire(ctx context.Context, background bool) (release func(), _ error) {
	t := &ticket{background, make(chan struct{})}
	n.changeQueue(func() { n.waiting = append(n.waiting, t) })
	release = func() {
		isOwn := func(other *ticket) bool { return other == t }
		n.changeQueue(func() {
			n.running, n.waiting = slices.DeleteFunc(n.running, isOwn), slices.DeleteFunc(n.waiting, isOwn)
		})
	}
	select {
	case <-t.admitted:
		return release, nil
	case <-ctx.Done():
		release()
		return nil, context.Cause(ctx)
	}
}

// changeQueue calls change, and then admits the oldest tickets that fit.
func (n *Node) changeQueue(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
	n.waiting = slices.DeleteFunc(n.waiting, func(t *ticket) bool {
		if len(n.running) == maxRuns || (t.background && slices.ContainsFunc(n.running, func(t *ticket) bool { return t.background })) {
			return false
		}
		n.running = append(n.running, t)
		close(t.admitted)
		return true
	})
}

// workDir separates the two kinds of runs, so that a repair keeps the checkpoints of a run that it interrupts.
func (n *Node) workDir(background bool) string {
	if background {
		return filepath.Join(n.WorkDir, "background")
	}
	return filepath.Join(n.WorkDir, "marked")
}

// Forget deletes the files of a deleted connector. n may be nil.
func (n *Node) Forget(connector string) {
	if n != nil {
		for _, background := range []bool{false, true} {
			_ = verify.RemoveCheckpoints(n.workDir(background), connector) // ExpireFiles retries
		}
	}
}

// ExpireFiles deletes the checkpoints that no run has resumed, as after a move, until ctx ends.
func (n *Node) ExpireFiles(ctx context.Context) {
	for err := ctx.Err(); err == nil; err = retry.Sleep(ctx, time.Hour) {
		verify.ExpireCheckpoints(n.workDir(false))
		verify.ExpireCheckpoints(n.workDir(true))
		verify.ExpireCheckpoints(n.CommandDir)
	}
}
