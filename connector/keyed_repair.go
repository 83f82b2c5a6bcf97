package connector

import (
	"context"
	"time"

	"cdcd/binlog"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/children"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/base/panics"
	"cdcd/internal/verify/keyed"
	"cdcd/internal/verify/repair"
	"cdcd/source"
)

// maxKeyedWait is the part of a barrier's timeout until which it waits for repairs by key.
const maxKeyedWait = 5 * time.Second

// repairByKey sets s.repairs, if the configuration lets the daemon repair known keys, and runs it until stop is called.
func (c *Connector) repairByKey(ctx context.Context, s *session) (stop func()) {
	if policy := s.cfg.Repair; (!policy.Auto && !policy.LooksUpCascades) || !c.canVerify(s) {
		return func() {}
	}
	s.repairs = keyed.NewQueue(keyed.Config{
		Connector: &s.cfg, Marks: s.marks, Logger: s.log, Check: c.verifications.CheckKeyed, Repair: c.verifications.RepairKeyed,
		Recovered: c.verifications.Reconsider,
		Barrier: func(ctx context.Context, r repair.BarrierRequest) (repair.BarrierResponse, error) {
			return c.inbox.Barrier(ctx, r, func() event.State { return event.State{} })
		},
	})
	c.keyed.Store(s.repairs)
	stopQueue := panics.Go(ctx, s.repairs.Run)
	return func() {
		stopQueue()
		c.keyed.Store(nil)
	}
}

// awaitKeyed waits for an attempt to repair by key the causes that the stream has passed. A
// verification would otherwise report their keys as differences.
func (c *Connector) awaitKeyed(ctx context.Context) {
	if tracer := c.tracer.Load(); tracer != nil {
		tracer.Await(ctx)
	}
	if queue := c.keyed.Load(); queue != nil {
		queue.Await(ctx)
	}
}

// traceCascades makes a dump find the children of its cascades, if that is possible, until stop is called.
func (s *session) traceCascades(ctx context.Context, info source.ServerInfo, cfg *binlog.Config) (stop func()) {
	if s.repairs == nil || s.cascades == nil || advice.AdviseLookups(&s.cfg, info) != "" {
		return func() {}
	}
	tracer := children.NewTracer(children.Config{
		Watch: s.cascades, Server: info, Start: cfg.Start, Marks: s.marks, Repairs: s.repairs,
		Dial: func(ctx context.Context) (*source.Server, error) { return incremental.Dial(ctx, s.cfg.Source(), info) },
	})
	health, switched := cfg.Health, cfg.Fallback.Switched
	cfg.Cascades = tracer
	cfg.Health = func(err error) {
		if err != nil {
			tracer.Interrupt()
		}
		health(err)
	}
	cfg.Fallback.Switched = func(chain *archive.Origin, at event.Position) {
		tracer.Interrupt()
		switched(chain, at)
	}
	s.tracer.Store(tracer)
	stopTracer := panics.Go(ctx, tracer.Run)
	return func() {
		stopTracer()
		s.tracer.Store(nil)
	}
}
