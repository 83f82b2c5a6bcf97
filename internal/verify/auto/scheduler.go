package auto

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/internal/base/panics"
	"cdcd/internal/base/throttle"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/problem/stall"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

const (
	// pollInterval is how often a scheduler with work looks for new causes.
	pollInterval = time.Second
	// surveyInterval is the maximum age of a survey, because a new table changes no mark.
	surveyInterval = 30 * time.Second
	// unwindTimeout limits the wait for a run's goroutines after a panic.
	unwindTimeout = 10 * time.Second
)

// Config holds the dependencies of a [Scheduler].
type Config struct {
	Host

	Connector string
	Policy    repair.Policy
	Reroutes  bool // a transform or the naming strategy may give several tables one topic
	Marks     *mark.Recorder
	Throttle  *throttle.Limiter // that of the snapshots
	Logger    *zap.Logger
	Metrics   Metrics

	Barrier func(context.Context, repair.BarrierRequest) (repair.BarrierResponse, error)
	Repair  func(context.Context, repair.Request) (repair.Response, error)
	History func(context.Context) ([]*schema.Table, error)
	// LagSeconds may overestimate the lag, as on a delayed replica.
	LagSeconds func() float64
	// IsKeyedDelayed reports whether a repair by key needs an operator. It may be nil.
	IsKeyedDelayed func() bool
}

// Session holds the dependencies that change with each of the connector's sessions.
type Session struct {
	// LoadConfig returns the configuration with current credentials, and the session's key encoding.
	LoadConfig func() (config.Config, error)
	ProducerID func() int64
	// OmittedRows means that the initial snapshot omitted tables that the current configuration may include.
	OmittedRows bool
}

// attachment is a session in which the connector's marks and tables are known.
type attachment struct {
	Session

	ended   chan struct{}
	stalled bool // set before ended is closed
}

// Scheduler verifies the outputs of one connector, one at a time. It is safe for concurrent use.
type Scheduler struct {
	cfg      Config
	wake     chan struct{}
	attached atomic.Pointer[attachment]
	surveyed atomic.Pointer[survey]
	progress atomic.Pointer[status.VerificationProgress] // nil between runs
	tables   changeWatch
	failures failures

	mu           sync.Mutex                // serializes the changes of notes, and guards reconsidered
	reconsidered map[mark.Output]time.Time // the last calls of Reconsider
}

// New returns a scheduler that is not running yet.
func New(cfg Config) *Scheduler {
	const identityLength = 12 // it is stored for each output
	cfg.Identity = cfg.Identity[:min(len(cfg.Identity), identityLength)]
	return &Scheduler{cfg: cfg, wake: make(chan struct{}, 1), reconsidered: map[mark.Output]time.Time{}}
}

// Attach allows runs until detach is called. That interrupts the current run, but does not wait for it.
// Its argument reports that the write of a repair has ended the session.
func (s *Scheduler) Attach(session Session) (detach func(stalled bool)) {
	a := &attachment{Session: session, ended: make(chan struct{})}
	s.attached.Store(a)
	s.notify()
	return func(stalled bool) {
		s.attached.Store(nil)
		a.stalled = stalled
		close(a.ended)
	}
}

func (s *Scheduler) notify() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// load returns the record of an output.
func (s *Scheduler) load(o mark.Output) record {
	stored := note.Verification.Of(o)
	r, err := parseRecord(stored.Get(s.cfg.Marks))
	if err != nil { // package note cannot check the fields
		s.cfg.Marks.Evict(stored.Name)
		r = record{}
	}
	r.Output = o
	return r
}

// KeepHandled returns the outputs whose marks a run with the current configuration could not clear, so that a
// start keeps their obstacles. The marks of the others become due, even if their configuration returns.
func (s *Scheduler) KeepHandled() map[mark.Output]bool {
	outputs := map[mark.Output]bool{}
	for o := range note.Verification.Keys(s.cfg.Marks) {
		switch h := s.load(o).Handled; {
		case h == handled{}:
		case h.Identity == s.cfg.Identity:
			outputs[o] = true
		default:
			s.update(o, func(r *record) { r.Handled = handled{} })
		}
	}
	return outputs
}

// update changes the record of an output. The change is durable before the connector's next commit.
func (s *Scheduler) update(o mark.Output, change func(*record)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.load(o)
	change(&r)
	r.store(s.cfg.Marks)
	s.notify()
}

// Run starts the verifications that are due, until ctx ends. A failure or a panic affects only one run.
func (s *Scheduler) Run(ctx context.Context) {
	s.failures.newTask = func(o mark.Output) *stall.Task { return stall.New(ctx, stall.Verification, o.String()) }
	for ctx.Err() == nil {
		if a := s.attached.Load(); a != nil {
			s.serveSession(ctx, a)
			continue
		}
		select {
		case <-ctx.Done():
		case <-s.wake:
		}
	}
}

// serveSession surveys the outputs whenever they may have changed, also during a run.
func (s *Scheduler) serveSession(ctx context.Context, a *attachment) {
	ctx, cancel := context.WithCancelCause(ctx)
	tools := toolbox{Scheduler: s, session: a.Session}
	surveyor := &surveyor{Scheduler: s}
	var active chan struct{} // closed at the end of the current run; nil between runs
	var current turn
	defer func() {
		cancel(nil)
		if active != nil {
			<-active
		}
		s.cfg.Node.queue.withdraw(s)
		tools.close()
	}()
	for {
		view, outdated := surveyor.refresh(time.Now())
		s.failures.keep(func(o mark.Output) bool { return view.willRun(o) && s.load(o).Error != "" })
		jobs := s.listJobs(ctx, view, s.cfg.Node.listStarted(s))
		if next, ok := s.cfg.Node.offer(s, jobs, active == nil, view.isObsolete); ok {
			current, active = next, s.startRun(ctx, next, &tools)
		} else if active == nil {
			tools.closeIfIdle()
		}
		var poll <-chan time.Time
		if s.cfg.Policy.IsEnabled() || outdated || view.needsPolling || active != nil || tools.isOpen() {
			poll = time.After(pollInterval)
		}
		wake := s.wake
		if active != nil { // a repair updates its record for each batch
			wake = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-a.ended:
			if a.stalled {
				cancel(errStalled)
			}
			return
		case <-active:
			surveyor.refreshOutput(current.output, time.Now())
			active = nil
		case <-wake:
		case <-poll:
		}
	}
}

func (s *Scheduler) startRun(ctx context.Context, t turn, tools *toolbox) (done chan struct{}) {
	done = make(chan struct{})
	go func() {
		defer close(done)
		defer panics.Recover(ctx, nil)
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		s.cfg.Node.queue.endTurn(t.ticket, s.execute(ctx, t, tools.verify))
	}()
	return done
}

// job is an output that is due.
type job struct {
	output  mark.Output
	trigger trigger
	due     time.Time
}

// sharesScan reports whether two jobs use the same checkpoints.
func (j job) sharesScan(other job) bool {
	return j.output == other.output && j.trigger.isBackground() == other.trigger.isBackground()
}

// listJobs returns the started jobs that are still due, and the other one that has waited longest for the
// highest trigger. It omits the outputs with an unfinished snapshot, whose comparison would be inconclusive.
func (s *Scheduler) listJobs(ctx context.Context, v *survey, started []job) (jobs []job) {
	var stream *repair.BarrierResponse
	var best job
	now := time.Now()
	for _, p := range v.plans {
		by := p.trigger(now)
		j := job{p.status.Output, by, p.due[by]}
		isStarted := slices.ContainsFunc(started, j.sharesScan)
		if by == none || (!isStarted && (by < best.trigger || (by == best.trigger && !j.due.Before(best.due)))) {
			continue
		}
		if stream == nil {
			response, err := s.cfg.Barrier(ctx, repair.BarrierRequest{}) // does not wait
			if stream = &response; err != nil || !stream.Streaming {
				return nil
			}
		}
		switch {
		case stream.IsSnapshotting(j.output):
		case isStarted:
			jobs = append(jobs, j)
		default:
			best = j
		}
	}
	if best.trigger != none {
		jobs = append(jobs, best)
	}
	return jobs
}

// isObsolete reports whether no run will resume a job whose first turn began at the given time.
func (v *survey) isObsolete(j job, first time.Time) bool {
	i, found := v.find(j.output)
	return !found || v.plans[i].due[j.trigger].IsZero() || v.plans[i].status.Time.After(first)
}
