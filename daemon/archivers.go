package daemon

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector/property"
	"cdcd/internal/archiver"
	"cdcd/offsets"
)

var errArchiveNotShared = errors.New("the cluster has several nodes, which share neither the default archive directory nor the generated key; " +
	"set cdcd.archive.store.url and cdcd.archive.keys")

// mayArchive reports whether a connector's configuration may enable the archive. It resolves no
// reference, so a connector without an archive causes no further calls to a secret store.
func mayArchive(node *cluster.Node, key property.Key, name string) bool {
	var sealed []byte
	node.Read(func(s *offsets.State) { sealed = s.Config(name) })
	props, err := openConfig(key, name, sealed)
	value := strings.TrimSpace(props["cdcd.archive.enabled"])
	return err == nil && value != "" && !strings.EqualFold(value, "false")
}

// setArchiving starts or stops the connector's archiver. A running archiver follows changes of the
// configuration by itself.
func (r *runningMonitor) setArchiving(ctx context.Context, wanted bool, wg *sync.WaitGroup, log *zap.Logger) {
	switch c := r.connector; {
	case !wanted:
		r.stopArchiver()
		c.archiver.Store(nil)
	case c.archiver.Load() == nil:
		log = log.With(zap.String("connector", c.name))
		a := archiver.New(&archivedConnector{storedConnector: c.storedConnector, log: log}, log)
		c.archiver.Store(a)
		ctx, r.stopArchiver = context.WithCancel(ctx)
		wg.Go(func() { a.Run(ctx) })
	}
}

// archivedConnector implements [archiver.Connector] with the cluster's state.
type archivedConnector struct {
	storedConnector

	log *zap.Logger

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
			c.parsed = &archiver.Config{Config: *monitorConfig(cfg), Archive: *cfg.Archive, Origin: cfg.Filter.Origin(), Sources: cfg.Sources, Revision: version.revision}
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
	if a := c.archiver.Load(); a != nil {
		return a.Status()
	}
	return nil
}

func archiveReport(node string, s *archiver.Status) *cluster.ArchiveReport {
	r := &cluster.ArchiveReport{
		State: string(s.State), Node: node, File: s.File, Server: s.Server, Oldest: s.Oldest.UTC(), Newest: s.Newest.UTC(),
		Bytes: s.Bytes, Segments: s.Segments, LagSeconds: s.LagSeconds, Gaps: s.Gaps, PositionLost: s.PositionLost,
	}
	if s.Err != nil {
		r.Error = s.Err.Error()
	}
	if !s.From.IsZero() {
		r.From, r.To = s.From.String(), s.To.String()
	}
	return r
}
