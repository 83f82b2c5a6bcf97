package connector

import (
	"cdcd/event"
	"cdcd/internal/oracle/mutant"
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

var _ = mutant.Replace(mutant.NoSession, lastKafkaSession, func(target.Claim) uint64 { return 0 })

var _ = mutant.Replace(mutant.Stubborn, (*Manager).replaceLocked, func(m *Manager, s *slot, next *Job, why error) {
	cancel := s.cancel
	s.cancel = func(error) {}
	m.replaceLocked(s, next, why)
	s.cancel = cancel
})
