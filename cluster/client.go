package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/cluster/internal/wire"
	"cdcd/internal/base/deadline"
	"cdcd/offsets"
	"cdcd/retry"
)

// Client sends requests to a running cluster through the cluster port. The command line uses it
// on a node's machine, with that node's configuration.
type Client struct {
	cfg        Config
	wire       *wire.Wire
	calls      *rpcEndpoint
	compressor *compressor
}

// Dial returns a client. It does not connect until the first call.
func Dial(ctx context.Context, cfg Config) (*Client, error) {
	cfg = cfg.withDefaults()
	if len(cfg.Peers) == 0 {
		cfg.Peers = map[string]string{cfg.NodeID: cfg.Listen}
	}
	comp, err := newCompressor()
	if err != nil {
		return nil, err
	}
	c := &Client{cfg: cfg, compressor: comp}
	c.wire, err = wire.Open(ctx, wire.Config{
		Cluster: cfg.Name, Node: cfg.NodeID, TLS: cfg.TLS, Insecure: cfg.Insecure,
		Address: c.nodeAddress, Logger: zap.NewNop(),
	})
	if err != nil {
		return nil, err
	}
	c.calls = newRPCEndpoint(c.wire, http.NotFoundHandler(), zap.NewNop())
	return c, nil
}

// Close closes the client's connections.
func (c *Client) Close() error {
	c.calls.close()
	return c.wire.Close()
}

func (c *Client) nodeAddress(node string) (string, error) {
	if addr, ok := c.cfg.Peers[node]; ok {
		return addr, nil
	}
	return "", fmt.Errorf("%w: %s", ErrUnknownNode, node)
}

// LeaderView returns the cluster status as the leader sees it. Like every Client method except
// View, it retries during elections until ctx is done.
func (c *Client) LeaderView(ctx context.Context) (View, error) {
	return callAnyNode(ctx, c, c.fetchView)
}

// View returns the cluster status from the leader. If no leader responds within ten election
// timeouts, View returns a node's local status and sets View.Stale. It prefers the client's own
// node (Config.NodeID), and falls back to the last node that responded.
func (c *Client) View(ctx context.Context) (View, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*c.cfg.Timing.Election)
	defer cancel()
	var last View
	v, err := callAnyNode(ctx, c, func(ctx context.Context, node string) (View, error) {
		v, err := c.fetchView(ctx, node)
		if v.Node == c.cfg.NodeID || (v.Node != "" && last.Node != c.cfg.NodeID) {
			last = v
		}
		return v, err
	})
	if err != nil && last.Node != "" {
		v, err = last, nil
	}
	if err == nil {
		addReleases(ctx, &v, c.calls, c.cfg.Timing.Call)
	}
	return v, err
}

// fetchView requests the cluster status from one node. If that node cannot reach the leader,
// fetchView returns both the node's possibly outdated status and an error.
func (c *Client) fetchView(ctx context.Context, node string) (View, error) {
	v, err := call[nothing, View](ctx, c.calls, node, "look", nothing{})
	if err == nil && v.Stale {
		err = &remoteError{text: fmt.Sprintf("node %s: %s", node, v.Reason), sentinel: ErrNotLeader}
	}
	return v, err
}

// Apply asks the raft leader to commit and apply a command. If the leader rejects the command,
// Apply returns the reason. If ctx ends first, Apply returns [ErrOutcomeUnknown]. It is safe to
// resend a command after any ErrOutcomeUnknown.
func (c *Client) Apply(ctx context.Context, command offsets.Command) error {
	frame, err := offsets.Encode(command)
	if err != nil {
		return err
	}
	_, err = callCluster[nothing](ctx, c, "command", frame)
	return explainOldLeader(command, err)
}

// Join adds a node to the cluster. The node must be running with this cluster's name and an
// empty data directory. It becomes a voter once it has caught up with the log and is stable. If
// the node is already a member, Join updates its address.
func (c *Client) Join(ctx context.Context, node, address string) error {
	return c.sendMemberRequest(ctx, memberRequest{Verb: "join", Member: member{Node: node, Address: address}})
}

// Remove removes a node from the cluster. It fails unless a majority of the remaining voters is
// live.
func (c *Client) Remove(ctx context.Context, node string) error {
	v, err := c.LeaderView(ctx)
	if err != nil {
		return err
	}
	wasMember := slices.ContainsFunc(v.Members, func(m Member) bool { return m.ID == node })
	err = c.sendMemberRequest(ctx, memberRequest{Verb: "remove", Member: member{Node: node}})
	if wasMember && errors.Is(err, ErrUnknownNode) {
		return nil // an earlier attempt succeeded, but its response was lost
	}
	return err
}

// Transfer transfers leadership to node, or to any other node if node is "".
func (c *Client) Transfer(ctx context.Context, node string) error {
	v, err := c.LeaderView(ctx)
	if err != nil {
		return err
	}
	return c.sendMemberRequest(ctx, memberRequest{Verb: "transfer", Member: member{Node: node, From: v.Leader}})
}

// Drain moves all connectors off a node and keeps new ones from being assigned to it, until
// Drain is called with on=false.
func (c *Client) Drain(ctx context.Context, node string, on bool) error {
	return c.sendMemberRequest(ctx, memberRequest{Verb: "drain", Member: member{Node: node, On: on}})
}

// Finalize enables the features of this release, after which no node can be downgraded. It
// fails if any node runs an older release or is unreachable.
func (c *Client) Finalize(ctx context.Context) error {
	v, err := c.LeaderView(ctx)
	if err == nil {
		err = v.checkLeaderRelease()
	}
	if err == nil {
		err = c.sendMemberRequest(ctx, memberRequest{Verb: "finalize"})
	}
	if err == nil {
		v, err = c.LeaderView(ctx)
	}
	if err == nil && v.Level < offsets.Newest { // a node with an older release became the leader
		err = oldReleaseError(fmt.Sprintf("node %s runs an older release; upgrade it, and retry", v.Leader))
	}
	return err
}

func (c *Client) sendMemberRequest(ctx context.Context, o memberRequest) error {
	_, err := callCluster[nothing](ctx, c, "order", o)
	return err
}

// callCluster sends a request to the first node that responds.
func callCluster[Out, In any](ctx context.Context, c *Client, name string, in In) (Out, error) {
	return callAnyNode(ctx, c, func(ctx context.Context, node string) (Out, error) {
		return call[In, Out](ctx, c.calls, node, name, in)
	})
}

// callAnyNode tries the nodes in turn, starting with the client's own, until one responds or
// ctx is done. Each attempt has a timeout, so that one node cannot use up the deadline.
func callAnyNode[Out any](ctx context.Context, c *Client, attempt func(ctx context.Context, node string) (Out, error)) (out Out, err error) {
	// lastErr is the error from the last complete pass over the nodes. It is reported if ctx is
	// cancelled, because it explains why the calls failed.
	var lastErr error
	for {
		var errs []error
		permanent := true
		for _, node := range c.nodesInCallOrder() {
			out, err = callWithTimeout(ctx, 4*c.cfg.Timing.Call, node, attempt)
			if err == nil || !isRetryable(err) {
				return out, err
			}
			errs = append(errs, err)
			permanent = permanent && isConfigError(err)
		}
		err = errors.Join(errs...)
		switch {
		case permanent:
			return out, err
		case deadline.Err(ctx) != nil && lastErr != nil:
			<-ctx.Done() // its timer may not have fired yet
			return out, fmt.Errorf("%w: %w", context.Cause(ctx), lastErr)
		case retry.Sleep(ctx, retryPause) != nil:
			return out, err
		}
		lastErr = err
	}
}

func callWithTimeout[Out any](ctx context.Context, limit time.Duration, node string, attempt func(ctx context.Context, node string) (Out, error)) (Out, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return attempt(ctx, node)
}

// nodesInCallOrder returns the configured nodes, with the client's own node first.
func (c *Client) nodesInCallOrder() []string {
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(c.cfg.Peers)), func(id string) bool { return id == c.cfg.NodeID })
	return append([]string{c.cfg.NodeID}, others...)
}

// isConfigError reports whether err is caused by a misconfiguration, which retrying cannot fix.
func isConfigError(err error) bool {
	return slices.ContainsFunc([]error{ErrCertificate, ErrInsecure, ErrOtherCluster, ErrOtherNode}, func(one error) bool { return errors.Is(err, one) })
}

// memberRequest is an operator's request to change the cluster, such as a join or a drain.
type memberRequest struct {
	Verb   string `json:"verb"`
	Member member `json:"member"`
}

// memberHandlers returns the leader's handler for each memberRequest verb. The handlers must be
// idempotent.
func memberHandlers() map[string]callHandler[member, nothing] {
	return map[string]callHandler[member, nothing]{
		"join": (*Node).serveJoin, "remove": (*Node).serveRemove, "transfer": (*Node).serveTransfer, "drain": (*Node).serveDrain,
		"finalize": (*Node).serveFinalize,
	}
}

// serveOrder forwards a client's memberRequest to the leader.
func (n *Node) serveOrder(ctx context.Context, o memberRequest) (nothing, error) {
	serve, known := memberHandlers()[o.Verb]
	if !known {
		return nothing{}, fmt.Errorf("unknown cluster operation %.40q", o.Verb)
	}
	return forwardToLeader(o.Verb, serve)(n, ctx, o.Member)
}

// forwardToLeader returns a handler that calls the leader on behalf of a client. It adds a timeout
// because the client's request carries none.
func forwardToLeader[In, Out any](name string, serve callHandler[In, Out]) callHandler[In, Out] {
	return func(n *Node, ctx context.Context, in In) (Out, error) {
		ctx, cancel := context.WithTimeout(ctx, memberTimeout)
		defer cancel()
		return callLeader(ctx, n, name, serve, in)
	}
}

// serveLook returns the cluster status to a command-line client. Any node can serve the
// request.
func (n *Node) serveLook(ctx context.Context, _ nothing) (View, error) { return n.View(ctx), nil }

// CertificateValidUntil returns when the certificate in the client's configuration expires, or
// the zero time without TLS.
func (c *Client) CertificateValidUntil() time.Time { return c.wire.ValidUntil() }
