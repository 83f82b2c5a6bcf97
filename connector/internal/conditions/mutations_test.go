package conditions

import (
	"cdcd/event"
	"cdcd/internal/test/oracle/mutant"
)

var _ = mutant.Replace(mutant.ResetDropsConditions, (*Sealer).Seal, func(s *Sealer, signals *event.Signals) *event.Signals {
	if s.InSink {
		return signals
	}
	return s.Seal(signals)
})
