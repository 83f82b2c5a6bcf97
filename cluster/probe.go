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
	return runProbe(n, func(r probeReader) error { return r.ReadProbe(ctx, p.URL, p.Key) })
}

// probeWriter is implemented by a [Runner] that serves [Client.WriteProbe].
type probeWriter interface {
	WriteProbe(ctx context.Context, url, key string, remove bool) error
}

type writeProbeRequest struct {
	probeRequest
	Remove bool `json:"remove,omitempty"`
}

// WriteProbe is like [Client.ReadProbe], but asks the node to write or remove the test object. A node
// of an earlier release returns an error.
func (c *Client) WriteProbe(ctx context.Context, node, url, key string, remove bool) (problem string, err error) {
	return call[writeProbeRequest, string](ctx, c.calls, node, "write-probe", writeProbeRequest{probeRequest{url, key}, remove})
}

func (n *Node) serveWriteProbe(ctx context.Context, p writeProbeRequest) (problem string, err error) {
	return runProbe(n, func(w probeWriter) error { return w.WriteProbe(ctx, p.URL, p.Key, p.Remove) })
}

// runProbe calls f with the node's runner, and returns the text of its error.
func runProbe[R any](n *Node, f func(R) error) (problem string, err error) {
	prober, ok := runnerAs[R](n)
	if !ok {
		return "", fmt.Errorf("node %s has just started; retry in a few seconds", n.cfg.NodeID)
	}
	if err := f(prober); err != nil {
		problem = err.Error()
	}
	return problem, nil
}
