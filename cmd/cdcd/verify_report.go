package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/verify"
)

// verifyDocument is the output of cdcd verify --json.
type verifyDocument struct {
	ExitCode   int               `json:"exit_code"`
	Error      string            `json:"error,omitempty"`
	Connectors []connectorReport `json:"connectors"`
}

type connectorReport struct {
	*verify.Report

	Error string `json:"error,omitempty"`
}

// add appends and returns a connector's report. If partial is nil, that report is empty.
func (d *verifyDocument) add(name string, partial *verify.Report, err error) *verify.Report {
	c := connectorReport{Report: &verify.Report{Connector: name, Results: []*verify.Result{}}}
	if partial != nil {
		c.Results = append(c.Results, partial.Results...)
		c.Marks, c.MarksError, c.Marked = partial.Marks, partial.MarksError, partial.Marked
		c.Unverified, c.OnlyUnverified = partial.Unverified, partial.OnlyUnverified
	}
	if err != nil {
		c.Error = err.Error()
	}
	d.Connectors = append(d.Connectors, c)
	return c.Report
}

// conclude sets the exit code from the reports and an optional failure, and returns the command's
// error.
func (d *verifyDocument) conclude(failure error) error {
	var reports []*verify.Report
	for _, c := range d.Connectors {
		reports = append(reports, c.Report)
	}
	if d.ExitCode = verify.ExitCode(reports...); d.ExitCode == verify.ExitFailed {
		failure = cmp.Or(failure, errors.New("a requested table was skipped, or there was nothing to compare; check the table names and the reasons in the report"))
	}
	switch marked := slices.IndexFunc(reports, (*verify.Report).LeavesMarks); {
	case failure != nil:
		d.ExitCode, d.Error = verify.ExitFailed, failure.Error()
	case d.ExitCode == verify.ExitDifferent:
		failure = errors.New("the topics differ from the tables; the report lists the differences, and docs/guides/verify.md explains the repair")
	case d.ExitCode == verify.ExitUnknown && marked >= 0:
		failure = fmt.Errorf("no difference was found, but some marks remain; %s shows these suspect topics", message.Command("marks list", "", reports[marked].Connector))
	case d.ExitCode == verify.ExitUnknown:
		failure = errors.New("no difference was found, but some keys or tables cannot be compared; the report gives the reasons")
	case d.ExitCode == verify.ExitOutdated:
		failure = errors.New("some records were written before an ALTER TABLE, and differ only in the altered columns; all others match")
	default:
		return nil
	}
	return exitError{failure, d.ExitCode}
}

// describeInterruption returns the error of a canceled command.
func (d *verifyDocument) describeInterruption() error {
	var partial strings.Builder
	for _, c := range d.Connectors {
		for _, r := range c.Results {
			if r.Partial {
				partial.WriteString(", and topic " + r.Topic + " is partly repaired")
			}
		}
	}
	return fmt.Errorf("interrupted%s; run the command again to resume", partial.String())
}

func formatVerifyReport(report *verify.Report, suggestRepair bool) string {
	lines := []string{"connector " + report.Connector}
	for _, r := range report.Results {
		lines = append(lines, "  "+summarizeResult(r))
		for _, f := range r.Findings {
			lines = appendKeyFinding(lines, f)
		}
		if r.Unlisted > 0 {
			lines = append(lines, "    "+humanize.Count(r.Unlisted)+" not shown; see --max-findings")
		}
		if r.Uncompared != "" {
			lines = append(lines, "    the rows were not compared: "+r.Uncompared)
		}
		if r.RepairRefused != "" && r.Counts.Total() > 0 {
			lines = append(lines, "    cannot repair every key: "+r.RepairRefused)
		}
	}
	switch {
	case len(report.Results) > 0, len(report.Unverified) > 0:
	case report.OnlyUnverified:
		lines = append(lines, "  no unverified topics")
	case !report.Marked:
		lines = append(lines, "  no captured tables")
	case !report.LeavesMarks():
		lines = append(lines, "  no marked topics")
	}
	lines = appendMarkResults(lines, report)
	if slices.ContainsFunc(report.Results, func(r *verify.Result) bool { return r.Resumed }) {
		lines = append(lines, "  a resumed result can omit recent differences; run the command again for a current one")
	}
	if n := countRepairable(report); n > 0 && suggestRepair {
		line := "  --repair can fix " + humanize.Plural(n, "key")
		if !report.Marked && !report.OnlyUnverified && slices.ContainsFunc(report.Results, func(r *verify.Result) bool { return r.Named && r.Retained > 0 }) {
			line += "; do not name the table, or the repair also deletes its retained keys"
		}
		if report.OnlyUnverified && slices.ContainsFunc(report.Marks, func(m verify.MarkResult) bool { return !m.Cleared }) {
			line += "; for the topics that are now marked, pass --marked instead of --unverified"
		}
		lines = append(lines, line)
	}
	return joinEscaped(lines)
}

func appendMarkResults(lines []string, report *verify.Report) []string {
	for _, m := range slices.Concat(report.Marks, report.Unverified) {
		topic := m.Table
		if m.Contract != "" {
			topic += " (contract " + m.Contract + ")"
		}
		switch {
		case m.Cleared && m.Reason.IsDamage():
			lines = append(lines, fmt.Sprintf("  cleared mark %q of %s", m.Reason, topic))
		case m.Reason.IsDamage():
			lines = append(lines, fmt.Sprintf("  mark %q of %s remains: %s", m.Reason, topic, m.Kept))
		case m.Cleared:
			lines = append(lines, "  "+topic+" is no longer unverified")
		default:
			lines = append(lines, "  "+topic+" remains unverified: "+m.Kept)
		}
	}
	if report.MarksError != "" {
		lines = append(lines, "  cannot update the marks: "+report.MarksError)
	}
	return lines
}

func joinEscaped(lines []string) string {
	var b strings.Builder
	for _, line := range lines {
		b.WriteString(escapeUnprintable(line) + "\n")
	}
	return b.String()
}

func countRepairable(report *verify.Report) (n int) {
	for _, r := range report.Results {
		n += int(r.Repairable)
	}
	return n
}

func summarizeResult(r *verify.Result) string {
	name := r.Table
	if r.Topic != "" {
		name += " -> " + r.Topic
	}
	var partial string
	if r.Partial {
		partial = "; partly repaired, " + humanize.Plural(int(r.Repaired), "key") + " written"
	}
	if r.Skipped != "" {
		return name + ": skipped: " + r.Skipped + partial
	}
	var counts []string
	add := func(n int64, outcome verify.Outcome) {
		if n > 0 {
			counts = append(counts, humanize.Count(n)+" "+string(outcome))
		}
	}
	add(r.Counts.Missing, verify.Missing)
	add(r.Counts.Extra, verify.Extra)
	add(r.Counts.Different, verify.Different)
	add(r.Counts.Duplicate, verify.Duplicate)
	add(r.Counts.Outdated, verify.Outdated)
	add(r.Counts.Unknown-r.Retained, verify.Unknown)
	summary := cmp.Or(strings.Join(counts, ", "), "equal")
	if r.Uncompared != "" && counts == nil {
		summary = "no extra keys"
	}
	if r.Partial { // the counts may include the repaired keys
		summary += partial
	} else if r.Repaired > 0 {
		summary += " after repairing " + humanize.Plural(int(r.Repaired), "key")
	}
	read := humanize.Plural(int(r.Rows), "row") + ", " + humanize.Plural(int(r.Records), "record")
	if r.Retained > 0 {
		read += ", " + humanize.Plural(int(r.Retained), "retained key")
	}
	if r.Resumed {
		read += ", resumed from " + r.Started.Format(time.RFC3339)
	}
	return fmt.Sprintf("%s: %s (%s)", name, summary, read)
}

func appendKeyFinding(lines []string, f verify.Finding) []string {
	const indent = "               "
	fields := []string{fmt.Sprintf("    %-9s  %s", f.Outcome, cmp.Or(f.Key, "(no key)"))}
	var names, details []string
	if f.Reason != "" {
		details = append(details, indent+f.Reason)
	}
	for _, c := range f.Columns {
		names = append(names, c.Name)
		if c.Table != "" || c.Topic != "" {
			details = append(details, indent+c.Name+": "+formatColumnValues(c))
		}
	}
	if len(names) > 0 {
		fields = append(fields, "columns: "+strings.Join(names, ", "))
	}
	for _, l := range f.Records {
		fields = append(fields, fmt.Sprintf("(partition %d, offset %d)", l.Partition, l.Offset))
	}
	return append(append(lines, strings.Join(fields, "  ")), details...)
}

// formatColumnValues shortens long values to the part around their first difference.
func formatColumnValues(c verify.Column) string {
	const width, margin = 200, 40
	table, topic := cmp.Or(c.Table, "(absent)"), cmp.Or(c.Topic, "(absent)")
	common := 0
	for common < min(len(table), len(topic)) && table[common] == topic[common] {
		common++
	}
	if common > width-margin {
		start := common - margin
		for start < common && !utf8.RuneStart(table[start]) {
			start++
		}
		table, topic = "..."+table[start:], "..."+topic[start:]
	}
	return "table " + truncateLine(table, width) + ", topic " + truncateLine(topic, width)
}

// escapeUnprintable uses Go's escapes, so that two keys never look alike because of a replacement
// character.
func escapeUnprintable(s string) string {
	var b strings.Builder
	for _, r := range s {
		if unicode.IsPrint(r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}
