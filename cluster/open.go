package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"cdcd/cluster/internal/wire"
	"cdcd/offsets"
)

// diskTimeouts holds the timeouts that detect a hung disk.
type diskTimeouts struct {
	write    time.Duration // limits one write to the raft log
	shutdown time.Duration // limits the raft shutdown in Close
}

// defaultDiskTimeouts returns timeouts that a healthy disk does not exceed.
func defaultDiskTimeouts() diskTimeouts {
	return diskTimeouts{write: 5 * time.Second, shutdown: 5 * time.Second}
}

// Open starts a node on its data directory. If the directory is empty, a single node bootstraps
// a cluster, and a node with peers asks them in the background whether a cluster exists. Open
// waits neither for their replies nor for an election; see [Node.WaitLeader]. The node runs
// until Close, even if ctx is cancelled. It runs no connectors until Run is called.
func Open(ctx context.Context, cfg Config) (*Node, error) {
	return open(ctx, cfg, defaultDiskTimeouts(), func(s store) store { return s })
}

// open implements Open. Tests use wrap to inject faults into raft's store.
func open(ctx context.Context, cfg Config, l diskTimeouts, wrap func(store) store) (*Node, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("invalid configuration of node %q: %w", cfg.NodeID, err)
	}
	comp, err := newCompressor()
	if err != nil {
		return nil, err
	}
	bolt, err := openDataDir(cfg)
	if err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, timeouts: l, logger: cfg.Logger, bolt: bolt, compressor: comp, liveness: newLiveness(cfg.Timing),
		failing: make(chan struct{}), closing: make(chan struct{}),
	}
	stored, _, err := readIdentity(cfg.DataDir)
	if err != nil {
		return nil, errors.Join(err, bolt.Close())
	}
	n.excluded = stored.LeftOut
	n.heartbeater = &heartbeater{node: n, boot: uuid.NewString()}
	g := &diskGuard{store: wrap(bolt), dir: cfg.DataDir, limit: l.write, fail: n.fail}
	notify := make(chan bool, 16)
	if err := n.openRaft(ctx, g, notify); err != nil {
		return nil, errors.Join(err, bolt.Close())
	}
	if n.metrics, err = newMetrics(cfg.Registerer, n); err != nil {
		return nil, errors.Join(fmt.Errorf("register raft metrics: %w", err), n.shutdownRaft(), n.wire.Close(), bolt.Close())
	}
	n.start(ctx, notify)
	return n, nil
}

// openRaft opens the cluster port and starts raft from the stored state.
func (n *Node) openRaft(ctx context.Context, g *diskGuard, notify chan<- bool) (err error) {
	cfg := n.cfg.raftConfig(notify)
	n.wire, err = wire.Open(ctx, wire.Config{
		Listen: n.cfg.Listen, Cluster: n.cfg.Name, Node: n.cfg.NodeID, TLS: n.cfg.TLS, Insecure: n.cfg.Insecure,
		Address: n.nodeAddress, LeftOut: n.isExcluded, Logger: n.cfg.Logger, Resolver: n.cfg.resolver,
	})
	if err != nil {
		return err
	}
	n.gate = newGate(evictionTransport{wire.NewRaftStream(n.wire), n.fail})
	n.transport = newTransport(n.gate, n.cfg.Timing.Call, cfg.Logger)
	n.calls = newRPCEndpoint(n.wire, n.newHandler(), n.logger)
	n.fsm = newFSM(n.fail)
	if err := n.startRaft(cfg, g); err != nil {
		return errors.Join(err, n.transport.Close(), n.wire.Close())
	}
	g.running.Store(true)
	n.raftStarted.Store(true)
	return nil
}

// newHandler returns the HTTP handler for all calls between nodes.
func (n *Node) newHandler() http.Handler {
	mux := http.NewServeMux()
	handleCall(mux, n, "hello", (*Node).serveHello)
	handleCall(mux, n, "beat", (*Node).serveBeat)
	handleCall(mux, n, "apply", (*Node).serveApply)
	handleCall(mux, n, "delete-if-unchanged", (*Node).serveDelete)
	handleCall(mux, n, "confirm", (*Node).serveConfirm)
	handleCall(mux, n, "index", (*Node).serveIndex)
	handleCall(mux, n, "load", (*Node).serveLoad)
	handleCall(mux, n, "stored", forwardToLeader("load", (*Node).serveLoad))
	handleCall(mux, n, "tables", (*Node).serveTables)
	handleCall(mux, n, "history", forwardToLeader("tables", (*Node).serveTables))
	handleCall(mux, n, "back", (*Node).serveBack)
	handleCall(mux, n, "return", (*Node).serveReturn)
	handleCall(mux, n, "view", (*Node).serveView)
	handleCall(mux, n, "order", (*Node).serveOrder)
	handleCall(mux, n, "command", forwardToLeader("apply", (*Node).serveApply))
	handleCall(mux, n, "look", (*Node).serveLook)
	handleCall(mux, n, "send", (*Node).serveSend)
	handleCall(mux, n, "deliver", (*Node).serveDeliver)
	handleCall(mux, n, "request", (*Node).serveRequest)
	handleCall(mux, n, "respond", (*Node).serveRespond)
	handleCall(mux, n, "hear", (*Node).serveHear)
	handleCall(mux, n, "probe", (*Node).serveProbe)
	handleCall(mux, n, "write-probe", (*Node).serveWriteProbe)
	for verb, serve := range memberHandlers() {
		handleCall(mux, n, verb, serve)
	}
	return mux
}

// startRaft starts raft from the stored log and snapshots. The raft library panics if the log
// has a gap or cannot be written; startRaft converts the panic to an error. An unreadable raft
// snapshot is also an error, even if an older snapshot is readable.
func (n *Node) startRaft(cfg *raft.Config, g *diskGuard) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = storageError(n.cfg.DataDir, "start raft", fmt.Errorf("%v", p))
		}
	}()
	snapshots, err := openSnapshots(n.cfg.DataDir, cfg.Logger)
	if err != nil {
		return storageError(n.cfg.DataDir, "open the raft snapshots", err)
	}
	fresh, err := n.prepareLog(cfg, g, snapshots)
	if err != nil {
		return storageError(n.cfg.DataDir, "prepare the raft log", err)
	}
	if !fresh {
		n.gate.allowTraffic()
	}
	logs, err := raft.NewLogCache(512, g)
	if err != nil {
		return err
	}
	if n.raft, err = raft.NewRaft(cfg, n.fsm, logs, n.votes, snapshots, n.transport); err != nil {
		return errors.Join(n.fatalError(), storageError(n.cfg.DataDir, "start raft", err))
	}
	err = n.fatalError()
	if !fresh {
		err = errors.Join(err, n.compareMembers())
	}
	if err != nil {
		return errors.Join(err, n.raft.Shutdown().Error())
	}
	return nil
}

// prepareLog prepares the raft log before raft starts, and reports whether the log is empty.
// For a single-node cluster, it bootstraps an empty log and returns false.
func (n *Node) prepareLog(cfg *raft.Config, g *diskGuard, snapshots raft.SnapshotStore) (fresh bool, err error) {
	if fresh, err = isFresh(g, snapshots); err != nil {
		return false, err
	}
	if n.votes, err = newVoteGuard(g, fresh); err != nil || !fresh {
		return false, err
	}
	if len(n.cfg.Peers) < 2 {
		n.initialLevel.Store(uint64(offsets.Newest))
		err = bootstrap(cfg, g, snapshots, n.transport, n.cfg.initialVoters(n.transport.LocalAddr()))
		return false, errors.Join(err, n.votes.allowVotes())
	}
	return true, resetTerm(g)
}

// start starts the node's background goroutines.
func (n *Node) start(ctx context.Context, notify <-chan bool) {
	ctx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	n.mirrors = newOffsetMirror(n.Apply, n.clusterLevel, n.cfg.MirrorInterval, n.logger, n.metrics)
	n.mirrors.start(ctx)
	seen := make(chan raft.Observation, 16)
	n.raft.RegisterObserver(raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		_, leader := o.Data.(raft.LeaderObservation)
		return leader
	}))
	n.tasks.Go(func() { _ = n.calls.server.Serve(n.wire.Listener(wire.ForCalls)) })
	n.tasks.Go(func() { n.watchLeadership(ctx, notify) })
	n.tasks.Go(func() { n.watchLeader(ctx, seen) })
	n.tasks.Go(func() { n.watchPauses(ctx) })
	n.tasks.Go(func() { n.watchRemoval(ctx) })
	n.tasks.Go(func() { n.snapshotAfterPruning(ctx) })
	if n.cfg.TLS != (TLS{}) {
		n.tasks.Go(func() { n.wire.WatchExpiry(ctx) })
	}
	n.tasks.Go(n.electSingleVoter)
	n.tasks.Go(func() { n.watchFailure(ctx) })
	if n.votes.closed.Load() {
		n.tasks.Go(func() { (&discovery{node: n}).run(ctx) })
	}
}

// electSingleVoter starts an election immediately if this node is the only voter. This saves
// the one or two heartbeat timeouts that raft would spend waiting for a leader. A failure is
// harmless, because raft's normal election still takes place.
func (n *Node) electSingleVoter() {
	members, err := n.raftMembers()
	if err != nil {
		return
	}
	voters := slices.DeleteFunc(slices.Clone(members), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
	if len(voters) != 1 || voters[0].ID != raft.ServerID(n.cfg.NodeID) {
		return
	}
	self := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.cfg.NodeID), Addr: []byte(n.transport.LocalAddr())}
	var answer raft.TimeoutNowResponse
	err = n.transport.TimeoutNow(voters[0].ID, n.transport.LocalAddr(), &raft.TimeoutNowRequest{RPCHeader: self}, &answer)
	if err != nil {
		n.logger.Info("cannot start an immediate election on a single node; waiting for the election timeout", zap.Error(err))
	}
	n.transport.CloseStreams() // close this node's connection to itself
}

// Run lets the leader assign connectors to this node, and runs them with r until Close, even if
// ctx is cancelled. Call it only once.
func (n *Node) Run(ctx context.Context, r Runner) {
	n.runner.Store(&r)
	n.observeDeletions()
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	n.tasks.Go(func() { <-n.closing; cancel() })
	n.tasks.Go(func() { n.heartbeater.run(ctx) })
	n.tasks.Go(func() { newPlacer(n).run(ctx) })
	n.tasks.Go(func() {
		(&assigner{node: n, handovers: map[string]handoverStart{}}).run(ctx)
	})
}
