package cluster

import (
	"errors"
	"io"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"cdcd/offsets"
)

// maxPool is the number of idle connections that raft keeps per node.
const maxPool = 3

// transport adds retries to raft's NetworkTransport. That type detects a closed pooled
// connection only by using it, so the first calls after a peer restarts fail. Raft retries log
// replication immediately, but a failed vote request loses the election, and the next one
// starts hundreds of milliseconds later. Election calls, which are idempotent, are therefore
// retried once per pooled connection.
type transport struct{ *raft.NetworkTransport }

var (
	_ raft.Transport   = transport{}
	_ raft.WithPreVote = transport{}
)

// newTransport returns a raft transport over stream. limit is the timeout of a call once it is
// connected.
func newTransport(stream raft.StreamLayer, limit time.Duration, logger hclog.Logger) transport {
	return transport{raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: stream, Timeout: limit, Logger: logger, MaxPool: maxPool, ServerAddressProvider: idAddressProvider{},
	})}
}

// limitEntries drops the last entries of an oversized AppendEntries request. On a slow link
// such a request would always time out, and raft would retry it forever. Raft sends the dropped
// entries in its next request.
func limitEntries(args *raft.AppendEntriesRequest) {
	size := 0
	for i, e := range args.Entries {
		if size += len(e.Data); size > offsets.MaxEntry && i > 0 {
			args.Entries = args.Entries[:i]
			return
		}
	}
}

// AppendEntries sends entries to a node.
func (t transport) AppendEntries(id raft.ServerID, at raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	limitEntries(args)
	return t.NetworkTransport.AppendEntries(id, at, args, resp)
}

// AppendEntriesPipeline opens a pipeline that sends entries to a node without waiting for each
// response.
func (t transport) AppendEntriesPipeline(id raft.ServerID, at raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, at)
	if err != nil {
		return nil, err
	}
	p := &pipeline{AppendPipeline: inner, responses: make(chan raft.AppendFuture, maxUnreadResponses), closed: make(chan struct{})}
	p.forwarder.Go(p.forwardResponses)
	return p, nil
}

// maxUnreadResponses is the size of the buffer for pipelined AppendEntries responses. After
// raft stops reading responses, its send loop chooses randomly between exiting and sending one
// more request. Filling the buffer would take 64 such sends in a row, which in practice never
// happens.
const maxUnreadResponses = 64

// pipeline works around a deadlock in hashicorp/raft 1.7.3 (issue 612). When a follower rejects
// a request, raft stops reading responses, and its sender blocks forever. The follower then
// receives heartbeats but no entries, and raft cannot shut down. This wrapper keeps reading the
// responses.
//
// Disabling pipelining is not an alternative: it causes a data race on the node's address in
// raft.
type pipeline struct {
	raft.AppendPipeline
	responses chan raft.AppendFuture
	closeOnce sync.Once
	closed    chan struct{}
	forwarder sync.WaitGroup
}

func (p *pipeline) forwardResponses() {
	for {
		select {
		case f := <-p.AppendPipeline.Consumer():
			select {
			case p.responses <- f:
			case <-p.closed:
				return
			}
		case <-p.closed:
			return
		}
	}
}

// AppendEntries implements [raft.AppendPipeline].
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	limitEntries(args)
	return p.AppendPipeline.AppendEntries(args, resp)
}

// Consumer implements [raft.AppendPipeline].
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

// Close closes the pipeline. It may be called more than once.
func (p *pipeline) Close() error {
	p.closeOnce.Do(func() { close(p.closed) })
	p.forwarder.Wait()
	return p.AppendPipeline.Close()
}

// RequestVote asks a node for its vote.
func (t transport) RequestVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return retryIfClosed(func() error { return t.NetworkTransport.RequestVote(id, at, args, resp) })
}

// RequestPreVote asks a node whether it would give its vote.
func (t transport) RequestPreVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return retryIfClosed(func() error { return t.NetworkTransport.RequestPreVote(id, at, args, resp) })
}

// TimeoutNow asks a node to start an election.
func (t transport) TimeoutNow(id raft.ServerID, at raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return retryIfClosed(func() error { return t.NetworkTransport.TimeoutNow(id, at, args, resp) })
}

// retryIfClosed retries a call up to maxPool times while it fails on a closed connection.
func retryIfClosed(call func() error) error {
	err := call()
	for i := 0; i < maxPool && isClosed(err); i++ {
		err = call()
	}
	return err
}

// isClosed reports whether err means that the peer closed the connection. It also checks the
// error text, because the decoder formats errors instead of wrapping them.
func isClosed(err error) bool {
	for _, closed := range []error{io.EOF, syscall.ECONNRESET, syscall.EPIPE} {
		if errors.Is(err, closed) || (err != nil && strings.HasSuffix(err.Error(), closed.Error())) {
			return true
		}
	}
	return false
}
