package archiver

import (
	"cmp"
	"errors"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
)

// State is the condition of an archiver.
type State string

// The states. The archiver leaves each of them by itself once the cause is gone.
const (
	Starting  State = "starting"
	Archiving State = "archiving"
	Retrying  State = "retrying" // the server, the store or the cluster is unavailable
	Full      State = "full"     // a size limit is reached
	Failed    State = "failed"   // the error probably needs an operator
)

// Status describes an archiver and its archive. It contains no secrets or row values.
type Status struct {
	State State
	Err   error
	// From and To are the ends of the newest range without a gap. Oldest and Newest are their times.
	From, To       event.Position
	Oldest, Newest time.Time
	// File is a file of the server before which the connector needs nothing that is not archived.
	// It is "" if that is not verified.
	File           string
	Server         string // the server that File belongs to, if the connector has a list
	Listed         bool   // Bytes, Segments and Gaps are known
	Bytes          int64
	Segments, Gaps int
	LagSeconds     float64 // -1 if unknown
	// PositionLost means that neither the archive nor the server has a needed part of the binlog.
	PositionLost bool
	// Abandoned has a warning for each earlier store whose segments are not in the current one.
	Abandoned []event.Finding
	// Stable means that the archiver has stored a transaction, or has caught up with the server.
	Stable bool
}

// Status returns the current status, or nil if there is nothing to archive.
func (a *Archiver) Status() *Status {
	t := &a.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.disabled {
		return nil
	}
	s := t.status
	if s.PositionLost {
		s.Err = cmp.Or(s.Err, t.repairable)
	}
	s.Err = cmp.Or(s.Err, t.expiryErr)
	if t.covered {
		s.File = t.end.File
	}
	switch lag := time.Since(cmp.Or(t.readUpTo, s.Newest)); {
	case t.readUpTo.IsZero() && s.Newest.IsZero():
		s.LagSeconds = -1
	case !t.idle || lag > 3*heartbeat:
		s.LagSeconds = max(lag.Seconds(), 0)
	}
	if s.Newest.Before(s.Oldest) { // the range has no transaction yet
		s.Newest = s.Oldest
	}
	return &s
}

// Frontier returns the position after which the connector depends on the server's binlog. It
// returns false until the first listing of the archive has succeeded or failed.
func (a *Archiver) Frontier() (pos event.Position, known bool) {
	stored, needed := a.connector.Stored().State.Position, a.needed()
	a.tracker.update(func(t *tracker) {
		known = t.disabled || t.status.Listed || t.status.Err != nil
		if !t.disabled {
			pos = t.frontier
		}
	})
	if pos.IsZero() || needed.IsZero() || (reached(needed, pos) && !reached(pos, needed)) {
		return stored, known
	}
	return pos, known
}

// ReadError returns the reason why all or part of the archive cannot be read, or nil.
func (a *Archiver) ReadError() error {
	t := &a.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.disabled:
		return nil
	case !t.status.Listed || errors.Is(t.status.Err, archive.ErrUnavailable):
		return t.status.Err
	}
	return t.repairable
}

var errNoProgress = problem.New("archive.failed", "it waits for a response of the database or the store")

// tracker maintains the status between listings.
type tracker struct {
	log          *zap.Logger
	started      time.Time
	task, expiry *stall.Task // set before the archiver's goroutines start

	mu         sync.Mutex // guards the remaining fields
	status     Status
	disabled   bool
	expiryErr  error
	repairable error // the last gap that a restored key or segment would close
	frontier   event.Position
	listed     time.Time
	unlisted   []storedSegment // stored since the last listing began
	lastListed archive.Name    // a listing may count this segment before its upload returns
	logged     map[string]loggedText
	readUpTo   time.Time // the archiver has read the transactions that were committed before then
	idle       bool

	// These fields describe the current chain.
	chain    archive.ChainID // zero until its first upload
	end      event.Position  // its stored end
	covered  bool            // the needed position leads to it without a gap
	detached bool            // it may not continue the head, so its first segment may change the gaps
	healthy  bool            // it has stored a transaction, or all that the server has
	uploaded bool
}

type storedSegment struct {
	name archive.Name
	size int64
}

type loggedText struct {
	text string
	at   time.Time
}

// update calls f with the lock held.
func (t *tracker) update(f func(*tracker)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f(t)
}

func (t *tracker) requestListing() { t.update(func(t *tracker) { t.listed = time.Time{} }) }

func (t *tracker) isCovered() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.covered
}

// shouldLog limits the messages of one kind to one in ten minutes, unless their text changes.
func (t *tracker) shouldLog(kind, text string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if last := t.logged[kind]; last.text == text && time.Since(last.at) < 10*time.Minute {
		return false
	}
	t.logged[kind] = loggedText{text, time.Now()}
	return true
}

func (t *tracker) beginChain(start *location, inList bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.status.Server = ""
	if inList {
		t.status.Server = start.server.Endpoint.String()
	}
	t.chain, t.end, t.detached = archive.ChainID{}, start.Position, start.String() != t.status.To.String()
}

func (t *tracker) endAttempt() (healthy, uploaded bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	healthy, uploaded = t.healthy, t.uploaded
	t.covered, t.healthy, t.uploaded, t.idle = false, false, false, false
	return healthy, uploaded
}

func (t *tracker) fail(state State, err error) {
	t.task.Report(err)
	t.update(func(t *tracker) { t.status.State, t.status.Err, t.idle = state, err, false })
	if t.shouldLog("failure", string(state)) {
		t.log.Warn("the binlog is not being archived", zap.String("state", string(state)), zap.Error(err))
	}
}

// clearFailure is called with the lock held.
func (t *tracker) clearFailure() {
	if _, warned := t.logged["failure"]; warned {
		t.log.Info("archiving has resumed")
		delete(t.logged, "failure")
	}
	t.status.State, t.status.Err = Archiving, nil
	t.task.Advance(errNoProgress)
}

// addProgress records how far the dump has been read. Reading alone does not end a failure,
// because the next upload may fail again.
func (t *tracker) addProgress(committed time.Time, idle, flushed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	// A busy server is never idle, but a transaction from after the start follows any event that
	// crashed an earlier process. Times far ahead come from SET TIMESTAMP or a wrong clock.
	caughtUp := committed.After(t.started) && time.Until(committed) < 5*time.Second
	t.status.Stable = t.status.Stable || idle || caughtUp
	if idle && flushed && t.status.State != Full {
		t.healthy = true
		t.clearFailure()
	}
	if t.status.Err != nil {
		return
	}
	t.task.Advance(errNoProgress)
	t.status.State, t.idle = Archiving, idle
	if idle {
		committed = time.Now()
	}
	t.readUpTo = cmp.Or(committed, t.readUpTo)
}

func (t *tracker) addSegment(h archive.Header, size int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &t.status
	t.unlisted = append(t.unlisted, storedSegment{h.Name, size})
	if h.Name != t.lastListed {
		s.Bytes, s.Segments = s.Bytes+size, s.Segments+1
	}
	if s.From.IsZero() {
		s.From = h.Start
	}
	s.To, s.Oldest, s.Newest = h.End, cmp.Or(s.Oldest, h.Earliest), cmp.Or(h.Latest, s.Newest)
	if !h.Earliest.IsZero() && h.Latest.Before(s.Oldest) { // Oldest was the time of an upload
		s.Oldest = h.Earliest
	}
	t.chain, t.end, t.uploaded, t.healthy = h.Name.Chain, h.End, true, t.healthy || !h.Latest.IsZero()
	s.Stable = s.Stable || t.healthy
	if t.covered {
		t.frontier = h.End
	}
	if t.detached {
		t.detached, t.listed = false, time.Time{}
	}
	if t.healthy || s.State == Full {
		t.clearFailure()
	}
}

// setListing replaces the totals with those of a listing and of the segments that it missed.
func (t *tracker) setListing(catalog *archive.Catalog, v view) {
	gaps := len(catalog.Gaps())
	oldest, _ := catalog.Oldest()
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &t.status
	s.Listed, s.Bytes, s.Segments, s.Gaps = true, catalog.Bytes(), catalog.Segments(), gaps
	s.From, s.Oldest = oldest.Start, time.Time{}
	if spans := catalog.Spans(); len(spans) > 0 {
		s.Oldest, _ = spans[len(spans)-1].Times()
	}
	t.listed, t.lastListed, t.repairable = time.Now(), catalog.LastName(), nil
	for _, gap := range catalog.Gaps() {
		if gap.Err != nil {
			t.repairable = gap
		}
	}
	for _, segment := range t.unlisted {
		if !catalog.Has(segment.name) {
			s.Bytes, s.Segments = s.Bytes+segment.size, s.Segments+1
			if segment.name.Index == 0 {
				t.listed = time.Time{}
			}
		}
	}
	if len(t.unlisted) == 0 && v.head != nil {
		s.To, s.Newest = v.head.End, cmp.Or(v.head.Latest, s.Newest, v.head.Written)
	}
	if !t.covered {
		t.frontier = v.frontier.Position
	}
}

// setCoverage records whether the frontier of a listing leads to the current chain.
func (t *tracker) setCoverage(frontier event.Position, covered bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.covered, t.status.PositionLost, t.frontier = covered, !covered, frontier
	if covered {
		t.frontier = t.end
	}
}
