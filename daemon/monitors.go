package daemon

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"cdcd/api"
	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/archive/archiver"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/internal/server/monitor"
	"cdcd/offsets"
	"cdcd/retry"
)

// monitors runs a [monitor.Monitor], which checks the database server, for each connector
// assigned to this node. The leader also monitors connectors that are assigned to no node, such
// as paused ones. The same node runs the connector's [archiver.Archiver]. The zero value monitors
// nothing until run is called. Its methods may be called concurrently.
type monitors struct {
	nodeID       string
	listRuns     func() []connector.Run           // must be set before run is called
	findRecorder func(name string) *mark.Recorder // likewise; see [connector.Manager.Marks]
	listStalls   func(name string) []stall.Stall  // likewise
	limiter      monitor.Limiter
	running      atomic.Pointer[map[string]runningMonitor] // by connector name; copy-on-write
}

type runningMonitor struct {
	*monitor.Monitor
	monitorTarget

	connector   *monitoredConnector
	stop        context.CancelFunc
	mayArchive  bool
	hasFrontier bool // the archiver has listed the archive
}

// monitorTarget describes a monitored connector. If any field changes, the connector's database
// server is checked again immediately.
type monitorTarget struct {
	configVersion

	placed      bool // the connector is assigned to this node
	stopped     bool
	hasPosition bool
	server      string // the stored position's server
	chosen      string // the running connector's server, if it has a list
	candidates  int    // the number of servers that could replace it; -1 if unknown
}

// configVersion identifies a connector's resolved configuration. It includes the session ID
// because each start of the connector resolves the ${...} references again, and may then
// connect to a different database server.
type configVersion struct {
	revision uint64
	session  offsets.SessionID
}

func configVersionOf(s *offsets.State, name string) configVersion {
	return configVersion{s.Revision(name), s.Session(name).ID}
}

// monitorsInterval is how often monitors are started and stopped to match the assignment of
// connectors to nodes.
const monitorsInterval = 500 * time.Millisecond

// run starts and stops monitors until ctx ends, and waits for them.
func (m *monitors) run(ctx context.Context, node *cluster.Node, key property.Key, worker config.Worker, guard *archiverGuard, log *zap.Logger) {
	defer guard.close()
	var wg sync.WaitGroup
	defer wg.Wait()
	var previous map[string]runningMonitor
	var inputs monitorInputs
	var modes map[string]archiverMode
	for retry.Sleep(ctx, monitorsInterval) == nil {
		node.Read(guard.clearSuspects)
		if changed := inputs.update(node, m.listFailovers()); !changed && len(modes) == 0 {
			chooseArchiverModes(nil, guard) // the guard also depends on the time
			continue
		}
		current := make(map[string]runningMonitor, len(inputs.targets))
		for name, target := range inputs.targets {
			r, running := previous[name]
			if !running {
				r.connector = &monitoredConnector{storedConnector: storedConnector{node, key, worker, name}, findRecorder: m.findRecorder}
			}
			current[name] = r.withTarget(target, inputs.failovers[name])
		}
		modes = chooseArchiverModes(current, guard)
		for name, r := range current {
			r.connector.setArchiverMode(ctx, modes[name], &wg, log)
			r.hasFrontier = r.connector.isArchiveListed()
			if was, running := previous[name]; !running {
				ctx, stop := context.WithCancel(stall.With(ctx, &r.connector.stalls))
				started := monitor.New(r.connector, &m.limiter, log.With(zap.String("connector", name)))
				wg.Go(func() { started.Run(ctx) })
				r.Monitor, r.stop = started, stop
			} else if r.monitorTarget != was.monitorTarget || r.hasFrontier != was.hasFrontier {
				r.CheckNow()
			}
			current[name] = r
		}
		for name, r := range previous {
			if _, wanted := current[name]; !wanted {
				r.stop()
				r.connector.setArchiverMode(ctx, archiverOff, &wg, log)
			}
		}
		m.running.Store(&current)
		previous = current
	}
}

func (r runningMonitor) withTarget(target monitorTarget, failover monitor.Failover) runningMonitor {
	c := r.connector
	if r.Monitor == nil || r.revision != target.revision {
		r.mayArchive = mayArchive(c.node, c.key, c.name)
	}
	c.failover.Store(&failover)
	target.chosen, target.candidates = failover.Server, -1
	if failover.Standbys != nil {
		target.candidates = failover.Standbys.Candidates
	}
	r.monitorTarget = target
	return r
}

// monitorInputs holds the state from which the monitors were last updated.
type monitorInputs struct {
	node      cluster.Status
	targets   map[string]monitorTarget
	failovers map[string]monitor.Failover
}

// update reports whether the state has changed. It visits the connectors only after a change in raft.
func (in *monitorInputs) update(node *cluster.Node, failovers map[string]monitor.Failover) (changed bool) {
	last := *in
	in.node, in.failovers = node.Status(), failovers
	if in.targets == nil || in.node.Index != last.node.Index || in.node.Leader != last.node.Leader {
		in.targets = monitorTargets(node, in.node)
		changed = !maps.Equal(in.targets, last.targets)
	}
	return changed || !maps.Equal(failovers, last.failovers)
}

// listFailovers returns the state of each running connector that has a list of servers.
func (m *monitors) listFailovers() map[string]monitor.Failover {
	all := map[string]monitor.Failover{}
	for _, r := range m.listRuns() {
		if r.Server != "" && (r.Phase == connector.Running || r.Phase == connector.Starting) {
			all[r.Name] = monitor.Failover{Server: r.Server, Standbys: r.Standbys}
		}
	}
	return all
}

// monitorTargets returns the connectors that a node must monitor.
func monitorTargets(node *cluster.Node, self cluster.Status) map[string]monitorTarget {
	targets := map[string]monitorTarget{}
	node.Read(func(s *offsets.State) {
		for _, name := range s.Connectors() {
			if isMonitoredBy(self, s, name) {
				pos := s.Offset(name).Position
				targets[name] = monitorTarget{
					configVersion: configVersionOf(s, name), placed: s.Placement(name).Node != "", stopped: s.Target(name) == offsets.Stopped,
					hasPosition: !pos.IsZero(), server: pos.Server,
				}
			}
		}
	})
	return targets
}

func isMonitoredBy(self cluster.Status, s *offsets.State, name string) bool {
	return s.Config(name) != nil && cmp.Or(s.Placement(name).Node, self.Leader) == self.Node
}

// forEachStatus calls f with the latest monitoring result of each connector that has one.
func (m *monitors) forEachStatus(f func(name string, s *monitor.Status, placed bool)) {
	running := m.running.Load()
	if running == nil {
		return
	}
	for name, r := range *running {
		if s := r.Status(); s != nil {
			f(name, s, r.placed)
		}
	}
}

// Describe sends nothing, which makes this an unchecked [prometheus.Collector].
func (m *monitors) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector].
func (m *monitors) Collect(to chan<- prometheus.Metric) {
	m.forEachStatus(func(name string, s *monitor.Status, _ bool) { s.Collect(name, to) })
	m.forEachArchive(func(name string, s *archiver.Status) { s.Collect(name, to) })
	m.collectStalls(to)
}

// maxReportedWarnings limits the warnings per connector in a node's heartbeat to the leader. A
// MySQL server can have 256 replication channels, each with its own warning.
const maxReportedWarnings = 16

// sourceReports returns the monitoring results to send to the leader.
func (m *monitors) sourceReports() map[string]*cluster.SourceReport {
	all := make(map[string]*cluster.SourceReport, len(*cmp.Or(m.running.Load(), new(map[string]runningMonitor))))
	m.forEachStatus(func(name string, s *monitor.Status, _ bool) {
		r := &cluster.SourceReport{Server: s.Server, Replication: s.Replication()}
		for _, c := range s.Channels {
			if lag := c.Lag.Seconds(); lag >= 0 && (r.ReplicaLagSeconds == nil || lag > *r.ReplicaLagSeconds) {
				r.ReplicaLagSeconds = &lag
			}
		}
		if s.Purge != nil && !s.Purge.Never {
			r.SecondsUntilPurge = new(math.Floor(s.Purge.Seconds()))
		}
		r.NeverPurged = s.Purge != nil && s.Purge.Never
		for _, p := range s.SelectProblems(maxReportedWarnings) {
			r.Warnings, r.Impacts = append(r.Warnings, p.String()), append(r.Impacts, p.Impact())
		}
		all[name] = r
	})
	m.forEachArchive(func(name string, s *archiver.Status) {
		all[name] = cmp.Or(all[name], &cluster.SourceReport{Replication: "unknown"})
		all[name].Archive = archiveReport(m.nodeID, s)
		for _, f := range s.Abandoned {
			r := all[name]
			r.Warnings, r.Impacts = append(r.Warnings, f.String()), append(r.Impacts, status.Impact{Link: status.ArchiveLink, Health: status.Warning})
		}
	})
	m.forEachStall(func(name string, s stall.Stall) {
		all[name] = cmp.Or(all[name], &cluster.SourceReport{Replication: "unknown"})
		addStall(all[name], s)
	})
	return all
}

// addComponents adds a failed /readyz entry for each connector on this node whose database
// server has a problem that blocks changes, such as stopped replication. This is not reported
// as a connector error, because the leader would then move the connector to another node, which
// would not help.
func (m *monitors) addComponents(parts map[string]api.Component) {
	m.forEachStatus(func(name string, s *monitor.Status, placed bool) {
		var errs []error
		for _, p := range s.Problems {
			if p.Blocking {
				errs = append(errs, problem.New(p.Code, p.String()))
			}
		}
		if placed && len(errs) > 0 {
			parts[status.ReplicationPrefix+name] = failedComponent{errors.Join(errs...)}
		}
	})
}
