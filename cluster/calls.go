package cluster

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"go.uber.org/zap"

	"cdcd/cluster/internal/wire"
)

// maxRequestSize limits a request body, in bytes. It is large enough for a JSON-encoded raft
// command.
const maxRequestSize = 4 << 20

// maxResponseSize limits a response body, in bytes. It is large because a connector's stored
// offset may list tens of thousands of tables, and responses, unlike raft commands, are not
// compressed.
const maxResponseSize = 64 << 20

// rpcEndpoint is the client and server for calls between nodes: JSON over HTTP on the cluster
// port, with one path per call. It trusts every connection that package wire accepts.
type rpcEndpoint struct {
	client *http.Client
	server *http.Server
}

// newRPCEndpoint returns an endpoint that dials through w and serves handler.
func newRPCEndpoint(w *wire.Wire, handler http.Handler, logger *zap.Logger) *rpcEndpoint {
	dial := func(ctx context.Context, _, host string) (net.Conn, error) {
		name, _, err := net.SplitHostPort(host)
		if err != nil {
			return nil, err
		}
		node, err := hex.DecodeString(name)
		if err != nil {
			return nil, err
		}
		return w.Dial(ctx, string(node), wire.ForCalls)
	}
	return &rpcEndpoint{
		client: &http.Client{Transport: &http.Transport{DialContext: dial, MaxIdleConnsPerHost: 8, IdleConnTimeout: time.Minute}},
		server: &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: 2 * time.Minute, ErrorLog: zap.NewStdLog(logger)},
	}
}

// close aborts the calls in progress.
func (c *rpcEndpoint) close() {
	_ = c.server.Close()
	c.client.CloseIdleConnections()
}

// response is the JSON body of a call's response.
type response[Out any] struct {
	Out     Out        `json:"out"`
	Problem *wireError `json:"problem,omitempty"`
}

// callHandler serves one kind of call on a node.
type callHandler[In, Out any] func(*Node, context.Context, In) (Out, error)

// handleCall registers f as the handler of the named call.
func handleCall[In, Out any](mux *http.ServeMux, n *Node, name string, f callHandler[In, Out]) {
	mux.HandleFunc("POST /"+name, func(w http.ResponseWriter, r *http.Request) {
		var in In
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestSize)).Decode(&in); err != nil {
			http.Error(w, "cannot decode the request: "+err.Error(), http.StatusBadRequest)
			return
		}
		var a response[Out]
		var err error
		a.Out, err = f(n, r.Context(), in)
		a.Problem = encodeError(err)
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(a) // fails only if the caller has disconnected
	})
}

// call sends a request to another node. It returns ErrOutcomeUnknown if the node does not
// respond before ctx is done.
func call[In, Out any](ctx context.Context, c *rpcEndpoint, node, name string, in In) (Out, error) {
	var a response[Out]
	body, err := json.Marshal(in)
	if err != nil {
		return a.Out, err
	}
	// The node id serves as the URL's host name. It is hex-encoded because it may contain
	// characters that are invalid there.
	url := "http://" + hex.EncodeToString([]byte(node)) + "/" + name
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return a.Out, err
	}
	resp, err := c.client.Do(req)
	if err != nil {
		cause := cmp.Or(errors.Unwrap(err), err) // omits the URL, with its hex-encoded node id
		return a.Out, fmt.Errorf("%w: no response from node %s: %w", ErrOutcomeUnknown, node, cause)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 200))
		return a.Out, fmt.Errorf("node %s rejected the %s call and may be running a different cdcd version: %s; compare the releases in cdcd cluster status", node, name, bytes.TrimSpace(text))
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, maxResponseSize)).Decode(&a); err != nil {
		return a.Out, fmt.Errorf("%w: read the response from node %s: %w", ErrOutcomeUnknown, node, err)
	}
	return a.Out, a.Problem.decode()
}
