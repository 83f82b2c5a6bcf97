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
	"cdcd/connector/property"
)

// Daemon is a running node: raft, connectors, HTTP.
type Daemon struct {
	log    *zap.Logger
	node   *cluster.Node
	runner *runner
	server *api.Server
	data   string // the node's folder
	worker config.Worker

	loggers      connect.Loggers
	topics       topicTracker
	monitors     monitors
	stopTracking context.CancelFunc // stops topics and monitors
	tracking     sync.WaitGroup

	refused          refusals
	unresolved       *error                // why this node runs no connectors until its next start
	submitted        atomic.Bool           // the cluster has the connectors of this node's files
	cordoned         atomic.Pointer[error] // why this node cannot run all connectors
	stopResubmitting context.CancelFunc    // ends settling
	resubmitting     sync.WaitGroup

	// deferred are the files that are refused until the cluster is finalized.
	deferred atomic.Pointer[refusals]

	fatal chan error // what ends the process: the node's disk
}

// Start starts a node. It answers HTTP from early on; the connectors come
// when it has found its cluster.
func Start(ctx context.Context, s Settings, log *zap.Logger) (*Daemon, error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	d := &Daemon{data: s.Config.Node.Data, worker: s.worker(), refused: s.refused, fatal: make(chan error, 1)}
	log = log.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core { return leveled{c, &d.loggers} }))
	d.log = log
	key, err := secretKey(s.Config, s.files)
	if err != nil {
		return nil, err
	}
	rules, err := s.Config.HTTP.rules(s.worker().References)
	if err != nil {
		return nil, err
	}
	s.refused.log(log)
	if err := d.open(ctx, s.Config, registry); err != nil {
		return nil, err
	}
	login := newKafkaLogin(s)
	d.runner = newRunner(ctx, d, d.topics.sinks(login.sinks), login.topics, key, registry)
	if err := d.serve(ctx, s, rules, registry); err != nil {
		return nil, errors.Join(err, d.Stop(ctx))
	}
	if err := d.run(ctx, key, s.files); err != nil {
		return nil, errors.Join(err, d.Stop(ctx))
	}
	return d, nil
}

// open starts raft.
func (d *Daemon) open(ctx context.Context, cfg Config, registry *prometheus.Registry) (err error) {
	c := cfg.ClusterConfig()
	c.Logger, c.Registerer = d.log.Named("cluster"), registry
	c.OnFatal = func(err error) { d.fatal <- err }
	c.SourceReports = d.monitors.reports
	if d.node, err = cluster.Open(ctx, c); err != nil {
		return err
	}
	registry.MustRegister(&d.monitors, newStateMetric(ctx, d.node))
	return nil
}

// run offers the node to the cluster, and the connectors of its files.
func (d *Daemon) run(ctx context.Context, key property.Key, files []configfile.Connector) error {
	d.node.Run(ctx, d.runner)
	noting, unnote := context.WithCancel(context.WithoutCancel(ctx))
	d.stopTracking = unnote
	d.tracking.Go(func() { d.topics.run(noting, d.node, d.log) })
	if err := d.node.WaitLeader(ctx); err != nil {
		return fmt.Errorf("wait for a leader: %w", err)
	}
	if err := d.node.Sync(ctx); err != nil {
		return err
	}
	s := submission{to: d.node, key: key, data: d.data, log: d.log, refused: d.refused, worker: d.runner.worker, good: func(ctx context.Context, connector string) (bool, error) {
		v, err := d.node.LeaderView(ctx)
		return err == nil && opensElsewhere(v, connector), err
	}}
	d.tracking.Go(func() { d.monitors.run(noting, d.node, key, d.worker, d.log) }) // the state is current now
	if err := d.checkReferences(ctx, s); err != nil {
		return err
	}
	waiting, err := s.submit(ctx, files)
	if err != nil {
		return err
	}
	if len(waiting) > 0 {
		ctx, d.stopResubmitting = context.WithCancel(ctx)
		d.resubmitting.Go(func() { d.resubmit(ctx, s, files, waiting) })
	}
	if err := d.node.Sync(ctx); err != nil {
		return err
	}
	d.submitted.Store(true)
	return nil
}

// serve answers HTTP.
func (d *Daemon) serve(ctx context.Context, s Settings, rules access.Rules, registry *prometheus.Registry) (err error) {
	d.server, err = api.Open(ctx, api.Config{
		Listen: s.Config.HTTP.Listen, Gatherer: registry, Parts: d.Components,
		Cluster:    func(ctx context.Context) any { return d.node.View(ctx) },
		Connectors: connectWorker{Admin{d.node}, d.node, d.runner.key, &kafkaCluster{config: s.Kafka}, s, d.log}, Loggers: &d.loggers, Version: Version(),
		Access: rules, TLS: access.TLS(s.Config.HTTP.TLS), Logger: d.log.Named("http"), AuditLogger: ignoringLevels(d.log).Named("http"), Registerer: registry,
	})
	if err != nil {
		return fmt.Errorf("http: %w", err)
	}
	d.log.Info("answering HTTP", zap.String("address", d.server.Addr()))
	return nil
}

// Addr returns the address on which the daemon answers HTTP.
func (d *Daemon) Addr() string { return d.server.Addr() }

// Node returns the daemon's member of the cluster.
func (d *Daemon) Node() *cluster.Node { return d.node }

// Wait returns nil when ctx ends, or what ends the process.
func (d *Daemon) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case err := <-d.fatal:
		return err
	}
}

// How long answers under way, and handing over, may take when the process ends.
const (
	httpShutdownTimeout = time.Second
	handOverTimeout     = 5 * time.Second
)

// Stop ends everything: first the connectors, which other nodes take over, since
// what they deliver on the way out still moves their offsets; then raft. HTTP
// answers until then. It has its own timeouts: ctx may have ended.
func (d *Daemon) Stop(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	var errs []error
	if d.stopResubmitting != nil {
		d.stopResubmitting()
		d.resubmitting.Wait()
	}
	if d.node != nil {
		ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
		defer cancel()
		if err := d.node.Leave(ctx); err != nil {
			d.log.Warn("not every connector was handed over", zap.Error(err))
		}
	}
	if d.runner != nil {
		d.runner.starter.close()
	}
	if d.stopTracking != nil {
		d.stopTracking()
		d.tracking.Wait()
	}
	if d.node != nil {
		errs = append(errs, d.node.Close())
	}
	if d.server != nil {
		ctx, cancel := context.WithTimeout(ctx, httpShutdownTimeout)
		defer cancel()
		errs = append(errs, d.server.Close(ctx))
	}
	return errors.Join(errs...)
}
