package cluster

import (
	"context"

	"cdcd/cluster/internal/wire"
)

// CheckSecurity returns the errors of [Open] about certificates and plaintext addresses, and logs
// an approaching expiry. It does not use the network or the data directory.
func (c Config) CheckSecurity(ctx context.Context) error {
	return wire.Check(ctx, wire.Config{
		Listen: c.Listen, Cluster: c.Name, Node: c.NodeID, TLS: c.TLS, Insecure: c.Insecure, Logger: c.withDefaults().Logger,
		Address: func(node string) (string, error) {
			if len(c.Peers) == 0 {
				return c.Listen, nil
			}
			return c.Peers[node], nil
		},
	})
}
