package humanize

import (
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/problem/frozen"
)

// Marks describes a connector's marks in one line.
func Marks(s *status.MarkSummary) string {
	var parts []string
	for _, g := range s.Groups {
		part := g.Newest[0].Output.String()
		if g.Count > 1 {
			part += " and " + Count(int64(g.Count-1)) + " more"
		}
		parts = append(parts, part+" ("+string(g.Reason)+")")
	}
	return "topics may differ from their tables: " + strings.Join(parts, ", ")
}

// Unverified describes a connector's unverified topics in a clause, which its command can follow.
func Unverified(s *status.UnverifiedSummary) string {
	text := s.Newest[0].Output.String() + " is unverified"
	if s.Count > 1 {
		text = s.Newest[0].Output.String() + " and " + Plural(s.Count-1, "more topic") + " are unverified"
	}
	if s.Unverifiable != "" {
		text += ", and cannot be verified (" + s.Unverifiable + ")"
	}
	return text
}

// Fix returns the instructions that end a mark, in order. Each text precedes its command, if there is one.
func Fix(m status.Mark) []mark.Step {
	refusal, action := "cdcd verify cannot repair it ("+m.Refusal()+")", "Repair it"
	if !m.Reason.IsDamage() {
		refusal, action = "cdcd cannot verify it ("+m.Refusal()+")", "Verify it"
	}
	var text string
	switch remedy := m.Remedy(); {
	case len(m.Steps) > 0 && remedy == mark.ByDismissal:
		first := m.Steps[0]
		return []mark.Step{{Text: refusal + ". " + first.Text + ":", Command: first.Command}, {Text: "Then check its consumers, and dismiss the mark:", Command: m.Fix}}
	case len(m.Steps) > 0:
		steps := []mark.Step{{Text: refusal + " until you follow these steps:"}}
		for i, s := range append(slices.Clip(m.Steps), mark.Step{Text: action, Command: m.Fix}) {
			s.Text = strconv.Itoa(i+1) + ". " + s.Text
			if s.Command != "" {
				s.Text += ":"
			}
			steps = append(steps, s)
		}
		return steps
	case m.Waits:
		text = "Approve its repair:"
	case remedy == mark.ByRepair && m.IsWithheld():
		text = "Make the change that the cause names. Then repair it:"
	case remedy == mark.ByRepair:
		text = "Repair it:"
	case remedy == mark.ByVerification:
		text = "Verify it:"
	case !m.Reason.IsDamage():
		text = refusal + ". Dismiss it:"
	case remedy == mark.ByDeletes:
		text = "An ordinary repair does not end it (" + m.Refusal() + "). Delete all keys that have no row:"
	case remedy == mark.BySnapshot:
		text = refusal + ". Use a snapshot:"
	case m.Cause == frozen.HidingEdit && m.Obstacle.Remedy == mark.ByDismissal:
		text = refusal + ", so newly hidden values remain. Replace the topic, and dismiss the mark:"
	case m.Cause == frozen.HidingEdit:
		text = refusal + ", so newly hidden values remain. Rebuild the topic, and dismiss the mark:"
	default:
		text = refusal + ". Check its consumers, and dismiss the mark:"
	}
	return []mark.Step{{Text: text, Command: m.Fix}}
}
