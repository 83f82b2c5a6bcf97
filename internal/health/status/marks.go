package status

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"

	"cdcd/internal/base/message"
	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
)

// Mark is a mark with the command that clears it.
type Mark struct {
	mark.Mark

	Fix   string      `json:"fix"`
	Steps []mark.Step `json:"steps,omitempty"` // they precede Fix
	// Waits means that the repair waits for the approval that Fix gives.
	Waits bool `json:"waits,omitempty"`
}

// addFix chooses the command that clears m. Other connectors can start or stop writing to its topic at
// any time, so that refusal is not stored.
func addFix(connector string, m mark.Mark, writers repair.Writers) Mark {
	if m.Unverifiable == "" && (m.Reason.IsDamage() || m.Remedy() == mark.ByRepair) {
		m.Unverifiable = writers.ExplainShared(connector, m.Topic)
	}
	fixed := Mark{Mark: m, Fix: m.FixCommand(connector), Steps: m.Steps(connector)}
	fixed.Topic, fixed.Truncated = "", false // not a part of the REST API
	return fixed
}

// OfferApprovals replaces the command of each mark whose repair waits for approval.
func OfferApprovals(connector string, marks []Mark, set *mark.Set) {
	for i, m := range marks {
		if m.Reason.IsDamage() && m.Remedy() == mark.ByRepair && set.RepairWaits(m.Output) {
			marks[i].Fix, marks[i].Waits = message.Command("marks approve", "", connector), true
		}
	}
}

// MarkList is the body of GET /connectors/NAME/marks.
type MarkList struct {
	Marks   []Mark      `json:"marks"`
	Through mark.Serial `json:"through"` // the newest cause in Marks
	// Volatile means that the cluster is not finalized, so a restart of the connector loses its marks.
	Volatile bool `json:"volatile,omitempty"`

	// Unverified has the unverified outputs without a mark, and Superseded those with one. The latter
	// are not shown, but their causes still explain the writes of a repair.
	Unverified []Mark `json:"unverified,omitempty"`
	Superseded []Mark `json:"superseded,omitempty"`
}

// ListMarks adds the fixes to a connector's marks.
func ListMarks(connector string, marks []mark.Mark, writers repair.Writers) MarkList {
	list := MarkList{Marks: []Mark{}, Through: 1} // a dismissal through 0 would include later causes
	marked := findMarked(slices.Values(marks))
	for _, m := range marks {
		fixed := addFix(connector, m, writers)
		switch {
		case m.Reason.IsDamage():
			list.Marks, list.Through = append(list.Marks, fixed), max(list.Through, m.Serial)
		case marked[m.Output]:
			list.Superseded = append(list.Superseded, fixed)
		default:
			list.Unverified = append(list.Unverified, fixed)
		}
	}
	return list
}

// findMarked returns the outputs that have a mark other than [mark.Unverified].
func findMarked(marks iter.Seq[mark.Mark]) map[mark.Output]bool {
	marked := map[mark.Output]bool{}
	for m := range marks {
		if m.Reason.IsDamage() {
			marked[m.Output] = true
		}
	}
	return marked
}

// MarkSummary describes a connector's marks. Its size does not grow with their number.
type MarkSummary struct {
	Count  int         `json:"count"`
	Groups []MarkGroup `json:"groups"` // sorted by reason
}

// Group returns the marks of a reason. s may be nil.
func (s *MarkSummary) Group(reason mark.Reason) MarkGroup {
	if s != nil {
		for _, g := range s.Groups {
			if g.Reason == reason {
				return g
			}
		}
	}
	return MarkGroup{}
}

// MarkGroup summarizes the marks of one reason.
type MarkGroup struct {
	Reason  mark.Reason `json:"reason"`
	Count   int         `json:"count"`
	Through mark.Serial `json:"through"` // the newest cause
	Newest  []Mark      `json:"newest"`  // newest first
}

// maxGroupMarks limits [MarkGroup.Newest].
const maxGroupMarks = 3

// SummarizeMarks returns nil if there are no marks. Every view of the cluster calls it, so it
// neither copies nor sorts the set.
func SummarizeMarks(connector string, set *mark.Set, writers repair.Writers) *MarkSummary {
	var groups []MarkGroup
	for m := range set.All() {
		if !m.Reason.IsDamage() {
			continue
		}
		i := slices.IndexFunc(groups, func(g MarkGroup) bool { return g.Reason == m.Reason })
		if i < 0 {
			i, groups = len(groups), append(groups, MarkGroup{Reason: m.Reason})
		}
		groups[i].add(m)
	}
	if groups == nil {
		return nil
	}
	s := &MarkSummary{Groups: groups}
	for _, g := range groups {
		s.Count += g.Count
		for i, m := range g.Newest {
			g.Newest[i] = addFix(connector, m.Mark, writers)
		}
		OfferApprovals(connector, g.Newest, set)
	}
	slices.SortFunc(groups, func(a, b MarkGroup) int { return cmp.Compare(a.Reason, b.Reason) })
	return s
}

func (g *MarkGroup) add(m mark.Mark) {
	g.Count, g.Through = g.Count+1, max(g.Through, m.Serial)
	i := len(g.Newest)
	for i > 0 && g.Newest[i-1].Serial < m.Serial {
		i--
	}
	if i < maxGroupMarks {
		g.Newest = slices.Insert(g.Newest[:min(len(g.Newest), maxGroupMarks-1)], i, Mark{Mark: m})
	}
}

// The values of [ClearRequest.By].
const (
	ByDismissal    = mark.Dismissal
	ByVerification = "verification"
)

// ClearRequest is the body of POST /connectors/NAME/marks/clear. A dismissal without Through covers all
// current causes.
type ClearRequest struct {
	mark.Selector

	By string `json:"by"`
}

// Validate returns an error if a field is invalid or missing.
func (r ClearRequest) Validate() error {
	switch {
	case r.By != ByDismissal && r.By != ByVerification:
		return fmt.Errorf(`the request field "by" must be %q or %q`, ByDismissal, ByVerification)
	case r.By == ByVerification && len(r.Outputs) == 0:
		return errors.New(`the request field "outputs" is required if "by" is "verification"; list the verified tables in it`)
	case r.Reason != "" && !slices.Contains(mark.Reasons(), r.Reason):
		return fmt.Errorf("unknown reason %.40q; use one of %v", r.Reason, mark.Reasons())
	}
	return nil
}

// ClearResponse is the response to a [ClearRequest].
type ClearResponse struct {
	Cleared []mark.Key `json:"cleared"`
}

// Count returns the number of cleared marks for a request's reason. It omits the unverified states that
// have ended with them.
func (r ClearResponse) Count(reason mark.Reason) (n int) {
	for _, key := range r.Cleared {
		if key.Reason.IsDamage() == reason.IsDamage() {
			n++
		}
	}
	return n
}
