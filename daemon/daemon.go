package daemon

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"cdcd/api"
	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/incremental"
	"cdcd/connector/property"
	"cdcd/internal/problem"
)

// Daemon is a running node: raft, connectors, HTTP.
type Daemon struct {
	log     *zap.Logger
	node    *cluster.Node
	runner  *runner
	server  *api.Server
	dataDir string
	worker  config.Worker

	loggers      connect.Loggers
	topics       topicTracker
	monitors     monitors
	stopTracking context.CancelFunc // stops the goroutines of d.topics, d.monitors and the status page
	tracking     sync.WaitGroup

	watcher  *watcher // nil without connectors.watch
	rejected atomic.Pointer[rejectedFiles]
	// unresolved is the error for ${...} references that this node cannot resolve. If it is
	// set, the node accepts no connectors until it restarts or the watcher resolves them.
	unresolved       *error
	submitted        atomic.Bool           // this node's connector files have been submitted
	cordoned         atomic.Pointer[error] // why this node accepts no connectors, or nil
	stopResubmitting context.CancelFunc
	resubmitting     sync.WaitGroup

	// deferred holds the connector files that cannot be stored until "cdcd cluster finalize"
	// completes an upgrade, or that change a published topic incompatibly.
	deferred atomic.Pointer[rejectedFiles]

	synced   atomic.Bool // the node has caught up with the raft log since it started
	stopping atomic.Bool

	fatal chan error // receives a disk error, which ends the process
}

// Start starts a node. The HTTP server starts early; connectors start once the node has joined
// its cluster.
func Start(ctx context.Context, s Settings, log *zap.Logger) (*Daemon, error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	d := &Daemon{dataDir: s.Config.Node.Data, worker: s.worker(), fatal: make(chan error, 1)}
	d.rejected.Store(&s.rejected)
	log = log.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core { return levelFilterCore{c, &d.loggers} }))
	d.log = log
	key, err := secretKey(s.Config, s.files)
	if err != nil {
		return nil, err
	}
	if key.IsWeak() {
		log.Warn("cluster.secret is easy to guess; use a random string")
	}
	rules, err := s.Config.HTTP.accessRules(s.worker().References)
	if err != nil {
		return nil, err
	}
	s.rejected.logErrors(log)
	if err := d.startRaft(ctx, s.Config, registry); err != nil {
		return nil, err
	}
	targets := s.withKafkaReload()
	d.runner = newRunner(ctx, d, d.topics.wrapOpener(targets.openSink), incremental.KafkaTopics(targets.Kafka), key, registry)
	d.runner.verifier = newVerifier(s.Config, targets.Kafka, d.runner.listWriters)
	if err := d.startHTTP(ctx, s, rules, registry); err != nil {
		return nil, errors.Join(err, d.Stop(ctx))
	}
	if err := d.run(ctx, key, s); err != nil {
		return nil, errors.Join(err, d.Stop(ctx))
	}
	return d, nil
}

// startRaft starts the local raft node and registers its metrics.
func (d *Daemon) startRaft(ctx context.Context, cfg Config, registry *prometheus.Registry) (err error) {
	c := cfg.ClusterConfig()
	c.Logger, c.Registerer = d.log.Named("cluster"), registry
	c.OnFatal = func(err error) { d.fatal <- err }
	c.SourceReports, d.monitors.nodeID = d.monitors.sourceReports, c.NodeID
	if d.node, err = cluster.Open(ctx, c); err != nil {
		return err
	}
	registry.MustRegister(&d.monitors, newStateMetric(ctx, d.node))
	return nil
}

// run makes the node available for connectors and submits its connector files to the cluster.
func (d *Daemon) run(ctx context.Context, key property.Key, settings Settings) error {
	s := submission{registry: d.node, node: d.node, key: key, dataDir: d.dataDir, log: d.log, rejected: settings.rejected, worker: d.runner.worker, decryptsElsewhere: func(ctx context.Context, connector string) (bool, error) {
		v, err := d.node.LeaderView(ctx)
		return err == nil && decryptsOnOtherNodes(v, connector), err
	}}
	files := settings.files
	if settings.watchesFiles() {
		s.peers = &filePeers{runner: d.runner}
		d.runner.watchedFiles.Store(&settings.scan)
		d.watcher = newWatcher(d, settings, s)
	}
	// A connector whose file was edited must not start until the file is submitted. The old
	// configuration could skip the changes of an added table, or publish a newly excluded column.
	changed, err := s.changedConnectors(files)
	if err != nil {
		return err
	}
	d.runner.starter.setHeld(changed)
	hasPeers := len(settings.Config.Cluster.Peers) > 1
	if hasPeers {
		d.runner.starter.setHeldByPeers(func(string) bool { return true })
	}
	trackingCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	d.stopTracking = cancel
	d.tracking.Go(func() { d.runner.reporter.WatchProblems(trackingCtx, d.listProblems) })
	d.tracking.Go(func() { d.runner.verifier.ExpireFiles(trackingCtx) })
	d.node.Run(ctx, d.runner)
	d.tracking.Go(func() { d.topics.run(trackingCtx, d.node, d.log) })
	if err := d.node.WaitLeader(ctx); err != nil {
		return fmt.Errorf("wait for a leader: %w", err)
	}
	if err := d.node.Sync(ctx); err != nil {
		return err
	}
	d.synced.Store(true)
	if hasPeers {
		d.tracking.Go(func() { d.runner.awaitPeerEdits(trackingCtx) })
	}
	d.tracking.Go(func() { d.runner.board.Run(trackingCtx) })
	d.tracking.Go(func() { d.runner.watchDeleted(trackingCtx) })
	guard := openArchiverGuard(d.dataDir, d.runner.starter.hasUntestedSuspect, d.log)
	// The monitors start after Sync, because they need an up-to-date raft state.
	d.tracking.Go(func() { d.monitors.run(trackingCtx, d.node, key, d.worker, guard, d.log) })
	if err := d.checkReferences(ctx, s); err != nil {
		return err
	}
	if err := d.submitAndRelease(ctx, s, files); err != nil {
		return err
	}
	d.submitted.Store(true)
	return nil
}

// submitAndRelease submits the connector files, and then lets the held connectors start. If a
// file cannot be stored yet, it is retried in the background, and its connector uses the stored
// configuration in the meantime, except as errStoredOutdated describes.
func (d *Daemon) submitAndRelease(ctx context.Context, s submission, files []configfile.Connector) error {
	// Wait for the added-table checks last, so that an unreachable server delays no connector.
	var checks sync.WaitGroup
	defer checks.Wait()
	waiting, err := s.submitFiles(ctx, files, &checks)
	if err != nil {
		return err
	}
	background, cancel := context.WithCancel(context.WithoutCancel(ctx))
	d.stopResubmitting = cancel
	if d.watcher != nil {
		d.watcher.setWaiting(waiting)
		d.resubmitting.Go(func() { d.watcher.run(background) })
	} else if len(waiting) > 0 {
		d.reportWaiting(waiting)
		d.resubmitting.Go(func() { d.resubmitFiles(background, s, files, waiting) })
	}
	if err := d.node.Sync(ctx); err != nil {
		return err
	}
	d.runner.starter.setHeld(nil)
	return nil
}

func (d *Daemon) startHTTP(ctx context.Context, s Settings, rules access.Rules, registry *prometheus.Registry) (err error) {
	registry.MustRegister(newReadyMetric(d.Components))
	worker := connectWorker{Admin{d.node}, d.node, d.runner.key, &kafkaCluster{config: s.Kafka}, s, d.log}
	d.server, err = api.Open(ctx, api.Config{
		Listen: s.Config.HTTP.Listen, Gatherer: registry, Parts: d.Components, NodeReady: d.checkNodeReady,
		Cluster:    func(ctx context.Context) any { return d.node.View(ctx) },
		Connectors: statusWorker{worker, d.runner.board}, Loggers: &d.loggers, Version: Version(),
		Access: rules, TLS: access.TLS(s.Config.HTTP.TLS), Logger: d.log.Named("http"), AuditLogger: ignoringLevels(d.log).Named("http"), Registerer: registry,
	})
	if err != nil {
		return fmt.Errorf("http: %w", err)
	}
	d.log.Info("HTTP server started", zap.String("address", d.server.Addr()))
	return nil
}

// Addr returns the address of the daemon's HTTP server.
func (d *Daemon) Addr() string { return d.server.Addr() }

// Node returns the daemon's cluster node.
func (d *Daemon) Node() *cluster.Node { return d.node }

// Wait blocks until ctx ends or a fatal error occurs. It returns the fatal error, or nil.
func (d *Daemon) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case err := <-d.fatal:
		return err
	}
}

// Shutdown timeouts for in-flight HTTP requests, for handing over connectors, and for stopping
// connectors and archivers. The last includes the handover.
const (
	httpShutdownTimeout = time.Second
	handOverTimeout     = 5 * time.Second
	stopTasksTimeout    = 12 * time.Second
)

// errStopTimeout means that Stop did not wait for all goroutines. That is as safe as a crash,
// because a position is stored only after its records.
var errStopTimeout = problem.New("node.stop-timeout", "the shutdown timed out; connectors will resume from their stored positions")

// Stop shuts down the node. It first hands the connectors over to other nodes, because their
// final records still advance the offsets in raft. It then stops raft, and the HTTP server
// last. Stop uses its own timeouts, so ctx may already be cancelled. It abandons a connector that
// does not stop in time, and returns an error. The process must then exit.
func (d *Daemon) Stop(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	d.stopping.Store(true)
	var errs []error
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		d.stopTasks(ctx)
	}()
	select {
	case <-stopped:
	case <-time.After(stopTasksTimeout):
		errs = append(errs, errStopTimeout)
	}
	if d.node != nil {
		errs = append(errs, d.node.Close())
	}
	if d.server != nil {
		ctx, cancel := context.WithTimeout(ctx, httpShutdownTimeout)
		defer cancel()
		// A request that is still running, such as a signal that waits for its connector, is no failure.
		if err := d.server.Close(ctx); !errors.Is(err, context.DeadlineExceeded) {
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// stopTasks hands over or stops the connectors, and then stops the background goroutines.
func (d *Daemon) stopTasks(ctx context.Context) {
	if d.stopResubmitting != nil {
		d.stopResubmitting()
	}
	if d.node != nil {
		ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
		defer cancel()
		if err := d.node.Leave(ctx); err != nil {
			d.log.Warn("not every connector was handed over to another node before shutdown", zap.Error(err))
		}
	}
	if d.runner != nil {
		d.runner.starter.close()
	}
	d.resubmitting.Wait() // after the handover, because the watcher may be waiting for a secret store
	if d.stopTracking != nil {
		d.stopTracking()
		d.tracking.Wait()
	}
}
