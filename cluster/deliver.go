package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/internal/problem"
	"cdcd/offsets"
)

// Errors from delivering a message to a connector.
var (
	// ErrNotStreaming means that the connector is not running, or is not ready to accept
	// messages yet.
	ErrNotStreaming = problem.New("request.not-streaming", "the connector is not streaming")
	// ErrBusy means that the connector did not accept the message in time. The message had no
	// effect.
	ErrBusy = problem.New("request.busy", "the connector is busy and did not accept the signal")
	// ErrUseless means that the connector accepted the message but cannot act on some or all of
	// it.
	ErrUseless = errors.New("the connector cannot act on the signal")
)

// deliverTimeout limits how long a connector may take to process a message. It is shorter than
// the senders' timeouts, so that a sender receives the result before it gives up.
const deliverTimeout = 8 * time.Second

// delivery is a message addressed to a connector. The content is opaque to this package and may
// be confidential, so it is never logged or written to the raft log.
type delivery struct {
	Connector string `json:"connector"`
	Message   []byte `json:"message"`
}

// Deliver sends a message to a connector on any node and waits until the connector has
// processed it. It never retries. After offsets.ErrUnknownConnector, ErrNotStreaming or
// ErrBusy, the message had no effect. After [ErrOutcomeUnknown], it may have been processed. If
// the connector rejects the message, Deliver returns the connector's error.
func (n *Node) Deliver(ctx context.Context, connector string, message []byte) error {
	owner, err := n.findOwner(ctx, connector, "signal")
	d := (delivery{connector, message})
	switch {
	case err != nil:
	case owner == n.cfg.NodeID:
		_, err = n.serveDeliver(ctx, d)
	default:
		_, err = call[delivery, nothing](ctx, n.calls, owner, "deliver", d)
	}
	return err
}

// findOwner returns the node on which a connector is placed. kind names the message in an error.
func (n *Node) findOwner(ctx context.Context, connector, kind string) (string, error) {
	v, err := n.LeaderView(ctx)
	if err != nil {
		// Nothing was sent, so the error must not be an ErrOutcomeUnknown.
		return "", &remoteError{text: "the " + kind + " was not sent: cannot reach the cluster's leader: " + err.Error(), sentinel: ErrBusy}
	}
	c, known := v.Connectors[connector]
	switch {
	case !known:
		return "", fmt.Errorf("%w: %s", offsets.ErrUnknownConnector, connector)
	case c.Node == "":
		return "", fmt.Errorf("%w: %s is not placed on any node; check its state with cdcd status", ErrNotStreaming, connector)
	}
	return c.Node, nil
}

// serveDeliver passes a message to a connector that runs on this node.
func (n *Node) serveDeliver(ctx context.Context, d delivery) (nothing, error) {
	r, err := n.startedRunner()
	if err != nil {
		return nothing{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, deliverTimeout)
	defer cancel()
	return nothing{}, r.Deliver(ctx, d.Connector, d.Message)
}

func (n *Node) startedRunner() (Runner, error) {
	if r := n.runner.Load(); r != nil {
		return *r, nil
	}
	return nil, fmt.Errorf("%w: node %s has just started; retry when the connector is running", ErrNotStreaming, n.cfg.NodeID)
}

// runnerAs returns an optional interface of the node's [Runner]. It returns false before [Node.Run].
func runnerAs[T any](n *Node) (T, bool) {
	r, _ := n.startedRunner()
	optional, ok := r.(T)
	return optional, ok
}

// serveSend forwards a client's message to the connector's node.
func (n *Node) serveSend(ctx context.Context, d delivery) (nothing, error) {
	return nothing{}, n.Deliver(ctx, d.Connector, d.Message)
}

// Deliver calls [Node.Deliver] on the first node that can reach the leader.
func (c *Client) Deliver(ctx context.Context, connector string, message []byte) error {
	v, err := c.LeaderView(ctx)
	if err != nil {
		return err
	}
	_, err = call[delivery, nothing](ctx, c.calls, v.Node, "send", delivery{connector, message})
	return err
}

// Listener is implemented by a [Runner] that receives broadcasts from [Node.Tell].
type Listener interface {
	// Hear handles a broadcast message. It must not block, and may be called concurrently.
	Hear(message []byte)
}

// Tell broadcasts a message to all other live nodes. The message is not stored, so it is
// suitable only for state that need not survive a restart. The error names the nodes that did
// not accept it.
func (n *Node) Tell(ctx context.Context, message []byte) error {
	v, err := n.LeaderView(ctx)
	if err != nil {
		return err
	}
	var errs []error
	for _, m := range v.Members {
		if m.Live && m.ID != n.cfg.NodeID {
			_, err := call[[]byte, nothing](ctx, n.calls, m.ID, "hear", message)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (n *Node) serveHear(_ context.Context, message []byte) (nothing, error) {
	if listener, ok := runnerAs[Listener](n); ok {
		listener.Hear(message)
	}
	return nothing{}, nil
}
