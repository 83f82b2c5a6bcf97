package auto

import (
	"context"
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
	"cdcd/internal/verify"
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

	mu sync.Mutex // serializes the changes of notes
}

// New returns a scheduler that is not running yet.
func New(cfg Config) *Scheduler {
	const identityLength = 12 // it is stored for each output
	cfg.Identity = cfg.Identity[:min(len(cfg.Identity), identityLength)]
	return &Scheduler{cfg: cfg, wake: make(chan struct{}, 1)}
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

// activeRun is a run in the background.
type activeRun struct {
	job
	interrupt context.CancelFunc
	done      chan struct{}
}

// serveSession surveys the outputs whenever they may have changed, also during a run.
func (s *Scheduler) serveSession(ctx context.Context, a *attachment) {
	ctx, cancel := context.WithCancelCause(ctx)
	tools := toolbox{Scheduler: s, session: a.Session}
	surveyor := &surveyor{Scheduler: s}
	var active activeRun
	defer func() {
		cancel(nil)
		if active.done != nil {
			<-active.done
		}
		tools.close()
	}()
	for {
		view, outdated := surveyor.refresh(time.Now())
		s.failures.keep(func(o mark.Output) bool { return view.willRun(o) && s.load(o).Error != "" })
		switch next := s.chooseJob(ctx, view); {
		case active.done != nil:
			// Only the scan has checkpoints.
			if p := s.progress.Load(); next.trigger == byMark && active.trigger.isBackground() && (p == nil || p.Step == string(verify.Reading)) {
				active.interrupt()
			}
		case next.trigger != none:
			active = s.startRun(ctx, next, &tools)
		default:
			tools.closeIfIdle()
		}
		var poll <-chan time.Time
		if s.cfg.Policy.IsEnabled() || outdated || view.needsPolling || active.done != nil || tools.isOpen() {
			poll = time.After(pollInterval)
		}
		wake := s.wake
		if active.done != nil { // a repair updates its record for each batch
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
		case <-active.done:
			surveyor.refreshOutput(active.output, time.Now())
			active = activeRun{}
		case <-wake:
		case <-poll:
		}
	}
}

func (s *Scheduler) startRun(ctx context.Context, j job, tools *toolbox) activeRun {
	runCtx, interrupt := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer panics.Recover(ctx, nil)
		defer interrupt()
		release, err := s.cfg.Node.acquire(runCtx, j.trigger.isBackground())
		if err != nil {
			return
		}
		defer release()
		s.execute(runCtx, j, tools.verify)
	}()
	return activeRun{j, interrupt, done}
}
