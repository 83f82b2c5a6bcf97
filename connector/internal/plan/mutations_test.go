package plan

import "cdcd/internal/test/oracle/mutant"

var _ = mutant.Replace(mutant.NoReplayAfterReset, Input.mustReplay, func(in Input) bool {
	return in.Guarantee != Atomic && in.mustReplay()
})

var _ = mutant.Replace(mutant.NoReplayAtLeastOnce, (*Plan).planResume, func(p *Plan, in Input) {
	in.Memory.ExactProgress = in.Memory.ExactProgress || in.Guarantee != Deduplicated
	p.planResume(in)
})
