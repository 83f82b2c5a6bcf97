package cluster

import (
	"context"
	"fmt"
)

// Responder is implemented by a [Runner] whose connectors respond to [Node.Request].
type Responder interface {
	// Respond handles a request for a connector on this node. It may be called concurrently.
	Respond(ctx context.Context, connector string, request []byte) ([]byte, error)
}

// Request is like [Node.Deliver], but returns the connector's response.
func (n *Node) Request(ctx context.Context, connector string, request []byte) ([]byte, error) {
	owner, err := n.findOwner(ctx, connector, "request")
	if err != nil {
		return nil, err
	}
	return n.RequestNode(ctx, owner, connector, request)
}

// RequestNode sends a request to the [Responder] of the given node. It needs no leader.
func (n *Node) RequestNode(ctx context.Context, node, connector string, request []byte) ([]byte, error) {
	if node == n.cfg.NodeID {
		return n.serveRespond(ctx, delivery{connector, request})
	}
	return call[delivery, []byte](ctx, n.calls, node, "respond", delivery{connector, request})
}

// serveRespond passes a request to a connector that runs on this node.
func (n *Node) serveRespond(ctx context.Context, d delivery) ([]byte, error) {
	r, err := n.startedRunner()
	if err != nil {
		return nil, err
	}
	responder, ok := r.(Responder)
	if !ok {
		return nil, fmt.Errorf("node %s does not support connector requests; run the same cdcd release on all nodes", n.cfg.NodeID)
	}
	ctx, cancel := context.WithTimeout(ctx, deliverTimeout)
	defer cancel()
	return responder.Respond(ctx, d.Connector, d.Message)
}

// serveRequest forwards a client's request to the connector's node.
func (n *Node) serveRequest(ctx context.Context, d delivery) ([]byte, error) {
	return n.Request(ctx, d.Connector, d.Message)
}

// Request calls [Node.Request] on the first node that can reach the leader.
func (c *Client) Request(ctx context.Context, connector string, request []byte) ([]byte, error) {
	v, err := c.LeaderView(ctx)
	if err != nil {
		return nil, err
	}
	return call[delivery, []byte](ctx, c.calls, v.Node, "request", delivery{connector, request})
}

// RequestNode is like [Node.RequestNode]. The node must be in the client's configuration.
func (c *Client) RequestNode(ctx context.Context, node, connector string, request []byte) ([]byte, error) {
	return call[delivery, []byte](ctx, c.calls, node, "respond", delivery{connector, request})
}
