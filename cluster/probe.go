package cluster

import (
	"context"
	"fmt"
)

// probeReader is implemented by a [Runner] that serves [Client.ReadProbe].
type probeReader interface {
	ReadProbe(ctx context.Context, url, key string) error
}

type probeRequest struct {
	URL string `json:"url"`
	Key string `json:"key"`
}

// ReadProbe asks a node to read a test object in a directory store, whose URL may contain
// references. It returns the reason why the node cannot read the object, or "". An error means
// that the result is unknown.
func (c *Client) ReadProbe(ctx context.Context, node, url, key string) (problem string, err error) {
	return call[probeRequest, string](ctx, c.calls, node, "probe", probeRequest{url, key})
}

func (n *Node) serveProbe(ctx context.Context, p probeRequest) (problem string, err error) {
	var reader probeReader
	if r := n.runner.Load(); r != nil {
		reader, _ = (*r).(probeReader)
	}
	if reader == nil {
		return "", fmt.Errorf("node %s has just started", n.cfg.NodeID)
	}
	if err := reader.ReadProbe(ctx, p.URL, p.Key); err != nil {
		problem = err.Error()
	}
	return problem, nil
}
