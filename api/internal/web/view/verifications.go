package view

import (
	"cmp"
	"fmt"
	"net/url"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	shell "cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
)

// Run is a verification that a user requests.
type Run struct {
	Table  string // database.table, or "" for all tables
	Repair bool
}

// url returns the path and query that confirm the run with GET, and queue it with POST.
func (run Run) url(name string) string {
	return fmt.Sprintf("/ui/verify?name=%s&table=%s&repair=%t", url.QueryEscape(name), url.QueryEscape(run.Table), run.Repair)
}

func approvalURL(name string, o mark.Output) string {
	return "/ui/approve?" + url.Values{"name": {name}, "db": {o.Table.Database}, "table": {o.Table.Name}, "contract": {o.Contract}}.Encode()
}

func verifications(p Page, d status.Detail) g.Node {
	list := d.Verifications
	if list == nil {
		return nil
	}
	if d.State != "running" && d.State != "snapshot" { // the connector would reject every request
		p.CanOperate, p.CanAdminister = false, false
	}
	s := list.Summary
	schedule, repair, progress := "none", "manual", ""
	if s.IntervalSeconds > 0 {
		schedule = "every " + humanize.Duration(s.IntervalSeconds)
	}
	if s.AutoRepair {
		repair = "automatic"
	}
	if s.Running != nil {
		progress = humanize.VerificationProgress(s.Running)
	}
	return card("verifications", "Verifications",
		h.Div(h.Class("heading"),
			h.P(h.Class("facts"),
				g.If(d.Node != "" && list.Error == "", g.Group{fact("Schedule", schedule), fact("Repair", repair)}),
				fact("Queued", formatNonzero(int64(s.Queued))), fact("Running", progress),
			),
			h.Div(h.Class("line"),
				g.If(p.CanOperate, h.A(h.ID("verify-all"), h.Class("button"), h.Href(Run{}.url(d.Name)), g.Text("Verify all…"))),
				g.If(p.CanAdminister, h.A(h.ID("repair-all"), h.Class("button"), h.Href(Run{Repair: true}.url(d.Name)), g.Text("Repair all…"))),
			),
		),
		g.If(list.Error != "", abbreviate("The results may be missing or out of date: "+list.Error, problemLength, hint)),
		entries(list.Outputs, visibleRows, func(v status.Verification) g.Node { return verification(p, d.Name, v) }),
		g.If(list.Omitted > 0, h.P(h.Class("hint"), g.Text(humanize.Plural(list.Omitted, "more topic")+" not listed. List all: "),
			code(shell.Command("marks list", "--verifications", d.Name)))),
	)
}

func verification(p Page, name string, v status.Verification) g.Node {
	output, table := v.Output.String(), v.Output.Table.String()
	button := func(target, label string) g.Node {
		return h.A(h.Class("button"), h.Href(target), g.Text(label), h.Span(h.Class("visually-hidden"), text(" "+output)))
	}
	return h.Li(key(output), h.Class("heading"),
		h.Div(
			h.P(h.Class("line"), h.B(text(output)), verificationBadge(v), g.If(v.Queued, h.Span(g.Text("queued")))),
			h.P(h.Class("facts"),
				fact("Verified", formatKnownTime(v.Time)), fact("Rows", formatNonzero(v.Rows)), fact("Differences", formatNonzero(v.Differences)),
				fact("Repaired", formatNonzero(v.Repaired)), fact("Next", formatKnownTime(v.Next)),
			),
			g.Map(humanize.VerificationNotes(v), func(note string) g.Node { return abbreviate(note, problemLength, hint) }),
		),
		h.Div(h.Class("line"),
			g.If(p.CanOperate, button(Run{Table: table}.url(name), "Verify…")),
			g.If(p.CanAdminister && v.Wait == nil, button(Run{Table: table, Repair: true}.url(name), "Repair…")),
			g.If(p.CanAdminister && v.Wait != nil, button(approvalURL(name, v.Output), "Approve…")),
		),
	)
}

func verificationBadge(v status.Verification) g.Node {
	switch {
	case v.Wait != nil:
		return badge(status.Warning, "needs approval")
	case v.Error != "":
		return badge(status.Warning, "failed")
	case v.Verdict == "":
		return badge(status.Inactive, "not verified")
	case v.Verdict.IsEqual():
		return badge(status.Healthy, string(v.Verdict))
	case v.Differences > 0:
		return badge(status.Warning, string(v.Verdict))
	}
	return badge(status.Unknown, string(v.Verdict))
}

func formatNonzero(n int64) string {
	if n == 0 {
		return ""
	}
	return formatCount(n)
}

func formatKnownTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return formatTime(t)
}

// ConfirmRun renders the confirmation of a verification or a repair.
func (r *Renderer) ConfirmRun(p Page, name string, run Run) []byte {
	verb, class, effect := "Verify", "primary", "A difference marks the topic."
	if run.Repair {
		verb, class = "Repair", "danger"
		effect = "It then republishes the rows that differ, and deletes the keys that a table lacks. If that exceeds the limits of an automatic repair, it waits for approval."
	}
	title := verb + " " + cmp.Or(run.Table, "all tables") + " of " + name + "?"
	return r.renderPage(p, formLayout, title,
		h.H1(text(title)),
		h.P(g.Text("cdcd compares each table with its topics, which adds load to the database and the brokers. "+effect)),
		postForm(run.url(name), confirmButtons(name, class, verb)),
	)
}

// ConfirmApproval renders the confirmation of the repair that waits in v.
func (r *Renderer) ConfirmApproval(p Page, name string, v status.Verification) []byte {
	var writes string
	if seen := v.Wait.Approve(v.Output).Writes; seen != nil {
		writes = fmt.Sprint("&writes=", *seen)
	}
	title := "Approve the repair of " + v.Output.String() + " in " + name + "?"
	return r.renderPage(p, formLayout, title,
		h.H1(text(title)),
		message(v.Wait.Reason),
		h.P(h.ID("effect"), h.B(g.Text(humanize.RepairEffect(v.Wait)))),
		h.P(g.Text("Check that the connector reads the right database. Consumers receive these records, which cannot be undone.")),
		postForm(fmt.Sprintf("%s&deletes=%d&through=%d", approvalURL(name, v.Output), v.Wait.Deletes, v.Wait.Through)+writes, confirmButtons(name, "danger", "Approve repair")),
	)
}
