package auto

import (
	"context"
	"path/filepath"
	"time"

	"cdcd/connector/config"
	"cdcd/internal/verify"
	"cdcd/internal/verify/repair"
	"cdcd/internal/verify/spill"
	"cdcd/retry"
	"cdcd/sink/kafka"
)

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
	queue queue
}

// Host connects a connector to its node.
type Host struct {
	Node *Node // nil disables verifications
	// Identity must change with the connector's properties and with the version of cdcd. A change retries the
	// marks that a run could not clear.
	Identity string
	// ScanIdentity is the result of [verify.IdentifyConfig]. A change discards the checkpoints.
	ScanIdentity string
}

// NewNode returns a node without runs.
func NewNode(cfg NodeConfig) *Node {
	return &Node{NodeConfig: cfg, quota: spill.Quota{Dir: cfg.WorkDir, MaxBytes: cfg.MaxBytes}}
}

// workDir separates the two kinds of runs, because a checkpoint from before a mark cannot clear it.
func (n *Node) workDir(background bool) string {
	if background {
		return filepath.Join(n.WorkDir, "background")
	}
	return filepath.Join(n.WorkDir, "marked")
}

func (n *Node) removeFiles(connector string, j job) {
	verify.RemoveOutputCheckpoints(n.workDir(j.trigger.isBackground()), connector, j.output)
}

// Forget deletes the files of a deleted connector. n may be nil.
func (n *Node) Forget(connector string) {
	if n != nil {
		for _, background := range []bool{false, true} {
			verify.RemoveCheckpoints(n.workDir(background), connector)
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
