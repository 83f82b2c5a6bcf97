package incremental

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"cdcd/binlog"
	"cdcd/connector/internal/jobs"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/position/errant"
	"cdcd/internal/problem"
	"cdcd/internal/server"
	"cdcd/internal/verify/repair"
	"cdcd/retry"
	"cdcd/source"
)

// requestTimeout limits a barrier or a repair. It is shorter than the cluster's timeout, and longer than
// the server's heartbeat period: only a heartbeat moves an idle stream into a new binlog file.
const requestTimeout = 7 * time.Second

// requestError adds one of the errors of [Inbox.Send] to an error, but not its text, which is about
// signals.
type requestError struct {
	error
	sentinel error
}

func (e requestError) Unwrap() []error { return []error{e.sentinel} }

// Problem keeps the code of the cause, which errors.Is must not find.
func (e requestError) Problem() problem.Kind { return problem.Kind{Code: problem.Of(e.error).Code} }

// requestHandler executes barriers and repairs for one [Stream], on the callers' goroutines.
type requestHandler struct {
	stream *Stream
	login  source.Config
	server source.ServerInfo
	repair repairOptions
	conns  requestConns
}

// pendingBarrier is a request that waits for the stream. Only the stream's goroutine modifies it.
type pendingBarrier struct {
	item      pipeline.Barrier
	position  event.Position // zero until it is known
	abandoned <-chan struct{}
	repair    *repairJob            // nil for a plain barrier
	passed    chan<- event.Position // if not nil, it receives the stream's position, and item is not emitted
}

// Barrier executes a barrier request. The last argument returns the connector's committed state.
func (b *Inbox) Barrier(ctx context.Context, r repair.BarrierRequest, committed func() event.State) (response repair.BarrierResponse, err error) {
	response.Position, response.Protocol = r.Position, repair.Protocol
	h := b.handler.Load()
	if h != nil && r.Wait {
		response.Position, response.Reached, err = h.awaitPosition(ctx, r.Position)
	}
	sameStream := h != nil && h == b.handler.Load()
	if response.Streaming = response.Reached || sameStream; response.Streaming {
		response.Server = net.JoinHostPort(h.login.Host, strconv.Itoa(int(h.login.Port)))
		response.ServerID, response.Instance = h.server.ServerID, h.server.Instance
	}
	state := committed()
	response.Snapshots = unfinishedSnapshots(state)
	if state.Signals != nil {
		for _, t := range state.Signals.Suspended {
			response.Suspended = append(response.Suspended, repair.Snapshot{Table: t.ID, Contract: t.Contract})
		}
	}
	if jobs.HasReceipt(state.Signals, r.Release) {
		b.requestRelease(r.Release)
	}
	return response, err
}

func unfinishedSnapshots(s event.State) (all []repair.Snapshot) {
	if s.Snapshot != nil {
		for _, t := range s.Snapshot.Tables {
			if !t.IsComplete() {
				all = append(all, repair.Snapshot{Table: t.ID})
			}
		}
	}
	if s.Signals == nil {
		return all
	}
	for _, t := range s.Signals.Tables {
		all = append(all, repair.Snapshot{Table: t.ID, Contract: t.Contract})
	}
	for _, b := range s.Signals.Blocking {
		for _, t := range b.Tables {
			all = append(all, repair.Snapshot{Table: t.ID, Contract: b.Contract})
		}
	}
	for _, b := range s.Signals.Backfill {
		all = append(all, repair.Snapshot{Table: b.Table, Contract: b.Contract})
	}
	return all
}

func (h *requestHandler) awaitPosition(ctx context.Context, position event.Position) (_ event.Position, reached bool, err error) {
	ctx, cancel := h.requestContext(ctx)
	defer cancel()
	if position, err = h.resolvePosition(ctx, position); err != nil {
		return position, false, err
	}
	b := newPendingBarrier(ctx, nil)
	h.stream.postTask(ctx, func() { h.stream.barriers = append(h.stream.barriers, b) })
	return position, h.awaitCommit(ctx, b, position) == nil, nil
}

// AwaitVisible returns when queries see the transactions that the stream has read, which the server sends
// before it commits them. reached is a position that the stream has passed. MySQL without GTIDs cannot
// report visibility, so AwaitVisible then returns at once.
func (b *Inbox) AwaitVisible(ctx context.Context, reached event.Position) error {
	h := b.handler.Load()
	if h == nil {
		return ErrBusy
	}
	if !h.server.TracksSnapshots() {
		return nil
	}
	ctx, cancel := h.requestContext(ctx)
	defer cancel()
	passed := make(chan event.Position, 1)
	boundary := &pendingBarrier{position: reached, abandoned: ctx.Done(), passed: passed}
	h.stream.postTask(ctx, func() { h.stream.barriers = append(h.stream.barriers, boundary) })
	var err error
	select {
	case streamed := <-passed:
		err = h.conns.use(ctx, func(s *source.Server) error { return h.awaitVisibleOn(ctx, s, streamed) })
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err != nil {
		return requestError{fmt.Errorf("cannot confirm that the server has committed the streamed transactions: %w", err), ErrBusy}
	}
	return nil
}

func (h *requestHandler) awaitVisibleOn(ctx context.Context, s *source.Server, streamed event.Position) error {
	if h.server.Flavor == event.MySQL {
		return source.CheckExecuted(ctx, s, h.server, errant.Required(streamed, h.server.ServerID), false)
	}
	backoff := retry.Backoff{Min: 10 * time.Millisecond, Max: time.Second}
	return backoff.Do(ctx, func() (again bool, _ error) {
		visible, err := s.SnapshotPosition(ctx) // outside a transaction, that of the last commit
		return err == nil && !binlog.Reached(visible.File, visible.Offset, streamed), err
	})
}

// resolvePosition replaces a position that is zero, or belongs to another server, with the end of the binlog.
func (h *requestHandler) resolvePosition(ctx context.Context, position event.Position) (event.Position, error) {
	if position.File != "" && position.Server == h.server.ServerID {
		return position, nil
	}
	end, err := h.queryEndAfter(ctx, func(*source.Server) error { return nil })
	if errors.Is(err, context.DeadlineExceeded) {
		err = source.ErrNoResponse
	}
	if err != nil {
		return end, requestError{fmt.Errorf("cannot query the end of the binlog: %w", err), ErrBusy}
	}
	return end, nil
}

// requestContext returns a context that ends after requestTimeout, or with the stream.
func (h *requestHandler) requestContext(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	stop := h.stream.afterClose(cancel)
	return ctx, func() { stop(); cancel() }
}

// queryEndAfter calls read with a connection, and then returns the end of the binlog.
func (h *requestHandler) queryEndAfter(ctx context.Context, read func(*source.Server) error) (end event.Position, err error) {
	err = h.conns.use(ctx, func(s *source.Server) (err error) {
		if err = read(s); err == nil {
			end, err = server.QueryBinlogEnd(ctx, s, h.server)
		}
		return err
	})
	return end, err
}

func newPendingBarrier(ctx context.Context, job *repairJob) *pendingBarrier {
	return &pendingBarrier{item: pipeline.Barrier{Done: make(chan struct{})}, abandoned: ctx.Done(), repair: job}
}

// awaitCommit sets the position of a registered barrier, and waits until the barrier is durable.
func (h *requestHandler) awaitCommit(ctx context.Context, b *pendingBarrier, position event.Position) error {
	h.stream.postTask(ctx, func() { b.position = position })
	select {
	case <-b.item.Done:
		return h.stream.inbox.flush(ctx)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// emitBarriers queues the barriers whose position the stream has reached, and drops abandoned ones.
// The last emitted item must have ended a transaction.
func (e *Stream) emitBarriers() {
	e.barriers = slices.DeleteFunc(e.barriers, func(b *pendingBarrier) bool {
		select {
		case <-b.abandoned:
			return true
		default:
		}
		if b.position.File == "" || !e.cursor.hasReached(b.position) {
			return false
		}
		if b.passed != nil {
			at := e.cursor.lastCommit.Position
			at.File, at.Offset = e.cursor.filePos.File, e.cursor.filePos.Offset
			b.passed <- at
			return true
		}
		if b.repair != nil {
			b.item.Repair = e.finishRepair(b.repair)
		}
		e.ready = append(e.ready, &b.item)
		return true
	})
}
