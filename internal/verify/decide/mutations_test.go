package decide

import (
	"cdcd/internal/mark"
	"cdcd/internal/test/oracle/mutant"
)

var (
	_ = mutant.Replace(mutant.RepairIgnoresConfiguration, refuseByConfiguration, func(*Situation, *Decision) (string, Remedy) { return "", Inspect })
	_ = mutant.Replace(mutant.RepairAddsNewKeys, refuseNewKeys, func(*Situation, *Decision) (string, Remedy) { return "", Inspect })
	_ = mutant.Replace(mutant.RepairMovesHalf, refuseHalfMove, func(*Situation, *Decision) (string, Remedy) { return "", Inspect })
	_ = mutant.Replace(mutant.RepairIgnoresOtherWriter, refuseForeignRecords, func(*Situation, *Decision) (string, Remedy) { return "", Inspect })
	_ = mutant.Replace(mutant.RepairIgnoresHistory, waitForHistory, func(*Situation, *Decision) string { return "" })
	_ = mutant.Replace(mutant.RepairPublishesAbsentRows, waitForAbsentRows, func(*Situation, *Decision) string { return "" })
	_ = mutant.Replace(mutant.RepairEmptiesTopic, waitForEmptyTable, func(*Situation, *Decision) string { return "" })
	_ = mutant.Replace(mutant.RepairIgnoresOrigin, waitForOrigin, func(*Situation, *Decision) string { return "" })
	_ = mutant.Replace(mutant.RepairIgnoresDeleteLimit, waitForDeleteLimit, func(*Situation, *Decision) string { return "" })
	_ = mutant.Replace(mutant.RepairIgnoresWriteLimit, waitForWriteLimit, func(*Situation, *Decision) string { return "" })
	_ = mutant.Replace(mutant.RepairForgetsWait, waitAgain, func(*Situation, *Decision) string { return "" })
	_ = mutant.Replace(mutant.RepairIgnoresCauses, (*Situation).explains, func(*Situation, mark.Mark) Set { return 0 })
	_ = mutant.Replace(mutant.RepairIgnoresMoves, (*Situation).movesKeys, func(*Situation, mark.Mark) bool { return false })

	_ = mutant.Replace(mutant.RepairSelectsEverything, (*Situation).plan, func(s *Situation) Decision {
		d := s.plan()
		d.Selected, d.Plan.Adds = Writable, s.count(Adds)
		return d
	})
)
