package daemon

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/archive"
	"cdcd/internal/archive/archiver"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/internal/verify"
	"cdcd/offsets"
	"cdcd/schema"
)

var errArchiveNotShared = problem.New("archive.not-shared", "the cluster has several nodes, which share neither the default archive directory nor the generated key; "+
	"set cdcd.archive.store.url and cdcd.archive.keys")

// mayArchive reports whether a connector's configuration may enable the archive. It resolves no
// reference, so a connector without an archive causes no further calls to a secret store.
func mayArchive(node *cluster.Node, key property.Key, name string) bool {
	props, err := openConfig(key, name, storedConfig(node, name))
	value := strings.TrimSpace(props["cdcd.archive.enabled"])
	return err == nil && value != "" && !strings.EqualFold(value, "false")
}

// archiverMode is the activity of a connector's archiver. The last three modes only list the
// archive, for the time until data loss.
type archiverMode int

const (
	archiverOff archiverMode = iota
	archiverRunning
	archiverStopped // the connector is stopped
	archiverQueued  // see errArchiverQueued
	archiverCrashed // see errArchiverCrashLoop
)

type startedArchiver struct {
	*archiver.Archiver

	mode archiverMode
	stop context.CancelFunc
}

// chooseArchiverModes returns the mode of each monitored connector that may have an archive.
func chooseArchiverModes(monitored map[string]runningMonitor, guard *archiverGuard) map[string]archiverMode {
	modes := map[string]archiverMode{}
	var wanted []connector.Job
	for name, r := range monitored {
		if r.mayArchive && r.stopped {
			modes[name] = archiverStopped
		} else if r.mayArchive {
			wanted = append(wanted, connector.Job{Name: name, Revision: r.revision})
		}
	}
	guard.admit(wanted, func(name string) *archiver.Status { return monitored[name].connector.archiveStatus() }, time.Now())
	for _, j := range wanted {
		modes[j.Name] = guard.mode(j.Name)
	}
	return modes
}

// setArchiverMode replaces the connector's archiver if its mode changes. A running archiver reloads
// its configuration.
func (c *monitoredConnector) setArchiverMode(ctx context.Context, mode archiverMode, wg *sync.WaitGroup, log *zap.Logger) {
	if old := c.archiver.Load(); old != nil {
		if old.mode == mode {
			return
		}
		old.stop()
	}
	if mode == archiverOff {
		c.archiver.Store(nil)
		return
	}
	log = log.With(zap.String("connector", c.name))
	if mode == archiverCrashed {
		log.Error("not starting an archiver that may crash the process", zap.Error(problem.Explain(errArchiverCrashLoop, c.name)))
	}
	a := &startedArchiver{Archiver: archiver.New(&archivedConnector{storedConnector: c.storedConnector, log: log, findRecorder: c.findRecorder}, log), mode: mode}
	ctx, a.stop = context.WithCancel(stall.With(ctx, &c.stalls))
	c.archiver.Store(a)
	if mode == archiverRunning {
		wg.Go(func() { a.Run(ctx) })
	} else {
		wg.Go(func() { a.Observe(ctx) })
	}
}

// archivedConnector implements [archiver.Connector] with the cluster's state.
type archivedConnector struct {
	storedConnector

	log          *zap.Logger
	findRecorder func(name string) *mark.Recorder

	mu      sync.Mutex // guards the remaining fields
	parsed  *archiver.Config
	version configVersion
}

// Config returns the archiver's configuration. If a secret store is unavailable, the previous
// values of the same revision remain in use.
func (c *archivedConnector) Config(refresh bool) (*archiver.Config, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	sealed, version := c.sealedConfig()
	if sealed == nil {
		return nil, nil
	}
	if refresh || version != c.version {
		switch cfg, err := c.parse(sealed); {
		case err != nil && version.revision != c.version.revision:
			return nil, err
		case err != nil:
		case cfg.Archive == nil || !cfg.Snapshot.Streams():
			c.parsed = nil
		default:
			c.parsed = &archiver.Config{Config: *monitorConfig(cfg), Archive: *cfg.Archive, Origin: cfg.Filter.Origin(), Sources: cfg.Sources, Revision: version.revision, DataDir: c.worker.DataDir}
			c.parsed.Tables, c.parsed.MarkUnverified = c.watchTables(cfg.Filter), c.markUnverified
		}
		c.version = version
	}
	if c.parsed == nil {
		return nil, nil
	}
	var nodes int
	c.node.Read(func(s *offsets.State) { nodes = len(s.Nodes()) })
	if a := c.parsed.Archive; nodes > 1 && (a.LocalDir != "" || len(a.Keys) == 0) {
		return nil, errArchiveNotShared
	}
	if refresh {
		if err := prepareArchive(&c.parsed.Archive, c.log); err != nil {
			return nil, err
		}
	}
	return c.parsed, nil
}

// markUnverified prefers the connector's recorder, because only a start divides a mark of all outputs in raft.
func (c *archivedConnector) markUnverified(ctx context.Context, cause string) error {
	if recorder := c.findRecorder(c.name); recorder != nil {
		recorder.Add(mark.OfAll(mark.Unverified), cause)
		return recorder.Flush(ctx)
	}
	if levelOf(c.node) < offsets.Level5 { // the archiver's warning must suffice
		return nil
	}
	return c.node.Store(c.name, 0).UpdateMarks(ctx, mark.NewUpdate(mark.After(c.Stored().State, mark.Output{}, mark.Unverified, cause)))
}

// watchTables returns an [archiver.Config.Tables] function, which reads the history only after a change.
func (c *archivedConnector) watchTables(filter *config.Filter) func(context.Context) ([]schema.ID, error) {
	var (
		mu      sync.Mutex
		version schema.Version
		ids     []schema.ID
	)
	return func(ctx context.Context) ([]schema.ID, error) {
		mu.Lock()
		defer mu.Unlock()
		current := c.Stored().State.Schema
		if current == version {
			return ids, nil
		}
		history, err := readHistory(ctx, c.node.Store(c.name, 0))
		if err != nil || len(history) == 0 {
			return nil, err
		}
		tables, err := verify.CurrentTables(history)
		if err != nil {
			return nil, err
		}
		version, ids = current, nil
		for _, t := range tables {
			if t.IsTable() && filter.Table(t.ID) && !filter.Signals(t.ID) {
				ids = append(ids, t.ID)
			}
		}
		return ids, nil
	}
}

// Stored returns this node's copy of the connector's state.
func (c *archivedConnector) Stored() (stored archiver.Stored) {
	self := c.node.Status()
	c.node.Read(func(s *offsets.State) {
		stored = archiver.Stored{State: s.Offset(c.name), Revision: s.Revision(c.name), Owned: isMonitoredBy(self, s, c.name) && s.Target(c.name) != offsets.Stopped}
	})
	return stored
}

// Sync implements [archiver.Connector].
func (c *archivedConnector) Sync(ctx context.Context) error { return c.node.Sync(ctx) }

// forEachArchive calls f with the status of each archiver on this node.
func (m *monitors) forEachArchive(f func(name string, s *archiver.Status)) {
	for name, r := range *cmp.Or(m.running.Load(), new(map[string]runningMonitor)) {
		if s := r.connector.archiveStatus(); s != nil {
			f(name, s)
		}
	}
}

// archiveStatus returns nil if the connector's binlog is not archived.
func (c *monitoredConnector) archiveStatus() *archiver.Status {
	a := c.archiver.Load()
	if a == nil || a.mode == archiverStopped {
		return nil
	}
	s := a.Status()
	if s != nil && a.mode == archiverQueued {
		s.Err = errArchiverQueued
	} else if s != nil && a.mode == archiverCrashed {
		s.State, s.Err = archiver.Failed, problem.Explain(errArchiverCrashLoop, c.name)
	}
	return s
}

func (c *monitoredConnector) isArchiveListed() bool {
	var s *archiver.Status
	if a := c.archiver.Load(); a != nil {
		s = a.Status()
	}
	return s != nil && s.Listed
}

func archiveReport(node string, s *archiver.Status) *cluster.ArchiveReport {
	r := &cluster.ArchiveReport{
		State: string(s.State), Node: node, File: s.File, Server: s.Server, Oldest: s.Oldest.UTC(), Newest: s.Newest.UTC(),
		Bytes: s.Bytes, Segments: s.Segments, LagSeconds: s.LagSeconds, Gaps: s.Gaps, Unlisted: !s.Listed, PositionLost: s.PositionLost,
	}
	if s.Err != nil {
		r.Error, r.Code = s.Err.Error(), problem.Of(s.Err).Code
	}
	if !s.From.IsZero() {
		r.From, r.To = s.From.String(), s.To.String()
	}
	return r
}

// prepareArchive creates a single node's default archive directory and key. cfg may be nil.
func prepareArchive(cfg *archive.Config, log *zap.Logger) error {
	if cfg == nil {
		return nil
	}
	generated, err := cfg.Prepare()
	if generated {
		log.Warn("generated a key for the binlog archive; back it up, because the archive is unreadable without it", zap.String("file", cfg.KeyFile))
	}
	return err
}
