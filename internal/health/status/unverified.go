package status

import (
	"cdcd/internal/base/message"
	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
)

// UnverifiedSummary describes the unverified outputs of a connector that have no mark. Its size does
// not grow with their number.
type UnverifiedSummary struct {
	MarkGroup

	// Fix is the command that ends the state. If the outputs need different commands, a dismissal comes last.
	Fix string `json:"fix"`
	// Unverifiable is set if Fix is not a verification, and is the reason of one output.
	Unverifiable string `json:"unverifiable,omitempty"`
}

// SummarizeUnverified is like [SummarizeMarks] for the unverified outputs.
func SummarizeUnverified(connector string, set *mark.Set, writers repair.Writers) *UnverifiedSummary {
	var marked map[mark.Output]bool
	var next mark.Mark // the one whose remedy comes first
	group := MarkGroup{Reason: mark.Unverified}
	for m := range set.All() {
		if m.Reason.IsDamage() {
			continue
		}
		if marked == nil {
			marked = findMarked(set.All())
		}
		if marked[m.Output] {
			continue
		}
		if m.Remedy() == mark.ByRepair {
			m.Unverifiable = writers.ExplainShared(connector, m.Topic)
		}
		if group.Count == 0 || precedes(m, next) {
			next = m
		}
		group.add(m)
	}
	if group.Count == 0 {
		return nil
	}
	for i, m := range group.Newest {
		group.Newest[i] = addFix(connector, m.Mark, writers)
	}
	s := &UnverifiedSummary{group, message.Command("marks dismiss", "--reason unverified", connector), next.Refusal()}
	switch steps := next.Steps(connector); {
	case len(steps) > 0:
		s.Fix = steps[0].Command
	case next.Remedy() == mark.ByRepair:
		s.Fix = next.FixCommand(connector)
	case next.Remedy() == mark.ByVerification:
		s.Fix = message.Command("verify", "--unverified", connector)
	}
	return s
}

// precedes orders unverified outputs by their remedies, and then from new to old.
func precedes(a, b mark.Mark) bool {
	for _, remedy := range []mark.Remedy{mark.ByVerification, mark.ByRepair, mark.ByRestart} {
		if first := a.Remedy() == remedy; first != (b.Remedy() == remedy) {
			return first
		}
	}
	return a.Serial > b.Serial
}
