package unlogged

import "cdcd/internal/test/oracle/mutant"

var _ = mutant.Replace(mutant.IgnoreHarmfulDDL, (*statement).add, func(s *statement, f Finding) {
	if len(f.Causes) > 0 && !f.IsDamage() {
		s.add(f)
	}
})
