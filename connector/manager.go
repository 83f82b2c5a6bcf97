package connector

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"cdcd/connector/incremental"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/internal/verify/repair"
	"cdcd/retry"
)

// ErrRevoked is the cancellation cause for all connectors of a node that the cluster no longer
// permits to run connectors. They stop without flushing.
var ErrRevoked = problem.New("node.revoked", "this node's permission to run connectors has expired, because the cluster leader did not renew it")

// errReplaced is the cancellation cause for a connector whose assignment to this node was
// removed or changed. Its buffered records are still delivered.
var errReplaced = errors.New("the connector's assignment to this node was removed or changed")

// Job is the assignment of a connector to this node.
type Job struct {
	Name       string
	Generation uint64 // the version of the connector's assignment to a node
	Revision   uint64 // the configuration revision
	Config     []byte // opaque data for the Manager's build function
	// HandingOver means that another node is about to take over the connector. This node does
	// not start the connector. If the connector is already running, it continues only if it
	// uses Kafka transactions. Otherwise it stops immediately, because the other node could not
	// fence it.
	HandingOver bool
}

// sameAssignment reports whether j and o have the same connector name, generation and
// configuration revision.
func (j Job) sameAssignment(o Job) bool {
	return j.Name == o.Name && j.Generation == o.Generation && j.Revision == o.Revision
}

// Run is the status of a connector that is assigned to this node, whether it is running or has
// stopped on its own.
type Run struct {
	Job
	Status
	LagSeconds       float64 // the age of the last event read; -1 unless running
	CommitLagSeconds float64 // the age of the oldest uncommitted change; 0 if there is none
	SourceBytes      uint64  // the size of the row events read by this process
	Rows             uint64  // the rows delivered by this process, including snapshot rows
	// FailingLink is the system that causes Status.Reason: "Binlog", "Registry", "Target" or
	// "Archive". It is "" if there is no error, or the cause lies elsewhere.
	FailingLink string
	// Planned reports that Status.Reason describes a normal step, such as a restart by design.
	Planned bool
	// Stable reports that the connector has caught up with the binlog or has kept committing
	// for a while, which shows that starting it does not crash the process.
	Stable bool
	// Verification is nil if the connector has no verifications.
	Verification *status.VerificationSummary
}

// Manager runs the connectors assigned to it. A failed connector does not affect the others and
// is not restarted until its job changes. The methods are safe for concurrent use.
type Manager struct {
	build      func(Job) (*Connector, error)
	newContext func() (context.Context, context.CancelCauseFunc) // creates the context for one connector
	serverIDs  serverIDs

	mu     sync.Mutex // guards the fields below
	slots  map[string]*slot
	pacer  startPacer
	closed bool
	wg     sync.WaitGroup
}

// slot holds one connector and its lifecycle state.
type slot struct {
	job       Job
	connector *Connector // nil until the build succeeds
	buildErr  error      // the error from creating the connector
	cancel    context.CancelCauseFunc
	stopping  bool // the connector was asked to stop
	done      bool // the connector has stopped
	next      *Job // the job to start after the connector stops
}

// NewManager returns a Manager that creates connectors with build. Close stops them; cancelling
// ctx does not.
func NewManager(ctx context.Context, build func(Job) (*Connector, error)) *Manager {
	newContext := func() (context.Context, context.CancelCauseFunc) {
		return context.WithCancelCause(context.WithoutCancel(ctx))
	}
	return &Manager{build: build, newContext: newContext, slots: map[string]*slot{}}
}

// Assign replaces the set of connectors that this node runs, without blocking. If granted is
// false, the node may not run any, and all connectors stop with ErrRevoked.
func (m *Manager) Assign(jobs []Job, granted bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return
	}
	cause := errReplaced
	if !granted {
		jobs, cause = nil, ErrRevoked
		m.pacer.recordRevocation(time.Now())
	}
	wanted := map[string]Job{}
	for _, j := range jobs {
		wanted[j.Name] = j
	}
	for name, s := range m.slots {
		if j, ok := wanted[name]; !ok || !s.keepsRunning(j) {
			m.replaceLocked(s, nil, cause)
		}
	}
	for _, j := range jobs {
		m.scheduleLocked(j)
	}
}

// keepsRunning reports whether the slot's connector continues unchanged under job j.
func (s *slot) keepsRunning(j Job) bool {
	if !s.job.sameAssignment(j) {
		return false
	}
	fenced := s.connector != nil && s.connector.status.fenced.Load()
	return !j.HandingOver || fenced
}

// scheduleLocked starts j's connector, or queues j until the connector's previous instance
// stops. If j.HandingOver is set, it starts nothing and drops any queued job, because another
// node will run the connector.
func (m *Manager) scheduleLocked(j Job) {
	s, ok := m.slots[j.Name]
	switch {
	case j.HandingOver && ok && s.stopping:
		s.next = nil
	case j.HandingOver, ok && !s.stopping && s.job.sameAssignment(j):
	case !ok:
		m.startLocked(j)
	default:
		m.replaceLocked(s, &j, errReplaced)
	}
}

// replaceLocked stops the slot's connector. next, if not nil, starts after it has stopped.
func (m *Manager) replaceLocked(s *slot, next *Job, cause error) {
	s.next, s.stopping = next, true
	s.cancel(cause)
	if s.done {
		m.startNextLocked(s)
	}
}

func (m *Manager) startNextLocked(s *slot) {
	delete(m.slots, s.job.Name)
	if s.connector != nil {
		s.connector.deps.Metrics.stream.resetTimes()
	}
	if s.next != nil && !m.closed {
		m.startLocked(*s.next)
	} else if s.connector != nil {
		s.connector.deps.Metrics.commits.Reset()
		s.connector.deps.Metrics.cascadingKeys.Set(0)
		s.connector.deps.Metrics.hiddenByOrigin.Set(0)
	}
}

func (m *Manager) startLocked(j Job) {
	ctx, cancel := m.newContext()
	s := &slot{job: j, cancel: cancel}
	m.slots[j.Name] = s
	s.connector, s.buildErr = m.build(j)
	later, deferred := errors.AsType[*DeferredBuildError](s.buildErr)
	if s.buildErr != nil && !deferred {
		s.done = true
		return
	}
	delay := m.pacer.reserve(time.Now())
	m.wg.Go(func() {
		if !deferred || m.retryBuild(ctx, s, later) {
			s.connector.deps.OnWait(ctx, true)
			_ = retry.Sleep(ctx, delay) // Run reports a cancellation
			s.connector.serverIDs = &m.serverIDs
			_ = s.connector.Run(ctx) // Run logs the error and records it in the status
			m.serverIDs.release(s.connector.Name())
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		s.done = true
		if s.stopping {
			m.startNextLocked(s)
		}
	})
}

// Close stops every connector and waits until they have flushed their records.
func (m *Manager) Close() {
	m.mu.Lock()
	m.closed = true
	for _, s := range m.slots {
		m.replaceLocked(s, nil, errReplaced)
	}
	m.mu.Unlock()
	m.wg.Wait()
}

// Signal sends a signal to a connector; see [Connector.Signal]. It returns ErrNotStreaming if
// the connector is not streaming.
func (m *Manager) Signal(ctx context.Context, name string, s signal.Signal) error {
	c := m.findRunning(name)
	if c == nil || !c.inbox.IsOpen() {
		return incremental.ErrNotStreaming
	}
	return c.Signal(ctx, s)
}

// Barrier sends a barrier request to a connector; see [incremental.Inbox.Barrier].
func (m *Manager) Barrier(ctx context.Context, name string, r repair.BarrierRequest) (repair.BarrierResponse, error) {
	c := m.findRunning(name)
	if c == nil {
		return repair.BarrierResponse{}, incremental.ErrNotStreaming
	}
	return c.barrier(ctx, r)
}

// Repair sends a repair request to a connector; see [incremental.Inbox.Repair].
func (m *Manager) Repair(ctx context.Context, name string, r repair.Request) (repair.Response, error) {
	c := m.findRunning(name)
	if c == nil {
		return repair.Response{}, incremental.ErrNotStreaming
	}
	return c.inbox.Repair(ctx, r)
}

// findRunning returns a connector that has started and not ended, or nil.
func (m *Manager) findRunning(name string) *Connector {
	m.mu.Lock()
	defer m.mu.Unlock()
	if slot, ok := m.slots[name]; ok && !slot.done {
		return slot.connector
	}
	return nil
}

// Runs returns the status of every job, sorted by name.
func (m *Manager) Runs() []Run {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []Run
	for _, name := range slices.Sorted(maps.Keys(m.slots)) {
		s := m.slots[name]
		r := Run{Job: s.job, Status: Status{Phase: Failed, Err: s.buildErr}, LagSeconds: -1}
		if s.isBuilding() {
			r.Phase = Starting
		}
		if c := s.connector; c != nil {
			r.Status, r.SourceBytes = c.Status(), c.deps.Metrics.sourceBytes.Load()
			r.Rows, r.FailingLink = c.deps.Metrics.activity.TotalRows(), r.findFailingLink()
			r.Verification = c.verifications.Summary()
			r.CommitLagSeconds = c.deps.Metrics.commits.Seconds()
			r.Stable = c.status.stability.IsStable(time.Now(), r.State, c.deps.Metrics.commits.HasPending())
			if r.Phase == Running {
				r.LagSeconds = c.deps.Metrics.lagSeconds()
			}
		}
		r.Planned = r.isPlanned()
		all = append(all, r)
	}
	return all
}

// DeferredBuildError is returned by the function passed to [NewManager] if creating the
// connector requires a remote service, such as a secret store. The [Manager] then calls Build
// without holding its lock, and retries while the service is unavailable.
type DeferredBuildError struct{ Build func() (*Connector, error) }

// Error returns the status text that is shown until Build has run.
func (*DeferredBuildError) Error() string { return "reading the configuration's secrets" }

// Problem implements [problem.Typed].
func (*DeferredBuildError) Problem() problem.Kind {
	return problem.Kind{Code: "secret.unavailable"}
}

// minBuildBackoff and maxBuildBackoff bound the delay between calls of Build.
const minBuildBackoff, maxBuildBackoff = time.Second, 15 * time.Second

// retryBuild creates the connector for s, and reports whether that succeeded. It retries while
// a remote service, such as a secret store, is unavailable.
func (m *Manager) retryBuild(ctx context.Context, s *slot, later *DeferredBuildError) bool {
	if ctx.Err() != nil {
		return false
	}
	backoff := retry.Backoff{Min: minBuildBackoff, Max: maxBuildBackoff}
	err := backoff.Do(ctx, func() (bool, error) {
		c, err := later.Build()
		m.mu.Lock()
		s.connector, s.buildErr = c, err
		m.mu.Unlock()
		return property.SaysAway(err), err
	})
	return err == nil
}

// isBuilding reports whether the slot's connector is still being built.
func (s *slot) isBuilding() bool { return s.connector == nil && !s.done }
