package view

import (
	"net/url"
	"slices"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
)

// ConnectorURL returns the path and query of a connector's page.
func ConnectorURL(name string) string { return "/ui/connector?name=" + url.QueryEscape(name) }

// Connector renders a connector's page.
func (r *Renderer) Connector(p Page, d status.Detail, outcome Outcome) []byte {
	title := shorten(d.Name, 60) + ": " + d.State
	if d.Stale != "" {
		title += " (out of date)"
	} else if d.Health == status.Warning {
		title += " (warning)"
	}
	progress := snapshots(p, d)
	unfinished := slices.ContainsFunc(d.Snapshots, func(s status.Snapshot) bool { return s.State != "complete" })
	verified := verifications(p, d)
	isWaiting := d.Verifications != nil && d.Verifications.Summary.Waiting > 0
	return r.renderPage(p, liveLayout, title,
		h.Div(h.Class("heading"),
			h.Div(
				h.Div(h.Class("line"), h.H1(text(shorten(d.Name, 120))), badge(d.Health, stateLabel(&d.Summary), h.ID("state"))),
				h.P(h.Class("facts"), fact("Node", d.Node), fact("File", d.File), updatedAt(d.Time)),
			),
			h.Div(h.ID("actions"), actions(p, d.Summary)),
		),
		r.notice(outcome, d.Summary),
		staleBanner(d.Stale),
		r.currentProblem(d.Summary),
		g.If(isWaiting, verified),
		marks(p, d),
		figures(d.Summary),
		r.linkChain(d),
		g.If(unfinished, progress),
		h.Div(h.Class("charts"), rateChart().render(d.History, d.Time), lagChart().render(d.History, d.Time)),
		setup(p, d),
		g.If(!unfinished, progress),
		unverified(p, d),
		g.If(!isWaiting, verified),
		deadLetters(d),
		r.recentErrors(d.Name, d.Errors, d.Time),
		tableCounts(d.Activity),
		schemaChanges(d.Activity),
		contracts(d.Contracts),
	)
}

func (r *Renderer) currentProblem(c status.Summary) g.Node {
	if c.Problem == "" {
		return nil
	}
	return h.Section(h.Class("callout diagnosis"), healthAttr(c.Health),
		h.Div(h.ID("problem"), h.H2(g.Text("Problem")), message(c.Problem)),
		h.Div(h.ID("remedy"), h.H2(g.Text("What to do")), r.remedy(c.Cause.Code, c.Problem, c.Name, c.Node, fallbackSection(c)),
			g.If(c.State == "failed", r.failureHint(c))),
	)
}

func figures(c status.Summary) g.Node {
	item := func(label string, value g.Node, meaning string) g.Node {
		return h.Div(h.Dt(g.Text(label)), h.Dd(h.B(value), hint(meaning)))
	}
	loss := "from a binlog purge"
	if c.State == "running" && c.Health == status.Healthy {
		loss = "if it stops now"
	}
	return h.Dl(h.ID("figures"), h.Class("card"),
		item("Lag", figure(c.LagSeconds, humanize.Lag), "behind the database"),
		item("Rate", figure(c.RowsPerSecond, humanize.Rate), "rows per second"),
		item("Until data loss", figure(c.SecondsUntilLoss, humanize.UntilLoss), loss),
	)
}

func (r *Renderer) linkChain(d status.Detail) g.Node {
	return g.If(len(d.Links) > 0 || d.Position != "", card("links", "Data flow",
		h.Ol(g.Map(d.Links, func(l status.Link) g.Node {
			return h.Li(key(l.Name), healthAttr(l.Health),
				h.P(h.Class("line"), h.B(text(l.Name)), badge(l.Health, string(l.Health))),
				r.describeLink(l, d.Problem),
			)
		})),
		g.If(d.Position != "", abbreviate("Position "+d.Position, problemLength, hint)),
	))
}

func (r *Renderer) describeLink(l status.Link, currentProblem string) g.Node {
	description := abbreviate(l.Text, 100, hint)
	switch {
	case l.Text == "" || (l.Health != status.Failing && l.Health != status.Warning):
		return description
	case strings.Contains(currentProblem, l.Text):
		return hint("See the problem above.")
	}
	return h.Div(h.Class("advice"), description, r.remedyLink(l.Code, l.Text, warningsSection))
}
