package incremental

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"cdcd/connector/internal/jobs"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
)

// Request is a signal from a channel other than the binlog.
type Request struct {
	signal.Signal
	// Next is the offset after the signal's record in the Kafka signal topic, or 0 for a signal
	// from a file or HTTP. If Next is 0, the Done callback runs once the signal's effect is
	// durable.
	Next int64
	Done func()
	// onError, if not nil, is called before Done if the signal was not fully applied.
	onError func(error)
	// onDropped, if not nil, is called instead of Done if a stream ended before it stored the signal.
	onDropped func()
}

// dropAfter calls onDropped when ctx ends. The stream may apply the signal only if claim, which
// cancels that call, returns true.
func (r Request) dropAfter(ctx context.Context) (claim func() bool) {
	if r.onDropped == nil {
		return func() bool { return true }
	}
	return context.AfterFunc(ctx, r.onDropped)
}

// Inbox passes signals from Kafka, a file or HTTP to the binlog stream, which applies them
// between transactions. It is kept when the connector restarts after an error.
type Inbox struct {
	// Flush, if set, waits until the state passed to Durable survives a crash.
	Flush func(context.Context) error
	// Marks receives the snapshots that end early, and those that repair a topic. It may be nil.
	Marks *mark.Recorder

	requests chan Request  // unbuffered, so that a completed send means the stream received it
	commits  chan struct{} // holds a request for a commit
	open     atomic.Bool   // a stream is receiving requests

	handler atomic.Pointer[requestHandler] // nil unless a stream is open

	mu       sync.Mutex // guards the fields below
	pending  map[uint64]Request
	releases []string // the signals whose receipts are released, but still stored
}

// NewInbox returns an empty inbox.
func NewInbox() *Inbox {
	return &Inbox{requests: make(chan Request), commits: make(chan struct{}, 1), pending: map[uint64]Request{}}
}

// IsOpen reports whether a stream is currently accepting signals.
func (b *Inbox) IsOpen() bool { return b.open.Load() }

// RequestCommit makes the stream commit its state soon, even if it is idle.
func (b *Inbox) RequestCommit() {
	select {
	case b.commits <- struct{}{}:
	default:
	}
}

// Put blocks until the stream has received r. It does not wait for the signal's effect to be
// committed.
func (b *Inbox) Put(ctx context.Context, r Request) error {
	select {
	case b.requests <- r:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// onDurable registers an applied signal with its sequence number. r.Done runs once the signal's
// effect is durable.
func (b *Inbox) onDurable(number uint64, r Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pending[number] = r
}

// onMoved registers an applied set-binlog-position signal. The caller must call done once the new
// position is stored. Until then, a new stream drops the signal.
func (b *Inbox) onMoved(number uint64, r Request) (done func()) {
	number |= 1 << 63 // exceeds every state's count, which includes the signal before the position changes
	b.onDurable(number, r)
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.pending, number)
		r.Done()
	}
}

// dropUnstored drops the signals that a previous stream applied, but that are not among the first
// taken signals, which the state of the new stream contains.
func (b *Inbox) dropUnstored(taken uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for number, r := range b.pending {
		if number <= taken {
			continue
		}
		delete(b.pending, number)
		if r.onDropped != nil {
			r.onDropped()
		}
	}
}

// Durable notifies the inbox that the connector has durably stored the signal state s. It calls
// Request.Done for each signal whose effect is included in s.
func (b *Inbox) Durable(s *event.Signals) {
	if s == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.releases = slices.DeleteFunc(b.releases, func(id string) bool { return !jobs.HasReceipt(s, id) })
	for number, r := range b.pending {
		if number <= s.Taken {
			delete(b.pending, number)
			r.Done()
		}
	}
}

// These errors describe the outcome of sending a signal.
var (
	// ErrNotStreaming means that the signal had no effect, because only a streaming connector
	// accepts signals.
	ErrNotStreaming = problem.New("request.not-streaming", "the connector is not streaming")
	// ErrBusy means that the stream did not accept the signal in time. The signal had no
	// effect.
	ErrBusy = problem.New("request.busy", "the connector did not accept the signal in time")
	// ErrUnsettled means that a signal was accepted but is not known to be durable. After a
	// crash it is either applied or lost entirely.
	ErrUnsettled = problem.New("request.unconfirmed", "the signal was accepted, but is not confirmed as stored")
	// ErrNotCaptured means that a signal was accepted, but some of the tables that it names are
	// ignored.
	ErrNotCaptured = problem.New("request.signal-refused", "the signal names tables that are not captured")
)

// Send delivers a signal and waits until its effect is durable, first waiting for the stream to
// start if necessary. If that stream ends without storing the signal, the next one receives it. Send
// returns ErrNotCaptured if some tables were ignored, and ErrBusy or ErrUnsettled if ctx ends.
func (b *Inbox) Send(ctx context.Context, s signal.Signal) error {
	for {
		if dropped, err := b.sendOnce(ctx, s); !dropped {
			return err
		}
	}
}

func (b *Inbox) sendOnce(ctx context.Context, s signal.Signal) (dropped bool, err error) {
	durable, lost := make(chan struct{}), make(chan struct{})
	var applyErr error // read only after the durable channel is closed
	r := Request{Signal: s, Done: func() { close(durable) }, onError: func(err error) { applyErr = err }, onDropped: func() { close(lost) }}
	if err := b.Put(ctx, r); err != nil {
		return false, fmt.Errorf("%w: %w", ErrBusy, err)
	}
	select {
	case <-durable:
	case <-lost:
		return true, nil
	case <-ctx.Done():
	}
	select {
	case <-durable: // even if ctx has ended too
		if err := b.flush(ctx); err != nil {
			return false, fmt.Errorf("%w: %w; it may still run, so check cdcd status before you send it again", ErrUnsettled, err)
		}
		return false, applyErr
	default:
		return false, fmt.Errorf("%w: %w; it may still run, so check cdcd status before you send it again", ErrUnsettled, context.Cause(ctx))
	}
}

func (b *Inbox) flush(ctx context.Context) error {
	if b.Flush == nil {
		return nil
	}
	return b.Flush(ctx)
}
