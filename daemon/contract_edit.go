package daemon

import (
	"context"
	"fmt"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// errContractEdit means that a connector file would break the consumers of a published topic.
var errContractEdit = problem.New("file.contract-edit", "incompatible change to a published topic")

// readPublished returns the contracts and configurations that a new configuration must match.
func readPublished(ctx context.Context, node *cluster.Node, key property.Key, name string) (p config.Published, err error) {
	var own []byte
	others := map[string][]byte{}
	node.Read(func(s *offsets.State) {
		own, p.Keys = s.LastConfig(name), s.Offset(name).Keys
		for _, other := range s.Connectors() {
			others[other] = s.Config(other)
		}
	})
	delete(others, name)
	p.Config, p.Others = openPublicConfig(key, name, own), map[string]property.Map{}
	for other, sealed := range others {
		p.Others[other] = openPublicConfig(key, other, sealed)
	}
	p.Contracts, err = readPublishedContracts(ctx, node.Store(name, 0))
	return p, err
}

func readPublishedContracts(ctx context.Context, store historyReader) ([]string, error) {
	history, err := readHistory(ctx, store)
	if err != nil {
		return nil, err
	}
	return connector.PublishedContracts(history)
}

// CheckContractEdit rejects a configuration that changes a published topic incompatibly.
func (c connectWorker) CheckContractEdit(ctx context.Context, name string, props property.Map) error {
	if props[property.Contracts] == "" {
		return nil
	}
	if err := c.node.Sync(ctx); err != nil {
		return wrapUnavailable(err)
	}
	published, err := readPublished(ctx, c.node, c.key, name)
	if err != nil {
		return wrapUnavailable(err)
	}
	return c.settings.worker().CheckContractEdit(published, c.settings.Config.PinDestination(props))
}

// checkContractEdit is the same check for a connector file.
func (s submission) checkContractEdit(ctx context.Context, f configfile.Connector) error {
	if f.Config[property.Contracts] == "" {
		return nil
	}
	published, err := readPublished(ctx, s.node, s.key, f.Name)
	if err != nil {
		return err
	}
	if err := s.worker.CheckContractEdit(published, f.Config); err != nil {
		return fmt.Errorf("%s: %w:\n%w", f.Path, errContractEdit, f.LocateContractErrors(err))
	}
	return nil
}
