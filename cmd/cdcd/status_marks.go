package main

import (
	"fmt"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/overview"
	"cdcd/internal/health/status"
)

// markSection describes a connector's verifications and newest marks, and counts its other marks, unverified topics and dead letters.
func (s nodeStatus) markSection(name string) (lines []string) {
	c, subject := s.Cluster.Connectors[name], status.ConnectorPrefix+event.Printable(name)
	if c.Run != nil && c.Run.Verification != nil {
		lines = append(lines, verificationLine(name, *c.Run.Verification))
		if problem := overview.VerificationProblem(c.Run.Verification); problem != "" {
			lines = append(lines, "  "+event.Printable(problem))
		}
	}
	if c.Marks != nil {
		lines = append(lines, fmt.Sprintf("topics of %s may differ from their tables (%s):", subject, humanize.Plural(c.Marks.Count, "mark")))
		for _, g := range c.Marks.Groups {
			lines = append(lines, markLines(g.Newest, "  ")...)
			if more := int64(g.Count - len(g.Newest)); more > 0 {
				lines = append(lines, event.Printable(fmt.Sprintf("  and %s more (%s); see %s", humanize.Count(more), g.Reason, message.Command("marks list", "", name))))
			}
		}
	}
	if u := c.Unverified; u != nil {
		lines = append(lines, subject+": "+event.Printable(humanize.Unverified(u)+"; run "+u.Fix))
	}
	if c.DeadLetters > 0 {
		lines = append(lines, fmt.Sprintf("%s: %s in total; see %s", subject, humanize.Plural(int(c.DeadLetters), "dead letter"), message.Command("dead-letters", "", name)))
	}
	return lines
}

// verificationLine returns a printable summary of a connector's verifications.
func verificationLine(name string, s status.VerificationSummary) string {
	line := "verification of " + status.ConnectorPrefix + name + ": none finished yet"
	if !s.Last.IsZero() {
		line = "verification of " + status.ConnectorPrefix + name + ": last finished " + formatOptionalTime(s.Last)
	}
	if s.AutoRepair {
		line += "; automatic repair"
	}
	if s.Queued > 0 {
		line += "; " + humanize.Count(int64(s.Queued)) + " queued"
	}
	if s.Running != nil {
		line += "; running for " + humanize.VerificationProgress(s.Running)
	}
	return event.Printable(line)
}

// markLines returns the printable lines of marks.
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
		for _, step := range humanize.Fix(m) {
			add("  %s", strings.TrimSpace(step.Text+" "+step.Command))
		}
	}
	return lines
}
