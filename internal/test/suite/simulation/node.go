package simulation

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/internal/archive/archiver"
	"cdcd/internal/base/dial"
	"cdcd/internal/server/monitor"
	"cdcd/internal/test/env/simnet"
	"cdcd/internal/verify"
	"cdcd/internal/verify/auto"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// node is one process of cdcd, with the real manager, connector, sink and archiver.
type node struct {
	name     string
	cluster  *cluster
	raft     *raft
	host     *simnet.Host
	log      *zap.Logger
	manager  *connector.Manager
	verifier *auto.Node
	crashed  atomic.Bool
	views    atomic.Int32 // the open read views for cascades

	archiveConfig atomic.Pointer[archiver.Config]
	stopArchiver  context.CancelFunc // nil unless the archiver runs
	archivers     sync.WaitGroup
}

func startNode(ctx context.Context, c *cluster, name string) *node {
	n := &node{name: name, cluster: c, raft: c.raft, host: c.network.attach()}
	n.log = newLogger(func(e entry) {
		if !n.crashed.Load() {
			c.observer.onLog(name, e)
			c.observer.repairs.onLog(ctx, e, n.raft, c.observer.lastSettings())
		}
	})
	n.verifier = auto.NewNode(auto.NodeConfig{
		WorkDir: filepath.Join(c.worker.DataDir, name), MaxBytes: 1 << 30,
		Kafka:       func(cfg *config.Config) kafka.Config { return kafkaTarget(*cfg, n.host, zap.NewNop()).Config },
		ListWriters: func() repair.Writers { return read(n.raft, repair.ListWriters) },
	})
	if previous := c.owner(); previous != nil && previous.crashed.Load() && previous.raft == n.raft {
		// A restart keeps the work directory. It gets a copy, because the crashed node's goroutines still run.
		_ = os.CopyFS(n.verifier.WorkDir, os.DirFS(previous.verifier.WorkDir)) // any subset of the files may survive
	}
	n.manager = connector.NewManager(dial.With(ctx, n.dialDatabase), func(j connector.Job) (*connector.Connector, error) { return n.buildConnector(ctx, j) })
	return n
}

func (n *node) dialDatabase(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := n.host.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return watchedConn{&viewConn{Conn: conn, node: n}, n.cluster.observer.repairs.reads}, nil
}

func (n *node) buildConnector(ctx context.Context, j connector.Job) (*connector.Connector, error) {
	var s settings
	check(json.Unmarshal(j.Config, &s))
	cfg, err := n.cluster.parse(s)
	if err != nil {
		return nil, err
	}
	n.cluster.observer.onStart(s)
	return connector.New(cfg, connector.Deps{
		Store: &store{
			raft: n.raft, node: n.name, generation: offsets.Generation(j.Generation), crashed: &n.crashed, onSession: n.cluster.observer.onSession,
			commits: &commitMonitor{ctx: ctx, observer: n.cluster.observer, raft: n.raft, settings: s},
		},
		OpenSink: func(ctx context.Context, cfg config.Config, h target.Hooks) (connector.Sink, error) {
			return kafkaTarget(cfg, n.host, n.log).Open(ctx, h)
		},
		Verifier: auto.Host{Node: n.verifier, Identity: fmt.Sprintf("%x", sha256.Sum256(j.Config)), ScanIdentity: verify.IdentifyConfig(n.cluster.key, s.properties(), nil)},
		Reread:   func() (config.Config, error) { return cfg, nil },
		Logger:   n.log, Key: n.cluster.key, Workers: 2, SpillDir: n.cluster.worker.DataDir,
	}), nil
}

func kafkaTarget(cfg config.Config, from *simnet.Host, log *zap.Logger) kafka.Target {
	return cfg.KafkaTarget(kafka.Config{Brokers: []string{kafkaAddress}, Dial: from.Dial, Logger: log}, clusterName, nil)
}

// runArchiver starts the archiver, or passes it a new configuration.
func (n *node) runArchiver(ctx context.Context, cfg config.Config) {
	must(cfg.Archive.Prepare())
	n.archiveConfig.Store(&archiver.Config{
		Config:  monitor.Config{Source: cfg.Source(), Streams: true, Filter: cfg.Filter},
		Archive: *cfg.Archive, Origin: cfg.Filter.Origin(), Sources: cfg.Sources, Revision: n.raft.revision(),
	})
	if n.stopArchiver == nil {
		ctx, n.stopArchiver = context.WithCancel(dial.With(ctx, n.host.Dial))
		n.archivers.Go(func() { archiver.New(archivedConnector{n}, n.log.Named("archiver")).Run(ctx) })
	}
}

func (n *node) endArchiver() {
	n.archiveConfig.Store(nil)
	if n.stopArchiver != nil {
		n.stopArchiver()
		n.stopArchiver = nil
	}
}

// crash ends all effects of the process at once. Its goroutines unwind later, unobserved.
func (n *node) crash() {
	n.crashed.Store(true)
	n.host.Detach()
	n.manager.Assign(nil, false)
	n.endArchiver()
}

func (n *node) close() {
	n.crash()
	n.manager.Close()
	n.archivers.Wait()
}

// archivedConnector implements [archiver.Connector].
type archivedConnector struct{ *node }

func (a archivedConnector) Config(bool) (*archiver.Config, error) { return a.archiveConfig.Load(), nil }

func (a archivedConnector) Sync(ctx context.Context) error { return a.raft.travel(ctx) }

func (a archivedConnector) Stored() archiver.Stored {
	return archiver.Stored{State: a.raft.stored().State, Revision: a.raft.revision(), Owned: a.archiveConfig.Load() != nil}
}
