package daemon

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"cdcd/api/connect"
	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/internal/health/overview"
	"cdcd/internal/verify"
	"cdcd/internal/verify/auto"
	"cdcd/offsets"
)

// runner runs the connectors that the cluster places on this node.
type runner struct {
	node     *cluster.Node
	sinks    connector.SinkOpener
	topics   incremental.TopicOpener
	key      property.Key
	worker   config.Worker
	dataDir  string
	log      *zap.Logger
	loggers  *connect.Loggers
	manager  *connector.Manager
	starter  *starter
	verifier *auto.Node

	tables  tableCache
	limiter connector.Limiter
	metrics connectorMetrics
	loads   map[string]*loadAverage // read rate by connector; used only by Reports

	reporter overview.Reporter
	board    *overview.Board

	watchedFiles atomic.Pointer[directoryScan] // nil without connectors.watch
}

var _ cluster.Runner = (*runner)(nil)

func newRunner(ctx context.Context, d *Daemon, sinks connector.SinkOpener, topics incremental.TopicOpener, key property.Key, registry prometheus.Registerer) *runner {
	r := &runner{
		node: d.node, sinks: sinks, topics: topics, key: key, worker: d.worker, dataDir: d.dataDir, log: d.log, loggers: &d.loggers,
		limiter: connector.NewLimiter(), loads: map[string]*loadAverage{},
	}
	r.board = overview.NewBoard(boardSource{r})
	r.metrics.key, r.metrics.listOwned = key, func() map[string][]byte { return listOwnedConfigs(d.node) }
	registry.MustRegister(&r.metrics)
	r.manager = connector.NewManager(ctx, r.buildConnector)
	d.monitors.listRuns, d.monitors.findRecorder, d.monitors.listStalls = r.manager.Runs, r.manager.Marks, r.manager.Stalls
	r.starter = openStarter(ctx, r.manager, d.dataDir, r.wantedRevision, d.log)
	return r
}

// wantedRevision returns a connector's revision if the connector should run, and otherwise 0.
func (r *runner) wantedRevision(name string) (revision uint64) {
	r.node.Read(func(s *offsets.State) {
		if s.Wanted(name) {
			revision = s.Revision(name)
		}
	})
	return revision
}

// Assign sets the connectors that this node runs.
func (r *runner) Assign(all []cluster.Assignment, granted bool) {
	jobs := make([]connector.Job, len(all))
	for i, a := range all {
		jobs[i] = connector.Job{
			Name: a.Connector, Generation: uint64(a.Generation), Revision: a.Revision, Config: a.Config, HandingOver: a.HandingOver,
		}
	}
	r.starter.updateRunning(jobs, r.updateRunning)
	r.starter.assign(jobs, granted)
}

// buildConnector creates a connector from its stored configuration. If the configuration refers
// to an external secret store, it defers the work by returning a [connector.DeferredBuildError].
func (r *runner) buildConnector(j connector.Job) (*connector.Connector, error) {
	return r.buildSafely(j, func() (*connector.Connector, error) {
		props, err := openConfig(r.key, j.Name, j.Config)
		if err != nil {
			return nil, err
		}
		create := func() (*connector.Connector, error) { return r.newConnector(j, props) }
		if r.worker.UsesSecretStore(props) {
			return nil, &connector.DeferredBuildError{Build: func() (*connector.Connector, error) { return r.buildSafely(j, create) }}
		}
		return create()
	})
}

// buildSafely turns a panic of build into an error, which fails only this connector.
func (r *runner) buildSafely(j connector.Job, build func() (*connector.Connector, error)) (c *connector.Connector, err error) {
	if panicked := catchPanic(r.log, j.Name, func() { c, err = build() }); panicked != nil {
		return nil, panicked
	}
	return c, err
}

func (r *runner) newConnector(j connector.Job, props property.Map) (*connector.Connector, error) {
	cfg, err := r.parseStored(j.Name, props)
	if err != nil {
		return nil, err
	}
	// The archiver reports a failure. The connector needs the archive only after a purge.
	_ = prepareArchive(cfg.Archive, r.log.With(zap.String("connector", j.Name)))
	reread := func() (config.Config, error) {
		cfg, _, err := r.worker.ParseConfig(j.Name, props)
		return cfg, err
	}
	host := auto.Host{Node: r.verifier, Identity: identifyConfig(j.Config, r.worker), ScanIdentity: verify.IdentifyConfig(r.key, props, r.worker.Properties)}
	return connector.New(cfg, connector.Deps{
		OnWait: func(ctx context.Context, waiting bool) { r.starter.setWaiting(ctx, j, waiting) },
		Reread: reread, Key: r.key, DataDir: r.worker.DataDir, Verifier: host,
		Store: raftStore{r.node.Store(j.Name, offsets.Generation(j.Generation)), &r.tables}, OpenSink: r.sinks, OpenTopic: r.topics, Metrics: r.metrics.forConnector(cfg), SpillDir: r.dataDir, Turns: r.limiter,
		Logger: r.log.With(zap.String("connector", j.Name), zap.Uint64("generation", j.Generation)),
	}), nil
}

// Reports returns the status of the connectors on this node.
func (r *runner) Reports() map[string]cluster.Report {
	out := map[string]cluster.Report{}
	runs := r.starter.listRuns()
	details := r.reporter.Report(runs, time.Now())
	for _, run := range runs {
		report := cluster.Report{
			Generation: offsets.Generation(run.Generation), Revision: run.Revision, Phase: string(run.Phase), Run: details[run.Name],
			N: run.State.N, LagSeconds: run.LagSeconds, CommitLagSeconds: run.CommitLagSeconds, Load: r.measureLoad(run), FromArchive: run.FromArchive,
		}
		// Do not report errSuspectQueued. The leader would move the connector to another node,
		// and a connector that is suspected of crashing this node could crash that one too.
		if reason := run.Reason(); reason != nil && !errors.Is(reason, errSuspectQueued) {
			report.Error, report.Unresolved = reason.Error(), isUnresolved(reason)
		}
		if !run.State.Position.IsZero() {
			report.Position = run.State.Position.String()
		}
		out[run.Name] = report
	}
	return out
}

// Deliver passes a signal to a connector on this node.
func (r *runner) Deliver(ctx context.Context, name string, message []byte) error {
	s, err := signal.ParseMessage(message)
	if err != nil {
		return err
	}
	return translateSignalError(r.manager.Signal(ctx, name, s))
}
