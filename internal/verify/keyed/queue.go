package keyed

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/verify/keyed/rowimage"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// MaxBytes limits the rows and keys of a [Queue], as measured by [rowimage.Size].
const MaxBytes = 64 << 20

// minPause separates two rounds, because each repair briefly pauses the stream.
const minPause = 100 * time.Millisecond

var (
	errTooMany = problem.New("keyed.too-large", "too many keys are waiting")
	errStopped = problem.New("keyed.interrupted", "the connector has stopped streaming")
)

// Config holds the dependencies of a [Queue].
type Config struct {
	Connector *config.Config
	Marks     *mark.Recorder
	Logger    *zap.Logger
	// Check returns an error if the daemon must not write to an output's topic without a comparison.
	Check func(o mark.Output, topic string) error
	// Recovered is called when rows that a topic has rejected are written, or an operator has ended their mark.
	Recovered func(mark.Output)
	Repair    func(context.Context, repair.Request) (repair.Response, error)
	Barrier   func(context.Context, repair.BarrierRequest) (repair.BarrierResponse, error)
}

// List holds the changes of some claimed causes of a mark.
type List struct {
	Mark    mark.Key
	Claims  int
	Table   *schema.Table
	Changes []rowimage.Change
	// Void, if not nil, is set when the stream shows that the list may be incomplete. It is read after the
	// stream has passed the end that the binlog had when the list was added.
	Void *atomic.Bool
}

// Queue repairs the lists of one session. It is safe for concurrent use.
type Queue struct {
	cfg     Config
	planner planner
	wake    chan struct{}
	rounds  Rounds

	mu     sync.Mutex // guards the fields below
	jobs   map[jobID]*job
	bytes  int
	failed map[mark.Key]bool // the marks whose last job is not finished after maxDelay
	logged map[mark.Key]time.Time
	closed bool
}

// NewQueue returns a queue that is not running yet.
func NewQueue(cfg Config) *Queue {
	return &Queue{
		cfg: cfg, planner: planner{cfg: cfg.Connector}, wake: make(chan struct{}, 1),
		jobs: map[jobID]*job{}, failed: map[mark.Key]bool{}, logged: map[mark.Key]time.Time{},
	}
}

// Add takes over the claims of a list. It does not block.
func (q *Queue) Add(l List) {
	j := &job{List: l, added: time.Now()}
	j.bytes = j.measure()
	if err := q.enqueue(j); err != nil {
		q.Abandon(l.Mark, l.Claims, err)
	}
}

// Claim marks the only output of a cause, and adds the changes that the cause consists of.
func (q *Queue) Claim(c mark.Cause, text string, t *schema.Table, changes ...rowimage.Change) {
	q.cfg.Marks.Claim(c, text, func() string { return c.Position })
	q.Add(List{Mark: mark.Key{Output: c.Outputs[0], Reason: c.Reason}, Claims: 1, Table: t, Changes: changes})
}

func (q *Queue) enqueue(j *job) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.closed:
		return errStopped
	case q.bytes+j.bytes > MaxBytes:
		return errTooMany
	}
	q.bytes += j.bytes
	if waiting := q.jobs[j.id()]; waiting != nil {
		waiting.append(j)
		j = waiting
	}
	q.jobs[j.id()] = j
	q.notify(j)
	return nil
}

// notify wakes Run for a waiting job. The caller holds q.mu.
func (q *Queue) notify(j *job) {
	if j.due.IsZero() {
		q.rounds.Request()
	}
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// Abandon leaves some claimed causes of a mark to a scan, and logs the reason at most once a minute.
func (q *Queue) Abandon(key mark.Key, claims int, reason error) {
	q.cfg.Marks.Abandon(key, claims)
	q.mu.Lock()
	defer q.mu.Unlock()
	if time.Since(q.logged[key]) >= time.Minute {
		q.logged[key] = time.Now()
		q.cfg.Logger.Info("cannot repair a topic by key; its mark needs a scan", zap.Stringer("output", key.Output), zap.String("reason", string(key.Reason)), zap.Error(reason))
	}
}

// Await waits for an attempt to repair the lists that have been added, except for rejected rows. The caller
// has seen the stream advance, so it ends the delay after a failure, such as one during a blocking snapshot.
func (q *Queue) Await(ctx context.Context) {
	q.mu.Lock()
	for _, j := range q.jobs {
		if !j.rejected {
			j.due = time.Time{}
			q.notify(j)
		}
	}
	q.mu.Unlock()
	q.rounds.Await(ctx)
}

// IsDelayed reports whether some keys cannot be written, or have waited for over a minute. q may be nil.
func (q *Queue) IsDelayed() bool {
	if q == nil {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.failed) > 0
}

// Run repairs the lists until ctx ends, and then abandons the remaining ones.
func (q *Queue) Run(ctx context.Context) {
	defer q.close()
	for {
		began := time.Now()
		due, next := q.takeDue(began)
		q.runRound(ctx, due)
		q.rounds.End()
		wake, timer := q.wake, (<-chan time.Time)(nil)
		if len(due) > 0 { // at most half the time is spent on repairs
			wake, timer = nil, time.After(max(minPause, min(time.Since(began), time.Second)))
		} else if !next.IsZero() {
			timer = time.After(time.Until(next))
		}
		select {
		case <-ctx.Done():
			return
		case <-wake:
		case <-timer:
		}
	}
}

// takeDue removes the jobs that are due, and returns the time of the next other one, or zero.
func (q *Queue) takeDue(now time.Time) (due []*job, next time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.rounds.Begin()
	for id, j := range q.jobs {
		switch {
		case !j.due.After(now):
			due = append(due, j)
			delete(q.jobs, id)
		case next.IsZero() || j.due.Before(next):
			next = j.due
		}
	}
	return due, next
}

// runRound makes one attempt for each job.
func (q *Queue) runRound(ctx context.Context, jobs []*job) {
	confirmed := false // the stream has passed the end that the binlog had at the start of the round
	for _, j := range jobs {
		began := time.Now()
		err := q.attempt(ctx, j, &confirmed)
		if _, temporary := errors.AsType[delayError](err); temporary {
			j.delay(err, time.Since(began))
			q.putBack(j)
			continue
		}
		if err == nil && len(j.keys.entries) > 0 {
			q.putBack(j)
			continue
		}
		q.finish(j, err)
	}
}

// putBack queues a job again, ahead of the lists that were added meanwhile.
func (q *Queue) putBack(j *job) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.bytes -= j.bytes
	j.bytes = j.measure()
	q.bytes += j.bytes
	if later := q.jobs[j.id()]; later != nil {
		j.append(later)
	}
	q.jobs[j.id()] = j
	if j.isDelayed() {
		q.failed[j.Mark] = true
	} else {
		delete(q.failed, j.Mark)
	}
}

func (q *Queue) finish(j *job, err error) {
	if err == nil {
		q.cfg.Marks.Settle(j.Mark, j.Claims)
		if j.wasRejected {
			q.cfg.Recovered(j.Mark.Output)
		}
	} else {
		q.Abandon(j.Mark, j.Claims, err)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.bytes -= j.bytes
	delete(q.failed, j.Mark)
}

func (q *Queue) close() {
	q.mu.Lock()
	jobs := q.jobs
	q.jobs, q.closed = nil, true
	q.mu.Unlock()
	for _, j := range jobs {
		q.finish(j, errStopped)
	}
	q.rounds.Close()
}
