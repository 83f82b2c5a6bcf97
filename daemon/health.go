package daemon

import (
	"errors"

	"cdcd/api"
	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/internal/status"
	"cdcd/offsets"
)

// Components is what /readyz asks and /status shows of this node, by name: the
// connectors are those that it runs now, those that it is to run, or that are placed
// nowhere yet, and those whose files are refused.
func (d *Daemon) Components() map[string]api.Component {
	out := map[string]api.Component{"cluster": nodeComponent{d.node, d.submitted.Load(), d.cordoned.Load()}}
	why := d.node.Ready() // without a leader nothing starts
	for _, name := range d.node.Awaited() {
		out[ConnectorPrefix+name] = ConnectorComponent{connector.Run{Status: connector.Status{Phase: connector.Starting, Err: why}, LagSeconds: -1}}
	}
	for _, r := range append(d.runner.starter.crashLoopsWithoutGrant(), d.runner.starter.runs()...) {
		out[ConnectorPrefix+r.Name] = ConnectorComponent{r}
	}
	d.monitors.addComponents(out)
	d.node.Read(func(s *offsets.State) {
		stored := func(name string) bool { return s.Config(name) != nil }
		d.refused.show(out, stored)
		if deferred := d.deferred.Load(); deferred != nil {
			deferred.show(out, stored)
		}
	})
	return out
}

// nodeComponent shows a node; only the type of its status differs.
type nodeComponent struct {
	*cluster.Node
	submitted bool
	cordoned  *error // why it cannot run all connectors
}

// Ready returns why the node takes no part, or does not know all connectors yet.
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
	return errors.New("the connectors are being given to the cluster")
}

// Status returns the node's view of the cluster.
func (n nodeComponent) Status() any { return n.Node.Status() }

// failedComponent is a part that exists only while it is not ready.
type failedComponent struct{ err error }

// Ready returns the reason.
func (c failedComponent) Ready() error { return c.err }

// Status returns the reason as text.
func (c failedComponent) Status() any {
	return struct {
		Error string `json:"error"`
	}{c.err.Error()}
}

// ConnectorComponent shows a connector in /readyz and /status.
type ConnectorComponent struct{ connector.Run }

var _ api.Notifier = ConnectorComponent{}

// Ready returns why the connector does not stream, or what its server does not log.
func (c ConnectorComponent) Ready() error { return c.Run.Ready() }

// ConnectorStatus is what /status says of a connector that runs on the node.
type ConnectorStatus struct {
	Phase    connector.Phase `json:"phase"`
	Gen      uint64          `json:"generation"`
	Error    string          `json:"error,omitempty"`
	Source   string          `json:"source,omitempty"`
	Sink     string          `json:"sink,omitempty"`
	N        uint64          `json:"n"`
	Position string          `json:"position"`
	// LagSeconds is the age of the last event read, -1 while none is.
	LagSeconds float64 `json:"lagSeconds"`
	// CommitLagSeconds is the age of the oldest change that was read and is not committed
	// in Kafka, 0 while there is none.
	CommitLagSeconds float64           `json:"commitLagSeconds"`
	Snapshot         *SnapshotProgress `json:"snapshot,omitempty"`
	// Incremental is what signals have asked for and is not copied yet.
	Incremental *IncrementalProgress `json:"incrementalSnapshot,omitempty"`
}

// Status returns where the connector stands, errors as text.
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
		N: s.State.N, Position: s.State.Position.String(), LagSeconds: c.LagSeconds, CommitLagSeconds: c.CommitLagSeconds,
		Snapshot: SnapshotProgressOf(s.Copy), Incremental: IncrementalProgressOf(s.State.Signals),
	}
}

// Notifications returns the last ones of this process.
func (c ConnectorComponent) Notifications() any {
	return append([]connector.Notified{}, c.Run.Notifications...)
}

// ConnectorPrefix is how the parts of a node are called that are connectors.
const ConnectorPrefix = status.ConnectorPrefix
