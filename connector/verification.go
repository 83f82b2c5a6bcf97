package connector

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"cdcd/connector/config"
	"cdcd/connector/internal/detect"
	"cdcd/connector/internal/jobs"
	"cdcd/event"
	"cdcd/internal/base/topicname"
	"cdcd/internal/health/humanize"
	"cdcd/internal/mark"
	"cdcd/internal/problem/stall"
	"cdcd/internal/verify/auto"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

func (c *Connector) newScheduler() *auto.Scheduler {
	m, host := c.deps.Metrics, c.deps.Verifier
	if c.cfg.SinkType != "" {
		host.Node = nil
	}
	s := auto.New(auto.Config{
		Host: host, Connector: c.cfg.Name, Policy: c.cfg.Repair, Marks: c.marks, Throttle: c.throttle, Logger: c.deps.Logger, Metrics: m.verifications,
		Reroutes: len(c.cfg.Format.Transforms) > 0 || c.cfg.Format.Naming.Rename != nil,
		Barrier:  c.barrier, Repair: c.inbox.Repair, LagSeconds: func() float64 { return max(m.lagSeconds(), m.commits.Seconds()) },
		IsKeyedDelayed: func() bool { return c.keyed.Load().IsDelayed() },
		History:        func(ctx context.Context) ([]*schema.Table, error) { return c.deps.Store.Tables(ctx, math.MaxInt64) }, // deletes no version
	})
	m.onRows.Store(new(s.NoteRows))
	return s
}

// Verifications returns the scheduler of a connector that runs in this process, or nil.
func (m *Manager) Verifications(name string) *auto.Scheduler {
	if c := m.findRunning(name); c != nil {
		return c.verifications
	}
	return nil
}

// canVerify reports whether the sink is Kafka, and the connector runs in a daemon.
func (c *Connector) canVerify(s *session) bool {
	return s.out.causes.Watch() != nil && c.deps.Verifier.Node != nil
}

// allowVerifications lets the scheduler verify topics until the session calls end, which does not block.
func (c *Connector) allowVerifications(s *session) (end func(stalled bool)) {
	if !c.canVerify(s) {
		return func(bool) {}
	}
	legacyKeys := s.plan.LegacyKeys
	return c.verifications.Attach(auto.Session{
		ProducerID: s.out.causes.Watch().ProducerID, OmittedRows: s.out.causes.HasOmittedRows(),
		LoadConfig: func() (cfg config.Config, err error) {
			if cfg, err = c.rereadConfig(); err == nil && legacyKeys {
				cfg.Format, _, err = cfg.LegacyFormat()
			}
			return cfg, err
		},
	})
}

// barrier adds the marks of a verification to the barrier of the stream.
func (c *Connector) barrier(ctx context.Context, r repair.BarrierRequest) (repair.BarrierResponse, error) {
	if r.Receipt != "" && !c.cfg.Snapshot.Streams() {
		return repair.BarrierResponse{}, fmt.Errorf("%w: its snapshot.mode never streams, so it accepts no snapshot requests; set snapshot.mode=initial", repair.ErrRejected)
	}
	if err := c.recordResults(ctx, r); err != nil {
		return repair.BarrierResponse{}, err
	}
	keyedCtx, cancel := context.WithTimeout(ctx, maxKeyedWait)
	defer cancel()
	response, err := c.inbox.Barrier(ctx, r, func() event.State { return c.Status().State })
	response.RollsSegments = response.Streaming && c.status.rollsSegments.Load()
	if response.Reached {
		c.awaitKeyed(keyedCtx)
	}
	if !r.Rows.IsAll() {
		response.Rows, response.Moves = c.verifications.Completeness(r.Rows), c.marks.DismissedMoves(r.Rows)
	}
	if r.Receipt != "" {
		response.Request = jobs.DescribeRequest(c.status.signals.Load(), r.Receipt)
		response.Request.SnapshotLetters, response.Request.WithheldRows = c.status.snapshotLetters.Load(), c.status.withheldReads.Load()
		c.Status().addLiveProgress(response.Request)
		for _, s := range c.listStalls() {
			if s.Activity == stall.Snapshot {
				response.Request.Delay = cmp.Or(response.Request.Delay, s.Cause.Error())
			}
		}
	}
	if err != nil || !response.Reached || !r.Checkpoint {
		return response, err
	}
	if err := c.marks.Load(ctx); err != nil { // a previous owner may have added marks
		return response, err
	}
	c.cutter.Load().Inspect(ctx)
	response.Checkpoint, err = c.marks.Checkpoint(ctx)
	if err == nil && c.marks.Len() > 0 { // a scan that misses a cause would find the topic equal, and clear its mark
		err = c.inbox.AwaitVisible(ctx, response.Position)
	}
	return response, err
}

// addLiveProgress adds the details that a receipt lacks.
func (s Status) addLiveProgress(r *repair.SnapshotRequest) {
	r.LockWait = s.LockWait
	if err := cmp.Or(s.Err, s.Source, s.Sink); err != nil {
		r.Delay = err.Error()
	}
	if s.Copy == nil || !s.Copy.Ended.IsZero() {
		return
	}
	for _, t := range s.Copy.Of {
		if t.ID == r.Table {
			r.TableRows, r.TableExpected = t.Rows, t.Expected
		}
	}
}

func (c *Connector) recordResults(ctx context.Context, r repair.BarrierRequest) error {
	if len(r.Differences)+len(r.Verified) == 0 {
		return nil
	}
	for _, d := range r.Differences {
		if d.Keys > 0 && !d.Output.IsAll() && !c.marks.IsUnknown(d.Output.Table) && !c.marks.Renew(d.Output, d.ReportedBy) {
			c.marks.Add(mark.Cause{Reason: mark.Verify, Outputs: []mark.Output{d.Output}}, "a verification found a difference in "+humanize.Plural(int(d.Keys), "key"))
		}
	}
	if len(r.Verified) > 0 && c.Status().Phase != Running { // the session may not have loaded the notes yet
		if err := c.marks.Load(ctx); err != nil {
			return err
		}
	}
	for _, v := range r.Verified {
		if v.Output.Contract == "" && topicname.Valid(v.Topic) && c.marks.HasOutput(v.Output) { // the records may precede level 5
			c.marks.NoteRecords(v.Output.Table, v.Topic, v.Truncated)
		}
		c.verifications.Record(v)
		if v.Verdict.IsEqual() && v.Rows+v.Retained == 0 && !v.StatusOnly {
			detect.ForgetKeys(c.marks, v.Output)
		}
	}
	return c.marks.Flush(ctx)
}
