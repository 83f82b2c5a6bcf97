package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/contract/impact"
	"cdcd/internal/health/humanize"
)

// contractReport is the result of cdcd contract check. Its JSON fields must not change.
type contractReport struct {
	Findings   []impact.Finding `json:"findings"`
	Errors     int              `json:"errors"`
	Warnings   int              `json:"warnings"`
	Statements int              `json:"statements"`
	Tables     int              `json:"tables"` // captured before or after the migrations
	Connectors []string         `json:"connectors"`

	seen map[impact.Finding]bool
}

// add skips duplicates, which occur if several groups cannot parse a statement.
func (r *contractReport) add(findings ...impact.Finding) {
	for _, f := range findings {
		if r.seen[f] {
			continue
		}
		r.seen[f], r.Findings = true, append(r.Findings, f)
		switch f.Severity {
		case impact.Error:
			r.Errors++
		case impact.Warning:
			r.Warnings++
		case impact.Note:
		}
	}
}

func (r *contractReport) write(w io.Writer, output string) error {
	if output == "json" {
		return printJSON(w, r)
	}
	format := formatFinding
	if output == "github" {
		format = formatAnnotation
	}
	var text strings.Builder
	for _, f := range r.Findings {
		text.WriteString(format(f))
	}
	printfTo(&text)("%s, %s; checked %s, %s, %s\n", humanize.Plural(r.Errors, "error"), humanize.Plural(r.Warnings, "warning"),
		humanize.Plural(r.Statements, "statement"), humanize.Plural(r.Tables, "table"), humanize.Plural(len(r.Connectors), "connector"))
	_, err := io.WriteString(w, text.String())
	return err
}

func formatFinding(f impact.Finding) string {
	position := ""
	if f.File != "" {
		position = fmt.Sprintf("%s:%d:%d: ", event.Printable(f.File), f.Line, f.Column)
	}
	return fmt.Sprintf("%s%s: %s: %s\n", position, f.Severity, f.Code, strings.Join(findingLines(f), "\n    "))
}

// findingLines returns the message and the details, with control characters escaped.
func findingLines(f impact.Finding) []string {
	lines := []string{event.Printable(f.Message)}
	if f.Stops {
		lines[0] += "; the connector would stop"
	}
	if f.Accepted {
		lines[0] += " (accepted)"
	} else if f.Existing {
		lines[0] += " (before the migration)"
	}
	for _, details := range [][][2]string{{{"topic", f.Topic}, {"connector", f.Connector}}, {{"before", f.Before}, {"after", f.After}}, {{"fix", f.Fix}}} {
		var parts []string
		for _, d := range details {
			if d[1] != "" {
				parts = append(parts, d[0]+": "+event.Printable(d[1]))
			}
		}
		if parts != nil {
			lines = append(lines, strings.Join(parts, "    "))
		}
	}
	return lines
}

// formatAnnotation returns a workflow command of GitHub Actions.
func formatAnnotation(f impact.Finding) string {
	data, separators := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A"), strings.NewReplacer(":", "%3A", ",", "%2C")
	command, position := string(f.Severity), ""
	if f.Severity == impact.Note {
		command = "notice"
	}
	if f.File != "" {
		position = fmt.Sprintf("file=%s,line=%d,col=%d,", separators.Replace(data.Replace(workspacePath(f.File))), f.Line, f.Column)
	}
	return fmt.Sprintf("::%s %stitle=%s::%s\n", command, position, f.Code, data.Replace(strings.Join(findingLines(f), "\n")))
}

// workspacePath returns a path relative to the repository, even if a step runs in a subdirectory.
func workspacePath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		if relative, err := filepath.Rel(os.Getenv("GITHUB_WORKSPACE"), absolute); err == nil && filepath.IsLocal(relative) {
			return relative
		}
	}
	return filepath.Clean(path)
}

// errorFinding converts an error, and keeps its position if it has one.
func errorFinding(code string, err error) impact.Finding {
	f := impact.Finding{Severity: impact.Error, Code: code, Message: err.Error()}
	if e, ok := errors.AsType[*message.PositionError](err); ok {
		f.File, f.Line, f.Column, f.Message = e.File, e.Line, e.Column, e.Message
	}
	return f
}
