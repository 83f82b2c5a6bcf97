package target

import "cdcd/internal/test/oracle/mutant"

var _ = mutant.Replace(mutant.SharedState, StateTopic, func(string) string { return StateTopic("shared") })
