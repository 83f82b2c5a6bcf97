package archiver

import (
	"cdcd/internal/archive"
	"cdcd/internal/test/oracle/mutant"
)

var _ = mutant.Replace(mutant.NewestChain, view.candidates, func(v view, filter archive.Origin) []point {
	v.sameFilter = nil
	return v.candidates(filter)
})
