package prune

import "cdcd/internal/test/oracle/mutant"

var _ = mutant.Replace(mutant.EarlyPruning, (*progress).expire, func(p *progress, _ []span) bool { return p.expire(nil) })
