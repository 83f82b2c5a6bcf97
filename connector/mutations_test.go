package connector

import (
	"context"

	"cdcd/event"
	"cdcd/internal/oracle/mutant"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

var _ = mutant.Replace(mutant.BehindMirror, Decide, func(name string, c target.Claim, known Stored) (event.State, error) {
	_, err := Decide(name, c, known)
	return known.State, err
})

var _ = mutant.Replace(mutant.NoSession, Decide, func(name string, c target.Claim, known Stored) (event.State, error) {
	known.Session = 0
	return Decide(name, c, known)
})

var _ = mutant.Replace(mutant.NoSession, newest, func(target.Claim) uint64 { return 0 })

var _ = mutant.Replace(mutant.Stubborn, (*Manager).replaceLocked, func(m *Manager, s *slot, next *Job, why error) {
	cancel := s.cancel
	s.cancel = func(error) {}
	m.replaceLocked(s, next, why)
	s.cancel = cancel
})

var _ = mutant.Replace(mutant.AheadPosition, (*pipeline).hand, func(p *pipeline, ctx context.Context, c *chunk) error {
	if c.commit != nil {
		if err := p.Sink.Commit(ctx, c.commit.state); err != nil {
			return err
		}
	}
	return p.hand(ctx, c)
})

var _ = mutant.Replace(mutant.AheadPosition, (*pipeline).commit, func(*pipeline, context.Context, event.State, bool) error { return nil })

var _ = mutant.Replace(mutant.Crashes, (*pipeline).encodeTask, func(p *pipeline, t *task, b *format.Batch) error {
	if t.rows != nil {
		switch end := len(b.Records); t.rows.Table.ID.Name {
		case "panics":
			_ = b.Records[end]
		case "kills":
			go func() { panic("outside of any recovery") }()
			select {}
		}
	}
	return p.encodeTask(t, b)
})
