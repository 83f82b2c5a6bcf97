package daemon

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// references returns the resolver for the ${...} references of this node and its connectors.
func (c Config) references() property.References {
	return property.References{Programs: c.Secrets.Programs}.WithWorker(c.Worker)
}

// errUnresolved means that a ${...} reference names a file or environment variable that is
// missing on this node. Other nodes may have it.
var errUnresolved = problem.New("file.invalid", "a reference in the configuration cannot be resolved on this node, so the node runs no connectors; "+
	"provide the missing file or variable and restart the node")

// checkReferences checks whether a connector refers to a file or environment variable that is
// missing on this node. If so, the node accepts no connectors until it restarts. A single-node
// cluster is exempt. So is a node that watches its directory: /readyz/node ignores the cordon, so a
// rolling restart would cordon every node. An unresolvedError still moves the affected connector.
func (d *Daemon) checkReferences(ctx context.Context, s submission) error {
	if d.watcher != nil {
		return nil
	}
	names := s.unresolvedConnectors()
	if len(names) == 0 {
		return nil
	}
	v, err := d.node.LeaderView(ctx)
	if err != nil || len(v.Members) < 2 {
		return err
	}
	reason := fmt.Errorf("connector %s: %w", strings.Join(names, ", "), errUnresolved)
	d.unresolved = &reason
	d.updateCordon(nil)
	return nil
}

// unresolvedConnectors returns the connectors that should run but have ${...} references that
// this node cannot resolve. It checks only the connectors whose files this node rejected,
// because an unresolved reference causes such a rejection.
func (s submission) unresolvedConnectors() (names []string) {
	for _, r := range s.rejected {
		var config []byte
		s.registry.Read(func(st *offsets.State) {
			if st.Wanted(r.connector) {
				config = st.Config(r.connector)
			}
		})
		if config == nil {
			continue
		}
		props, err := openConfig(s.key, r.connector, config)
		if err == nil && !canResolve(props, s.worker.References) {
			names = append(names, r.connector)
		}
	}
	return names
}

// unresolvedError means that a connector failed because this node cannot resolve a ${...}
// reference, or lacks its sink. Another node may be able to run the connector.
type unresolvedError struct{ error }

// Unwrap returns the cause.
func (e unresolvedError) Unwrap() error { return e.error }

func isUnresolved(err error) bool {
	_, ok := errors.AsType[unresolvedError](err)
	return ok
}

// parseStored parses the configuration of a connector that is placed on this node. If the
// node cannot resolve a reference or lacks the sink, the error is an unresolvedError.
func (r *runner) parseStored(name string, props property.Map) (config.Config, error) {
	cfg, err := ParseConnector(r.log, r.worker, name, props)
	switch {
	case err == nil:
		warnOfLevel(r.log, r.node, r.worker, name, props)
	case property.SaysAway(err):
	case !canResolve(props, r.worker.References), r.isValidWithoutSink(name, props):
		err = unresolvedError{err}
	}
	return cfg, err
}

func (r *runner) isValidWithoutSink(name string, props property.Map) bool {
	_, err := ParseConnector(zap.NewNop(), withoutSinkCheck(r.worker), name, props)
	return err == nil
}

func canResolve(props property.Map, refs property.References) bool {
	for name, value := range props {
		if !property.Resolves(name) {
			continue
		}
		if _, err := refs.Resolve(value); err != nil && !property.SaysAway(err) {
			return false
		}
	}
	return true
}
