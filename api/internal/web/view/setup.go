package view

import (
	"cmp"
	"net/url"
	"slices"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/event"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
)

// These limits keep a page small that is fetched every two seconds. [Renderer.Setup] has none.
const (
	visibleTopics     = 10
	visibleProperties = 60
	valueLength       = 300
)

func setupURL(name string) string { return "/ui/setup?name=" + url.QueryEscape(name) }

// Setup renders a connector's whole configuration and all of its topics.
func (r *Renderer) Setup(p Page, d status.Detail) []byte {
	title := "Setup of " + shorten(d.Name, 120)
	return r.renderPage(p, staticLayout, title,
		h.Div(h.Class("heading"), h.H1(text(title)), link(ConnectorURL(d.Name), "Back to the connector")),
		staleBanner(d.Stale),
		card("configuration", "Configuration", propertyTable(d.Setup.Properties)),
		card("topics", "Topics", topicList(d.Topics)),
	)
}

func setup(p Page, d status.Detail) g.Node {
	s := d.Setup
	if len(s.Properties) == 0 {
		return card("setup", "Setup", hint("This node has not received the configuration yet."))
	}
	item := func(id, label string, children ...g.Node) g.Node {
		return h.Div(h.ID(id), h.Dt(text(label)), h.Dd(children...))
	}
	shown := slices.Clone(s.Properties[:min(len(s.Properties), visibleProperties)])
	for i, property := range shown {
		shown[i] = status.Property{Name: shorten(property.Name, valueLength), Value: shorten(property.Value, valueLength)}
	}
	return card("setup", "Setup",
		h.Dl(
			item("database", "Database", settingValue(s.Database), g.If(s.User != "", hint("User "+shorten(s.User, valueLength)))),
			item("brokers", s.Sink, brokers(p, s), g.If(s.Namespace != "", hint("Namespace "+shorten(s.Namespace, valueLength)))),
			item("topics", "Topics", topicList(d.Topics[:min(len(d.Topics), visibleTopics)]),
				g.If(len(d.Topics) > visibleTopics, link(setupURL(d.Name)+"#topics", "All "+humanize.Plural(len(d.Topics), "topic")))),
			item("archive", "Archive", archiveRange(d)),
		),
		disclosure("Configuration", h.ID("configuration"), propertyTable(shown),
			g.If(!slices.Equal(shown, s.Properties), h.P(g.Text("This list is abbreviated. "), link(setupURL(d.Name), "Show the whole configuration")))),
	)
}

func settingValue(s string) g.Node { return h.P(text(shorten(cmp.Or(s, "Not set"), valueLength))) }

func brokers(p Page, s status.Setup) g.Node {
	switch {
	case s.Brokers != "":
		return settingValue(s.Brokers)
	case p.CanAdminister:
		return g.Group{settingValue(s.NodeBrokers), hint("In cdcd.yaml of the node that serves this page")}
	}
	return g.Group{h.P(g.Text("The brokers in cdcd.yaml")), hint("The administer role can see their addresses.")}
}

func topicList(topics []string) g.Node {
	if len(topics) == 0 {
		return h.P(g.Text("None recorded. A topic is listed after its next record."))
	}
	return h.Ul(g.Map(topics, func(topic string) g.Node { return h.Li(code(topic)) }))
}

func archiveRange(d status.Detail) g.Node {
	a := d.Archive
	switch {
	case !slices.ContainsFunc(d.Links, func(l status.Link) bool { return l.Name == status.ArchiveLink }):
		return g.Text("Not enabled")
	case a == nil:
		return g.Text("Unknown: no node reports its range now.")
	case a.Segments == 0:
		return g.Text("No segments yet")
	}
	return g.Group{
		g.If(!a.Oldest.IsZero() && !a.Newest.IsZero(), h.P(g.Text(formatTime(a.Oldest)+" to "+formatTime(a.Newest)))),
		h.P(h.Class("facts"),
			h.Span(g.Text(humanize.Bytes(a.Bytes)+" in "+humanize.Plural(a.Segments, "segment"))),
			g.If(a.Gaps > 0, badge(status.Warning, humanize.Plural(a.Gaps, "gap")+" before this range")),
		),
		h.P(h.Class("facts"), fact("From", shorten(a.From, problemLength)), fact("To", shorten(a.To, problemLength))),
	}
}

func propertyTable(properties []status.Property) g.Node {
	type row = status.Property
	return g.Group{
		hint("Values that may be secret are masked, and references are not resolved."),
		table(properties, func(p row) string { return p.Name }, []column[row]{
			{"Property", false, func(p row) g.Node { return text(p.Name) }},
			{"Value", false, func(p row) g.Node { return h.P(h.Class("message"), g.Text(event.PrintableLines(p.Value))) }},
		}),
	}
}
