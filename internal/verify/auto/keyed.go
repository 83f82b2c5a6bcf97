package auto

import (
	"context"
	"errors"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
)

// CheckKeyed returns an error if a guard prevents a repair by key, which no limit applies to.
func (s *Scheduler) CheckKeyed(o mark.Output, topic string) error {
	switch shared, r := s.cfg.Node.ListWriters().ExplainShared(s.cfg.Connector, topic), s.load(o); {
	case shared != "":
		return errors.New(shared)
	case s.cfg.Marks.Unproven(o) > 0:
		return errors.New("the topic has records that may come from another database")
	case r.isHalted():
		return errors.New("automatic repair of the topic is halted")
	}
	return nil
}

// Reconsider makes the marks that an earlier or the current run could not clear due again, because its obstacle may be gone.
func (s *Scheduler) Reconsider(o mark.Output) {
	s.update(o, func(r *record) {
		r.Handled = handled{}
		s.reconsidered[o] = time.Now()
	})
}

// RepairKeyed sends a repair that belongs to no run.
func (s *Scheduler) RepairKeyed(ctx context.Context, request repair.Request) (repair.Response, error) {
	response, err := s.cfg.Repair(ctx, request)
	s.countKeys(response)
	return response, err
}

func (s *Scheduler) countKeys(response repair.Response) {
	s.cfg.Metrics.Keys.WithLabelValues(published).Add(float64(response.Published))
	s.cfg.Metrics.Keys.WithLabelValues(deleted).Add(float64(response.Deleted))
}
