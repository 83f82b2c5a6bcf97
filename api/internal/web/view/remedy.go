package view

import (
	"cmp"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/internal/health/status"
	"cdcd/internal/problem"
)

const runbookPath = "/ui/runbook"

// Runbook anchors for problems without an entry of their own.
const (
	failuresSection = "connector-failures"
	retriesSection  = "retried-errors"
	warningsSection = "warnings"
	clusterSection  = "cluster-problems"
)

func runbookURL(anchor string) string { return runbookPath + "#" + anchor }

// remedy renders the runbook's entry for a problem, or general advice and a link to the fallback
// section. The node is the one that reported the problem, if known.
func (r *Renderer) remedy(code problem.Code, message, connector, node, fallback string) g.Node {
	if found, ok := r.runbook().Find(code, message); ok {
		return g.Group{h.Div(g.Raw(found.For(connector).HTML)), h.P(link(runbookURL(found.Anchor), "Runbook: "+found.Section))}
	}
	log := "the logs of the nodes"
	if node != "" {
		log = "the log of node " + node
	}
	return g.Group{
		h.P(text("The runbook has no entry for this message. If the message includes no fix, check " + log + ".")),
		h.P(link(runbookURL(fallback), "Runbook: similar problems")),
	}
}

// failureHint names no action if the error or its remedy resumes the connector, as after an offset
// reset, or names a procedure.
func (r *Renderer) failureHint(c status.Summary) g.Node {
	if found, _ := r.runbook().Find(c.Cause.Code, c.Problem); found.Resumes || c.Cause.Resumes || c.Cause.Procedure {
		return hint("A failed connector does not retry.")
	}
	return hint("A failed connector does not retry. Restart it after the fix.")
}

func (r *Renderer) remedyLink(code problem.Code, message, fallback string) g.Node {
	found, _ := r.runbook().Find(code, message)
	return link(runbookURL(cmp.Or(found.Anchor, fallback)), "What to do")
}

func fallbackSection(c status.Summary) string {
	switch {
	case c.State == "failed":
		return failuresSection
	case c.State == "unassigned" || c.State == "unknown":
		return clusterSection
	case c.Health == status.Failing:
		return retriesSection
	}
	return warningsSection
}
