package auto

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"cdcd/internal/base/panics"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/internal/verify"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// Metrics holds the counters of a [Scheduler].
type Metrics struct{ Runs, Keys *prometheus.CounterVec }

// The values of the labels, besides the verdicts.
const (
	failed    = "failed"
	published = "published"
	deleted   = "deleted"
)

// NewMetrics initializes the counters for runs by outcome, and for repaired keys by action.
func NewMetrics(runs, keys *prometheus.CounterVec) Metrics {
	for _, verdict := range repair.Verdicts() {
		runs.WithLabelValues(string(verdict))
	}
	runs.WithLabelValues(failed)
	keys.WithLabelValues(published)
	keys.WithLabelValues(deleted)
	return Metrics{runs, keys}
}

// run is one verification of an output.
type run struct {
	*Scheduler
	turn

	started time.Time
	before  record
	marks   []mark.Mark // at the start
	repairs bool

	task      *stall.Task
	report    *verify.Report
	wait      *status.RepairWait // set if the repair needs approval
	exempt    decide.Exempt      // describes wait
	unsettled atomic.Bool        // a batch was sent, and none has been confirmed since
	confirmed bool               // the repair has started

	// A later guard of the marks stops the repair.
	unproven, omitted mark.Serial
}

// execute calls verifyOutput, and stores the outcome unless ctx has ended. It returns true if the job needs
// another turn instead.
func (s *Scheduler) execute(ctx context.Context, t turn, verifyOutput func(context.Context, *run) error) (resumes bool) {
	j := t.job
	r := &run{Scheduler: s, turn: t, started: time.Now(), before: s.load(j.output), marks: s.cfg.Marks.MarksOf(j.output), omitted: s.cfg.Marks.Omitted(j.output)}
	r.repairs = ((s.cfg.Policy.Auto || r.before.Wait != nil) && !r.before.isHalted()) || r.before.Request.Repair
	log := s.cfg.Logger.With(zap.Stringer("output", j.output))
	r.task = stall.New(ctx, stall.Verification, j.output.String())
	defer r.task.Done()
	r.showProgress(verify.Progress{Step: verify.Waiting})
	defer s.progress.Store(nil)
	s.tables.watch(j.output.Table, time.Time{})

	var stack string
	err := panics.Supervise(r.task.Inside(ctx), unwindTimeout, func(ctx context.Context) error { return verifyOutput(ctx, r) }, func(e *panics.Error) { stack = e.Stack })
	switch stalled := r.unsettled.Load() && errors.Is(context.Cause(ctx), errStalled); {
	case err != nil && ctx.Err() != nil && !stalled:
		return false
	case errors.Is(err, verify.ErrYielded):
		log.Debug("interrupted a scan for another one")
		return true
	case verify.IsCrowded(err) && s.cfg.Node.resolveCrowding(t.ticket):
		return true
	case j.trigger == byDoubt && verify.LacksSpace(err):
		r.skip(log, err.Error())
		return false
	case err != nil:
		s.cfg.Metrics.Runs.WithLabelValues(failed).Inc()
		text := err.Error()
		if stalled {
			text = errStalled.Error()
		}
		log.Warn("a verification failed", zap.String("error", text), zap.String("stack", stack))
		s.update(j.output, func(rec *record) { r.recordFailure(rec, text, stalled) })
		s.failures.report(j.output, problem.WithoutAdvice(err))
		if verify.LacksSpace(err) && !j.trigger.isBackground() { // the queue does not know the scans of an earlier session
			verify.RemoveCheckpoints(s.cfg.Node.workDir(true), s.cfg.Connector)
		}
		if r.before.Attempts%2 == 1 && !verify.IsCrowded(err) { // a checkpoint can be the cause
			s.cfg.Node.removeFiles(s.cfg.Connector, j)
		}
		return false
	}
	v := r.report.Verified[0]
	s.cfg.Metrics.Runs.WithLabelValues(string(v.Verdict)).Inc()
	log.Info("verified a topic", zap.String("outcome", string(v.Verdict)), zap.Int64("rows", v.Rows), zap.Int64("differences", v.Differences),
		zap.Int64("repaired", v.Repaired), zap.Duration("duration", time.Since(r.started)), zap.String("reason", v.Reason))
	if r.wait != nil {
		log.Warn("a repair waits for approval", zap.String("reason", r.wait.Reason), zap.Int64("deletes", r.wait.Deletes), zap.Int64("writes", r.wait.Writes))
		if !s.isMarked(j.output) { // a wait ends with the marks
			s.cfg.Marks.Add(mark.Cause{Reason: mark.Verify, Outputs: []mark.Output{j.output}}, "a verification found outdated records")
		}
	}
	s.update(j.output, func(rec *record) { r.recordResult(rec, v.Through) })
	return false
}

// skip leaves an output unverified, with a notice instead of a failure. A retry reads only the estimates.
func (r *run) skip(log *zap.Logger, reason string) {
	if r.before.Last.Verdict != repair.Skipped {
		r.cfg.Metrics.Runs.WithLabelValues(string(repair.Skipped)).Inc()
		log.Info("skipped the verification of an unverified topic", zap.String("reason", reason))
	}
	r.update(r.output, func(rec *record) {
		rec.Last, rec.Error = repair.Summary{Verdict: repair.Skipped, Reason: mark.Clip(reason)}, ""
		rec.backOff(r.started, time.Now().UTC())
	})
}

func (r *run) showProgress(p verify.Progress) {
	if last := r.progress.Load(); last == nil || last.Step != string(p.Step) || last.Done != p.Done {
		r.task.Advance(errNoProgress)
		if time.Since(r.started) > stall.Limit && p.Done > 0 { // a long retry has passed the earlier failure
			r.failures.report(r.output, nil)
		}
	}
	r.progress.Store(&status.VerificationProgress{
		Output: r.output, Started: r.started.UTC(), Step: string(p.Step), Done: p.Done, Total: p.Total, SecondsLeft: p.Left.Seconds(),
	})
}

// endRequest removes the request and the approval that the run has served. A later one remains.
func (r *run) endRequest(rec *record) {
	if !r.hasLaterRequest(rec) {
		rec.Request, rec.Approval = request{}, nil
	}
}

// hasLaterRequest reports whether a request arrived during the run. The run's own request is deleted if
// its table is briefly absent, as in a swap.
func (r *run) hasLaterRequest(rec *record) bool {
	return rec.Request.exists() && !rec.Request.Time.Equal(r.before.Request.Time)
}

func (r *run) recordFailure(rec *record, text string, stalled bool) {
	rec.Error = status.Shorten(text, maxErrorBytes)
	if stalled {
		rec.Stalls++
	}
	if rec.isHalted() {
		rec.Error += "; automatic repair of this topic resumes after you repair it with cdcd verify or on the status page"
	}
	rec.backOff(r.started.Add(-r.spent), time.Now().UTC())
	if rec.Attempts >= maxAttempts || rec.isHalted() {
		r.endRequest(rec)
	}
}

func (r *run) recordResult(rec *record, through mark.Serial) {
	now := time.Now().UTC()
	if r.repairs {
		rec.pause(r.marks, r.started.Add(-r.spent), now)
		if (r.wait != nil || r.confirmed || r.report.Results[0].NeedsNoRepair()) && !r.hasLaterRequest(rec) { // that request may be an approval
			rec.Wait, rec.Exempt, rec.All = r.wait, r.exempt, r.wait != nil && r.before.coversAll()
		}
		rec.Checked = (time.Time{})
		if rec.Wait != nil {
			rec.Checked = earliest(r.started, r.first).UTC()
		}
		if r.wait != nil { // the wait has its own remedy
			rec.Last.Reason = ""
		}
	}
	if r.repairs && r.wait == nil && r.report.Results[0].IsTransient() && rec.Attempts+1 < maxAttempts {
		rec.backOff(r.started.Add(-r.spent), now)
		return
	}
	rec.Attempts, rec.Retry = 0, time.Time{}
	r.endRequest(rec)
	if !r.repairs {
		return
	}
	marks := r.cfg.Marks.MarksOf(r.output)
	if slices.ContainsFunc(slices.Concat(r.marks, marks), func(m mark.Mark) bool { return m.Unverifiable != "" }) {
		return // the marks are due once the output can be verified
	}
	reconsidered := r.reconsidered[r.output]
	delete(r.reconsidered, r.output)
	if len(marks) == 0 || reconsidered.After(earliest(r.started, r.first)) { // a restored data directory may bring cleared marks back
		rec.Handled = handled{}
		return
	}
	rec.Handled = handled{Identity: r.cfg.Identity, Through: through}
	if i := slices.IndexFunc(marks, func(m mark.Mark) bool { return m.Reason == mark.Verify }); i >= 0 && (r.wait != nil || r.report.Results[0].SetsMark()) {
		rec.Handled.Own = marks[i].Serial
	}
}

// confirm implements [verify.Options.Confirm].
func (r *run) confirm(_ context.Context, report *verify.Report) (bool, error) {
	result := report.Results[0]
	if d := result.Decision; d.Action == decide.Wait {
		r.exempt, r.wait = d.Exempt, &status.RepairWait{
			Reason: d.Reason, Deletes: d.Plan.Deletes, Writes: d.Plan.Adds + d.Plan.Overwrites, Adds: d.Plan.Adds, Absent: d.Plan.Absent,
			LiveKeys: result.LiveKeys(), Through: r.unproven,
		}
		r.wait.Since = time.Now().UTC()
		if r.before.Wait != nil {
			r.wait.Since = earliest(r.wait.Since, r.before.Wait.Since)
		}
	}
	r.confirmed = r.wait == nil
	return r.confirmed, nil
}

// Tables implements [verify.Daemon].
func (r *run) Tables(ctx context.Context) (current, history []*schema.Table, err error) {
	if history, err = r.cfg.History(ctx); err != nil || len(history) == 0 {
		return nil, nil, err
	}
	current, err = verify.CurrentTables(history)
	return current, history, err
}

// Barrier implements [verify.Daemon].
func (r *run) Barrier(ctx context.Context, request repair.BarrierRequest) (repair.BarrierResponse, error) {
	return r.cfg.Barrier(ctx, request)
}

// Marks implements [verify.Daemon].
func (r *run) Marks(context.Context) (status.MarkList, error) {
	return status.ListMarks(r.cfg.Connector, r.cfg.Marks.MarksOf(r.output), r.cfg.Node.ListWriters()), nil
}

// ClearMarks implements [verify.Daemon].
func (r *run) ClearMarks(ctx context.Context, request status.ClearRequest) (status.ClearResponse, error) {
	cleared, err := r.cfg.Marks.Clear(ctx, request.Selector, request.By)
	return status.ClearResponse{Cleared: cleared}, err
}

var errStalled = problem.New("verify.failing", "the connector restarted before Kafka confirmed the repair; see its log for the cause")

const maxErrorBytes = 600
