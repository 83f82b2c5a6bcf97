package humanize

import (
	"strings"

	"cdcd/internal/health/status"
	"cdcd/internal/mark"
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

// FixLabel returns the text that precedes a mark's command.
func FixLabel(m mark.Mark) string {
	switch {
	case m.Unverifiable == "":
		return "Repair it:"
	case m.IsRepairable():
		return "cdcd verify cannot repair it (" + m.Unverifiable + "). Use a snapshot:"
	case m.Cause == mark.HidingEdit:
		return "cdcd verify cannot repair it (" + m.Unverifiable + "), so newly hidden values remain. Rebuild the topic, and dismiss the mark:"
	}
	return "cdcd verify cannot repair it (" + m.Unverifiable + "). Check its consumers, and dismiss the mark:"
}
