package main

import (
	"fmt"
	"time"

	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
)

// markSection describes a connector's newest marks, and counts its other marks and its dead letters.
func (s nodeStatus) markSection(name string) (lines []string) {
	c, subject := s.Cluster.Connectors[name], status.ConnectorPrefix+event.Printable(name)
	if c.Marks != nil {
		lines = append(lines, fmt.Sprintf("topics of %s may differ from their tables (%s):", subject, humanize.Plural(c.Marks.Count, "mark")))
		for _, g := range c.Marks.Groups {
			lines = append(lines, markLines(g.Newest, "  ")...)
			if more := int64(g.Count - len(g.Newest)); more > 0 {
				lines = append(lines, event.Printable(fmt.Sprintf("  and %s more (%s); see cdcd marks list %s", humanize.Count(more), g.Reason, message.ShellWord(name))))
			}
		}
	}
	if c.DeadLetters > 0 {
		lines = append(lines, fmt.Sprintf("%s: %s in total; see cdcd dead-letters %s", subject, humanize.Plural(int(c.DeadLetters), "dead letter"), message.ShellWord(name)))
	}
	return lines
}

// markLines returns three printable lines for each mark.
func markLines(marks []status.Mark, indent string) (lines []string) {
	add := func(format string, args ...any) {
		lines = append(lines, indent+event.Printable(fmt.Sprintf(format, args...)))
	}
	for _, m := range marks {
		at := m.Time.UTC().Format(time.RFC3339)
		if m.Position != "" {
			at += ", position " + m.Position
		}
		add("%s (%s): %s", m.Output, m.Reason, m.Cause)
		add("  %s", at)
		add("  %s %s", humanize.FixLabel(m.Mark), m.Fix)
	}
	return lines
}
