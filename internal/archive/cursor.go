package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
)

// Cursor reads the complete transactions of one chain. It is not safe for concurrent use.
type Cursor struct {
	ctx     context.Context //nolint:containedctx // downloads outlive a call of Next
	cancel  context.CancelFunc
	chain   *chainReader
	pending *future[[]Event] // uses chain until it is done
	header  Header
	err     error
}

// Read returns a cursor that begins at a transaction boundary at or before from, in the newest chain
// that has a transaction after from. Without one, it returns [ErrNotArchived], [ErrAmbiguous] or a
// [*GapError]. The context applies only to this call.
func (a *Archive) Read(ctx context.Context, from event.Position) (*Cursor, error) {
	return a.ReadPreferring(ctx, from, nil)
}

// ReadPreferring is like [Archive.Read], but chooses an older chain of the same timeline if that
// lacks fewer tables. countMissing may be nil.
func (a *Archive) ReadPreferring(ctx context.Context, from event.Position, countMissing func(Origin) int) (*Cursor, error) {
	p, err := parsePoint(from)
	if err != nil {
		return nil, err
	}
	c := &Cursor{}
	c.ctx, c.cancel = context.WithCancel(context.WithoutCancel(ctx))
	detach := context.AfterFunc(ctx, c.cancel)
	open := func(catalog *Catalog) (err error) {
		c.chain, err = catalog.openChain(c.ctx, p, countMissing)
		return err
	}
	if cached := a.cache.takeCatalog(p); cached == nil || open(cached) != nil {
		err = a.withCatalog(ctx, nil, open)
	}
	if !detach() {
		err = ctx.Err()
	}
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	c.header = c.chain.entry.Header
	return c, nil
}

// Segment returns the segment of the last events, or the first segment before any. The first
// segment's Start and File describe the point at which the cursor begins.
func (c *Cursor) Segment() Header { return c.header }

// Next returns the next events, which are valid until the next call. It returns io.EOF at the last
// readable boundary of the chain; [Archive.Read] then finds the next chain or reports a gap.
// If ctx ends, the call can be repeated. Every other error is final.
func (c *Cursor) Next(ctx context.Context) ([]Event, error) {
	if c.err != nil {
		return nil, c.err
	}
	if c.pending == nil {
		c.pending = startFuture(c.ctx, c.chain.next)
	}
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-c.pending.done:
	}
	events := c.pending.value
	if c.err, c.pending = c.pending.err, nil; c.err == nil {
		c.header = c.chain.entry.Header
	}
	if errors.Is(c.err, ErrUnavailable) && errors.Is(c.err, io.EOF) { // a closed connection is not the chain's end
		c.err = fmt.Errorf("%w: connection closed after segment %s", ErrUnavailable, c.header.Name)
	}
	return events, c.err
}

// End returns the position for the next Read, including any [Header.Skipped] that follows. It is
// valid after Next has returned io.EOF.
func (c *Cursor) End() event.Position {
	p := c.chain.reached
	for _, r := range c.chain.catalog.runs {
		if r.first.skipsFrom(p) {
			p = p.advance(r.first.start)
		}
	}
	return p.Position
}

// Close ends the downloads and waits for them.
func (c *Cursor) Close() error {
	c.cancel()
	if c.pending != nil {
		<-c.pending.done
	}
	if c.chain != nil {
		c.chain.close()
	}
	c.chain, c.pending, c.err = nil, nil, fs.ErrClosed
	return nil
}

// future is the result of a goroutine. It is valid once done is closed.
type future[T any] struct {
	done  chan struct{}
	value T
	err   error
}

func startFuture[T any](ctx context.Context, call func(context.Context) (T, error)) *future[T] {
	f := &future[T]{done: make(chan struct{})}
	go func() {
		defer close(f.done)
		defer panics.Recover(ctx, &f.err)
		f.value, f.err = call(ctx)
	}()
	return f
}

// chainReader follows a chain by segment name, also beyond the catalog.
type chainReader struct {
	catalog  *Catalog
	run      *run
	segment  *Segment
	entry    entry
	prefetch *future[*Segment]

	events []Event // decoded and not yet returned
	index  uint64  // the number of events[0] in the segment
	skip   uint64  // the number of events in the segment that precede the start
	ending uint64  // the index of the last segment that is known to end a transaction

	from, reached point
	pastReached   bool // events after reached were returned
}

func (c *Catalog) openChain(ctx context.Context, p point, countMissing func(Origin) int) (*chainReader, error) {
	p, err := c.resolve(ctx, p)
	if err != nil {
		return nil, err
	}
	r := &chainReader{catalog: c, from: p, reached: p}
	if r.run, err = c.chooseRun(p); err != nil {
		return nil, err
	}
	if countMissing != nil {
		r.run = c.findMostComplete(r.run, p, countMissing)
	}
	e, skip, err := c.findStart(ctx, r.run, p)
	if err != nil {
		return nil, err
	}
	if skip {
		// A transaction does not span files, so the next segment begins in the same one.
		next, err := c.archive.loadEntry(ctx, e.Name.successor())
		if err != nil {
			return nil, err
		}
		r.skip, e.Start, e.File, e.Continues = e.Complete, e.End, next.File, false
	}
	r.startPrefetch(ctx, e.Name)
	if err := r.openNext(ctx, e.Name); err != nil {
		return nil, err
	}
	r.entry = e
	return r, nil
}

func (r *chainReader) startPrefetch(ctx context.Context, name Name) {
	a := r.catalog.archive
	r.prefetch = startFuture(ctx, func(ctx context.Context) (*Segment, error) { return a.OpenSegment(ctx, name) })
}

// openNext makes the prefetched segment the current one.
func (r *chainReader) openNext(ctx context.Context, name Name) error {
	a := r.catalog.archive
	<-r.prefetch.done
	s, err := r.prefetch.value, r.prefetch.err
	r.prefetch = nil
	r.close()
	if err != nil { // it may have been uploaded since
		s, err = a.OpenSegment(ctx, name)
	}
	var e entry
	if err == nil {
		r.segment = s
		e, err = parseEntry(s.Header())
	}
	if err != nil {
		r.close()
		a.cache.recordFailure(name, err)
		return err
	}
	r.entry, r.index = e.withRun(r.run), 0
	if e.Complete == 0 { // a boundary can advance without an event
		r.reached = r.reached.advance(r.entry.end)
	}
	r.startPrefetch(ctx, name.successor())
	return nil
}

func (r *chainReader) close() {
	if r.segment != nil {
		_ = r.segment.Close()
	}
	if r.prefetch != nil {
		<-r.prefetch.done
		if r.prefetch.err == nil {
			_ = r.prefetch.value.Close()
		}
	}
	r.segment, r.prefetch = nil, nil
}

func (r *chainReader) next(ctx context.Context) ([]Event, error) {
	events, err := r.readEvents(ctx)
	if !isUnreadable(err) {
		return events, err
	}
	a := r.catalog.archive
	if !r.pastReached && !r.from.covers(r.reached) {
		if r.reached.covers(r.run.last.end) {
			a.cache.keepCatalog(r.catalog, r.reached)
		}
		return nil, io.EOF
	}
	reached := r.reached
	reached.scope = scope{} // each catalog has its own numbers
	if err := a.withCatalog(ctx, nil, func(c *Catalog) error {
		p, err := c.resolve(ctx, reached)
		if err == nil {
			_, err = c.chooseRun(p)
		}
		return err
	}); err != nil {
		return nil, err
	}
	// The cause is not wrapped, because it would make the error final.
	return nil, fmt.Errorf("%w: a retry reads the same transactions from another segment: %w", ErrUnavailable, problem.Quote(err))
}

// readEvents returns events from one side of the segment's last boundary.
func (r *chainReader) readEvents(ctx context.Context) ([]Event, error) {
	for {
		if err := r.decode(ctx); err != nil {
			return nil, err
		}
		count := uint64(len(r.events))
		if r.index < r.entry.Complete {
			count = min(count, r.entry.Complete-r.index)
		} else if err := r.findEnding(ctx); err != nil {
			return nil, err
		}
		events := r.events[:count:count]
		r.events, r.index = r.events[count:], r.index+count
		if r.index <= r.skip {
			continue
		}
		if r.pastReached = r.index != r.entry.Complete; !r.pastReached {
			r.reached = r.reached.advance(r.entry.end)
		}
		return events, nil
	}
}

// decode fills r.events if it is empty.
func (r *chainReader) decode(ctx context.Context) (err error) {
	for len(r.events) == 0 && err == nil {
		r.events, err = r.segment.Next()
		if errors.Is(err, io.EOF) {
			r.skip, err = 0, r.openNext(ctx, r.entry.Name.successor())
		} else {
			r.catalog.archive.cache.recordFailure(r.entry.Name, err)
		}
	}
	return err
}

// findEnding checks that the transaction at the end of the current segment is stored completely.
func (r *chainReader) findEnding(ctx context.Context) error {
	name := r.entry.Name.successor()
	if r.ending >= name.Index {
		return nil
	}
	<-r.prefetch.done
	if r.prefetch.err == nil && r.prefetch.value.Header().Complete > 0 {
		r.ending = name.Index
		return nil
	}
	if err := r.prefetch.err; errors.Is(err, ErrDamaged) { // the header alone may be intact
		r.catalog.archive.cache.recordFailure(name, err)
		return err
	}
	for ; ; name = name.successor() {
		// A cached header would hide that the segment was deleted.
		h, err := r.catalog.archive.ReadHeader(ctx, name)
		if err != nil {
			r.catalog.archive.cache.recordFailure(name, err)
			return err
		}
		if h.Complete > 0 {
			r.ending = name.Index
			return nil
		}
	}
}
