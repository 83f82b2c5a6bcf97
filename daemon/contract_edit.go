package daemon

import (
	"context"
	"encoding/json"
	"errors"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/offsets"
)

// errContractEdit means that a connector file would break the consumers of a published topic.
var errContractEdit = errors.New("incompatible change to a published topic")

// checkContractEdit compares a new configuration with the stored one, if the connector exists.
func (s submission) checkContractEdit(name string, props property.Map) error {
	var sealed []byte
	var keys event.KeyVersion
	s.registry.Read(func(st *offsets.State) { sealed, keys = st.Config(name), st.Offset(name).Keys })
	stored, err := openConfig(s.key, name, sealed)
	if err != nil {
		// Contracts and formats are not encrypted, so a new cluster.secret does not hide them.
		_ = json.Unmarshal(sealed, &stored)
	}
	return s.worker.CheckContractEdit(stored, props, keys)
}

// CheckContractEdit rejects a configuration that changes a published topic incompatibly.
func (c connectWorker) CheckContractEdit(ctx context.Context, name string, props property.Map) error {
	if props[property.Contracts] == "" {
		return nil
	}
	if err := c.node.Sync(ctx); err != nil {
		return wrapUnavailable(err)
	}
	return submission{registry: c.node, key: c.key, worker: c.settings.worker()}.checkContractEdit(name, props)
}
