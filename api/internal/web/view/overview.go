package view

import (
	"cmp"
	"strconv"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
)

const (
	visibleNodes  = 6
	problemLength = 200 // characters of an error in a list
)

// Overview renders the cluster and one page of the connectors that match the query. Pages are
// numbered from 1; a number that is out of range selects the nearest page.
func (r *Renderer) Overview(p Page, o status.Overview, query string, page int) []byte {
	health, summary := headline(o)
	title := summary
	if o.Stale != "" {
		title = "Out of date · " + title
	}
	if o.Cluster != "" {
		title += " · " + o.Cluster
	}
	return r.renderPage(p, liveLayout, title,
		h.Div(h.Class("heading"),
			h.Div(
				h.H1(h.ID("verdict"), badge(health, summary)),
				h.P(h.Class("facts"), fact("Cluster", o.Cluster), fact("Served by", o.Node), updatedAt(o.Time)),
			),
			g.If(len(o.Connectors) > 0, countLinks(o.Connectors)),
		),
		staleBanner(o.Stale),
		r.nodes(o.Nodes),
		h.Section(h.ID("connectors"), h.Class("card"),
			h.Div(h.Class("heading"), h.H2(g.Text("Connectors")), g.If(len(o.Connectors) > 0, filterForm(query))),
			connectorList(o, query, page),
		),
	)
}

// headline returns the two most urgent clauses of the verdict. The counts and the nodes below it
// show the others.
func headline(o status.Overview) (status.Health, string) {
	health, verdict := humanize.Verdict(o)
	clauses := strings.Split(verdict, ", ")
	return health, strings.Join(clauses[:min(len(clauses), 2)], ", ")
}

func fact(label, value string) g.Node {
	return g.If(value != "", h.Span(g.Text(label+" "), h.B(text(value)), g.Text(" ")))
}

func (r *Renderer) nodes(nodes []status.Node) g.Node {
	nodes = urgentFirst(nodes, func(n status.Node) bool { return needsAttention(n.Health) })
	return g.If(len(nodes) > 0, card("nodes", "Nodes", collapse(nodes, visibleNodes, func(nodes []status.Node) g.Node {
		return h.Ul(g.Map(nodes, r.node))
	})))
}

func (r *Renderer) node(n status.Node) g.Node {
	return h.Li(key(n.ID), healthAttr(n.Health),
		h.P(h.Class("line"), h.B(text(n.ID)), badge(n.Health, n.State), link(overviewURL(nodePrefix+n.ID, 1), humanize.Plural(n.Connectors, "connector"))),
		h.P(h.Class("facts"), g.If(n.Address != "", h.Span(text(n.Address))), g.If(n.Release != "", h.Span(text("cdcd "+n.Release)))),
		g.If(n.State == "down" && len(n.Problems) == 0,
			h.P(h.Class("advice"), g.Text("Check its process and network. "), link(runbookURL(clusterSection), "What to do"))),
		collapse(n.Problems, 1, func(problems []string) g.Node {
			return g.Map(problems, func(problem string) g.Node {
				return h.Div(h.Class("advice"), message(problem), r.remedyLink(n.Codes[problem], problem, clusterSection))
			})
		}),
	)
}

func connectorList(o status.Overview, query string, page int) g.Node {
	matches := filterConnectors(o.Connectors, query)
	if len(matches) == 0 {
		return h.P(h.ID("empty"), explainEmptyList(o))
	}
	p := paginate(len(matches), page)
	return g.Group{
		connectorTable(matches[p.start:p.end]),
		p.render(func(relation, label string, page int) g.Node {
			return h.A(h.Class("button"), h.Rel(relation), h.Href(overviewURL(query, page)), g.Text(label))
		}),
	}
}

func explainEmptyList(o status.Overview) g.Node {
	switch {
	case len(o.Connectors) > 0:
		return g.Group{g.Text("No connector matches the filter. "), link("/ui", "Show all connectors")}
	case o.Stale != "":
		return g.Text("This node cannot list the connectors now.")
	}
	return g.Group{g.Text("Create a connector with "), code("cdcd connectors apply FILE"), g.Text(" or the REST API.")}
}

func connectorTable(connectors []*status.Summary) g.Node {
	type row = *status.Summary
	return table(connectors, func(c row) string { return c.Name }, []column[row]{
		{"Connector", false, nameAndProblem},
		{"State", false, func(c row) g.Node { return badge(c.Health, stateLabel(c)) }},
		{"Lag", true, func(c row) g.Node { return figure(c.LagSeconds, humanize.Lag) }},
		{"Rows/s", true, func(c row) g.Node { return figure(c.RowsPerSecond, humanize.Rate) }},
		{"Until data loss", true, func(c row) g.Node { return figure(c.SecondsUntilLoss, humanize.UntilLoss) }},
		{"Node", true, func(c row) g.Node { return text(cmp.Or(c.Node, "none")) }},
	})
}

func nameAndProblem(c *status.Summary) g.Node {
	name := link(ConnectorURL(c.Name), c.Name)
	if c.Problem == "" {
		return name
	}
	return g.Group{name, h.P(h.Class("problem"), healthAttr(c.Health), text(shorten(humanize.Problem(c.Problem, c.Cause.Context), problemLength)))}
}

func stateLabel(c *status.Summary) string {
	if c.SnapshotPercent == nil || *c.SnapshotPercent < 0 {
		return c.State
	}
	progress := "snapshot " + strconv.Itoa(*c.SnapshotPercent) + "%"
	if c.State == "snapshot" {
		return progress
	}
	return c.State + ", " + progress
}
