package daemon

import (
	"errors"

	"cdcd/api"
	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// Components returns the components of /readyz and /status, keyed by name. They include the
// connectors that run on this node, are assigned to it or are still unassigned, and the
// connectors whose files were rejected.
func (d *Daemon) Components() map[string]api.Component {
	out := map[string]api.Component{"cluster": nodeComponent{d.node, d.submitted.Load(), d.cordoned.Load()}}
	reason := d.node.Ready() // explains why connectors wait, such as no leader
	for _, name := range d.node.Awaited() {
		out[ConnectorPrefix+name] = ConnectorComponent{connector.Run{Status: connector.Status{Phase: connector.Starting, Err: reason}, LagSeconds: -1}}
	}
	for _, r := range append(d.runner.starter.crashLoopsWithoutGrant(), d.runner.starter.listRuns()...) {
		out[ConnectorPrefix+r.Name] = ConnectorComponent{r}
	}
	d.monitors.addComponents(out)
	d.node.Read(func(s *offsets.State) {
		d.listRejectedFiles().addComponents(out, func(name string) bool { return s.Config(name) != nil })
	})
	return out
}

// checkNodeReady returns the reason why /readyz/node fails, or nil.
func (d *Daemon) checkNodeReady() error {
	if d.stopping.Load() {
		return errors.New("the node is shutting down")
	}
	if err := d.node.CheckVoter(); err != nil {
		return err
	}
	if !d.synced.Load() { // a leader of an earlier release does not report its progress
		return errors.New("the node is starting")
	}
	return nil
}

// nodeComponent adapts a cluster node to [api.Component].
type nodeComponent struct {
	*cluster.Node
	submitted bool
	cordoned  *error // why the node accepts no connectors, or nil
}

// Ready returns an error if the node is not participating in the cluster, is not accepting
// connectors, or has not yet submitted its connector files to the cluster.
func (n nodeComponent) Ready() error {
	err := n.Node.Ready()
	if expired := n.CheckCertificate(); expired != nil {
		return errors.Join(expired, err)
	}
	switch {
	case err != nil:
		return err
	case n.cordoned != nil:
		return *n.cordoned
	case n.submitted:
		return nil
	}
	return problem.New("node.starting", "the connector files are still being submitted to the cluster; wait, and check cdcd cluster status if this persists")
}

// Status returns the node's view of the cluster.
func (n nodeComponent) Status() any { return n.Node.Status() }

// failedComponent is an entry of /readyz and /status that exists only to report an error.
type failedComponent struct{ err error }

// Ready returns the error.
func (c failedComponent) Ready() error { return c.err }

// Status returns the error message.
func (c failedComponent) Status() any {
	return struct {
		Error string `json:"error"`
	}{c.err.Error()}
}

// ConnectorComponent shows a connector in /readyz and /status.
type ConnectorComponent struct{ connector.Run }

var _ api.Notifier = ConnectorComponent{}

// Ready returns an error if the connector is not streaming or its server omits changes from the
// binlog.
func (c ConnectorComponent) Ready() error { return c.Run.Ready() }

// ConnectorStatus is the /status entry of a connector that runs on the node.
type ConnectorStatus struct {
	Phase    connector.Phase `json:"phase"`
	Gen      uint64          `json:"generation"`
	Error    string          `json:"error,omitempty"`
	Source   string          `json:"source,omitempty"`
	Sink     string          `json:"sink,omitempty"`
	N        uint64          `json:"n"`
	Position string          `json:"position"`
	Server   string          `json:"server,omitempty"` // the chosen server, if the connector has a list
	// LagSeconds is the age of the last event read, or -1 if none has been read.
	LagSeconds float64 `json:"lagSeconds"`
	// CommitLagSeconds is the age of the oldest change that has been read but not yet committed
	// to Kafka. It is 0 if there is no such change.
	CommitLagSeconds float64           `json:"commitLagSeconds"`
	Snapshot         *SnapshotProgress `json:"snapshot,omitempty"`
	// FromArchive means that the connector reads the binlog archive instead of the server.
	FromArchive bool `json:"fromArchive,omitempty"`
	// Incremental is the progress of the unfinished incremental snapshots.
	Incremental *IncrementalProgress `json:"incrementalSnapshot,omitempty"`
}

// Status returns a [ConnectorStatus].
func (c ConnectorComponent) Status() any {
	s := c.Run.Status
	text := func(err error) string {
		if err == nil {
			return ""
		}
		return err.Error()
	}
	return ConnectorStatus{
		Phase: s.Phase, Gen: c.Generation, Error: text(s.Err), Source: text(s.Source), Sink: text(s.Sink),
		Server: s.Server, N: s.State.N, Position: s.State.Position.String(), LagSeconds: c.LagSeconds, CommitLagSeconds: c.CommitLagSeconds,
		Snapshot: SnapshotProgressOf(s.Copy), Incremental: IncrementalProgressOf(s.State.Signals), FromArchive: s.FromArchive,
	}
}

// Notifications returns the connector's most recent notifications in this process.
func (c ConnectorComponent) Notifications() any {
	return append([]connector.Notification{}, c.Run.Notifications...)
}

// ConnectorPrefix precedes a connector's name in the keys of /readyz and /status.
const ConnectorPrefix = status.ConnectorPrefix
