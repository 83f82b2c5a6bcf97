package view

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/event"
	"cdcd/internal/health/status"
)

// Prefixes of filter terms that compare a field other than the name.
const (
	statePrefix = "is:"
	nodePrefix  = "node:"
)

// filterConnectors returns the connectors that match every word of the query, ignoring case.
func filterConnectors(connectors []status.Summary, query string) []*status.Summary {
	terms := strings.Fields(strings.ToLower(query))
	slices.Sort(terms)
	terms = slices.Compact(terms)
	matches := make([]*status.Summary, 0, len(connectors))
	for i := range connectors {
		c := &connectors[i]
		if !slices.ContainsFunc(terms, func(term string) bool { return !matchesTerm(c, term) }) {
			matches = append(matches, c)
		}
	}
	return matches
}

func matchesTerm(c *status.Summary, term string) bool {
	if state, ok := strings.CutPrefix(term, statePrefix); ok && (state == c.State || state == string(c.Health)) {
		return true
	}
	if node, ok := strings.CutPrefix(term, nodePrefix); ok && strings.EqualFold(node, c.Node) {
		return true
	}
	return strings.Contains(strings.ToLower(c.Name), term)
}

func filterForm(query string) g.Node {
	return h.Form(h.Role("search"), h.Action("/ui"),
		h.Input(h.ID("filter"), h.Type("search"), h.Name("q"), h.Value(event.Printable(query)), verbatimInput(),
			h.Aria("label", "Filter connectors"), h.Placeholder("Name, is:paused or node:ID")),
		h.Button(g.Text("Filter")),
		g.If(query != "", link("/ui", "Clear")),
	)
}

func overviewURL(query string, page int) string {
	values := url.Values{}
	if query != "" {
		values.Set("q", query)
	}
	if page > 1 {
		values.Set("page", strconv.Itoa(page))
	}
	return (&url.URL{Path: "/ui", RawQuery: values.Encode()}).String()
}

// countLinks renders the number of connectors in each condition, as a link that selects them.
func countLinks(connectors []status.Summary) g.Node {
	counts := map[status.Health]int{}
	for i := range connectors {
		counts[connectors[i].Health]++
	}
	order := status.ByUrgency()
	return h.Ul(h.ID("counts"), h.Aria("label", "Connectors by health"), g.Map(order, func(health status.Health) g.Node {
		name := string(health)
		return g.If(counts[health] > 0, h.Li(key(name),
			h.A(h.Class("button"), h.Href(overviewURL(statePrefix+name, 1)), badge(health, formatCount(counts[health])+" "+name)),
		))
	}))
}
