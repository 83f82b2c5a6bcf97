package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"cdcd/cluster/internal/wire"
	"cdcd/offsets"
)

// TLS holds the paths of a node's PEM files: CA, Cert and Key. They are reloaded when they
// change. The zero value disables TLS.
type TLS = wire.TLS

// Config describes a node.
type Config struct {
	NodeID  string // unique node name; must not change for a given DataDir
	DataDir string // directory for the raft data; created if missing
	Listen  string // the host:port that other nodes connect to
	// Peers maps the id of every voter, including this node, to its address. It is empty for a
	// single-node cluster.
	Peers map[string]string
	Name  string // the cluster name
	// Version is the cdcd version that this node reports.
	Version string
	Timing  Timing // failure detection timeouts; zero fields default to [LAN]
	// TLS is required for non-loopback addresses, unless Insecure allows plaintext connections.
	TLS      TLS
	Insecure bool

	// MirrorInterval is how often connector offsets are written to the raft log. The default is
	// 1 s.
	MirrorInterval time.Duration
	// OnFatal is called once, in its own goroutine, when the node has failed and the process
	// must exit. It must not call Close, but it may signal another goroutine to do so.
	OnFatal func(error)
	// SourceReports returns the status of the database servers that this node monitors, keyed
	// by connector name. It must not block. It may be nil.
	SourceReports func() map[string]*SourceReport

	Logger     *zap.Logger           // nil disables logging
	Registerer prometheus.Registerer // registry for the node's metrics; may be nil

	resolver *net.Resolver // replaces DNS in tests
}

// localRelease returns the release that this node reports to the others.
func (c Config) localRelease() Release { return Release{Version: c.Version, Level: offsets.Newest} }

// Timing controls how quickly a node failure is detected. Timeouts that are too short make a
// node that is starved of CPU look as if it had failed. Zero fields default to the values of
// [LAN].
type Timing struct {
	// Raft timeouts, which detect the failure of the leader.
	Heartbeat time.Duration // time without leader contact before an election starts
	Election  time.Duration // the election timeout
	Lease     time.Duration // time without follower contact before the leader steps down

	// Timing of the heartbeats that each node sends to the leader, which uses them to detect
	// failed nodes.
	Beat time.Duration // the heartbeat interval
	// Call is the timeout of a request to another node. A heartbeat that times out, for example
	// after packet loss, counts as missed.
	Call time.Duration
	// Grant is how long a node may run connectors after it sends a heartbeat that the leader
	// acknowledges.
	Grant   time.Duration
	Silence time.Duration // time without a heartbeat before the leader moves a node's connectors
	// Stable is how long a node that was down must stay live before it is assigned connectors.
	Stable time.Duration
}

// LAN returns the timing for nodes on a low-latency network.
func LAN() Timing {
	return Timing{
		Heartbeat: 300 * time.Millisecond, Election: 300 * time.Millisecond, Lease: 200 * time.Millisecond,
		Beat: 100 * time.Millisecond, Call: 500 * time.Millisecond, Grant: 700 * time.Millisecond,
		Silence: time.Second, Stable: 5 * time.Second,
	}
}

// WAN returns the timing for nodes in several regions, or on machines that are short of CPU.
func WAN() Timing {
	return Timing{
		Heartbeat: time.Second, Election: time.Second, Lease: 500 * time.Millisecond,
		Beat: 300 * time.Millisecond, Call: 1500 * time.Millisecond, Grant: 2100 * time.Millisecond,
		Silence: 3 * time.Second, Stable: 15 * time.Second,
	}
}

// withDefaults fills the zero fields of t from the default timing, [LAN].
func (t Timing) withDefaults() Timing {
	lan := LAN()
	for to, from := range map[*time.Duration]time.Duration{
		&t.Heartbeat: lan.Heartbeat, &t.Election: lan.Election, &t.Lease: lan.Lease, &t.Beat: lan.Beat,
		&t.Call: lan.Call, &t.Grant: lan.Grant, &t.Silence: lan.Silence, &t.Stable: lan.Stable,
	} {
		*to = cmp.Or(*to, from)
	}
	return t
}

func (t Timing) validate() error {
	if t.Lease > t.Heartbeat || t.Heartbeat > t.Election {
		return fmt.Errorf("invalid cluster timing: the leader lease (%s) must not exceed the heartbeat timeout (%s), which must not exceed the election timeout (%s)", t.Lease, t.Heartbeat, t.Election)
	}
	if t.Beat >= t.Grant || t.Grant >= t.Silence {
		return fmt.Errorf("invalid cluster timing: the heartbeat interval (%s) must be shorter than the time that a node may run without the leader (%s), which must be shorter than the failover timeout (%s)", t.Beat, t.Grant, t.Silence)
	}
	return nil
}

// withDefaults sets the optional fields that are unset.
func (c Config) withDefaults() Config {
	c.Timing = c.Timing.withDefaults()
	c.Version = cmp.Or(c.Version, offsets.Newest.Release())
	c.MirrorInterval = cmp.Or(c.MirrorInterval, time.Second)
	c.Logger = cmp.Or(c.Logger, zap.NewNop())
	if c.OnFatal == nil {
		c.OnFatal = func(err error) { c.Logger.Error("the node has failed and must exit", zap.Error(err)) }
	}
	if c.Registerer == nil {
		c.Registerer = prometheus.NewRegistry()
	}
	return c
}

// validate returns all configuration errors, joined.
func (c Config) validate() error {
	var errs []error
	for _, f := range [][2]string{{"node id", c.NodeID}, {"data directory", c.DataDir}, {"listen address", c.Listen}, {"cluster name", c.Name}} {
		if f[1] == "" {
			errs = append(errs, fmt.Errorf("the %s is empty", f[0]))
		}
	}
	if _, ok := c.Peers[c.NodeID]; len(c.Peers) > 0 && !ok {
		errs = append(errs, fmt.Errorf("the peers do not include this node, %q; add it to cluster.peers, or correct node.id", c.NodeID))
	}
	return errors.Join(append(errs, c.Timing.validate())...)
}

// raftConfig returns the configuration for hashicorp/raft. The state is small, so snapshots are
// frequent and few log entries are retained.
func (c Config) raftConfig(notify chan<- bool) *raft.Config {
	r := raft.DefaultConfig()
	r.LocalID = raft.ServerID(c.NodeID)
	r.HeartbeatTimeout = c.Timing.Heartbeat
	r.ElectionTimeout = c.Timing.Election
	r.LeaderLeaseTimeout = c.Timing.Lease
	r.CommitTimeout = 10 * time.Millisecond // maximum delay before followers learn of a raft commit
	r.TrailingLogs = 1024
	r.SnapshotThreshold = 4096
	r.NotifyCh = notify
	r.NoLegacyTelemetry = true
	r.Logger = newHCLog(sampledLogger(c.Logger.Named("raft")))
	return r
}

// initialVoters returns the initial membership. It must be the same on every node that
// bootstraps.
func (c Config) initialVoters(self raft.ServerAddress) raft.Configuration {
	if len(c.Peers) == 0 {
		return raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(c.NodeID), Address: self}}}
	}
	var r raft.Configuration
	for _, id := range slices.Sorted(maps.Keys(c.Peers)) {
		r.Servers = append(r.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(c.Peers[id])})
	}
	return r
}
