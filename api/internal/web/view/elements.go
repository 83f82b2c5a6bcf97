package view

import (
	"net/url"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/event"
	"cdcd/internal/health/status"
)

// text renders untrusted text as one line.
func text(s string) g.Node { return g.Text(event.Printable(s)) }

// message renders a complete error. The end of a long one is collapsed, so that the remedy below
// it stays visible.
func message(s string) g.Node {
	return abbreviate(s, 600, func(s string) g.Node { return h.P(h.Class("message"), linkManualPaths(event.PrintableLines(s))) })
}

// abbreviate renders up to limit characters of s, and all of a longer string in a disclosure.
func abbreviate(s string, limit int, render func(string) g.Node) g.Node {
	if short := shorten(s, limit); short != s {
		return h.Div(h.Class("abbreviated"), render(short), disclosure("Full text", render(s)))
	}
	return render(s)
}

// shorten replaces everything after limit characters with an ellipsis.
func shorten(s string, limit int) string {
	for i := range s {
		if limit == 0 {
			return s[:i] + "…"
		}
		limit--
	}
	return s
}

// key identifies a list item across refreshes. Unlike text, it keeps different names distinct.
func key(name string) g.Node { return g.Attr("data-key", url.QueryEscape(name)) }

func link(target, label string) g.Node { return h.A(h.Href(target), text(label)) }

func hint(s string) g.Node { return h.P(h.Class("hint"), linkManualPaths(event.Printable(s))) }

func code(s string) g.Node { return h.Code(text(s)) }

func disclosure(label string, children ...g.Node) g.Node {
	return h.Details(h.Summary(g.Text(label)), g.Group(children))
}

// badge renders a label with the color and the symbol of a health.
func badge(health status.Health, label string, attributes ...g.Node) g.Node {
	return h.Span(h.Class("state"), healthAttr(health), g.Group(attributes), text(label))
}

func healthAttr(health status.Health) g.Node { return g.Attr("data-health", string(health)) }

func needsAttention(health status.Health) bool {
	return health != status.Healthy && health != status.Inactive
}

// urgentFirst returns a reordered copy of items, so that collapse hides the urgent ones last.
func urgentFirst[T any](items []T, isUrgent func(T) bool) []T {
	var urgent, others []T
	for _, item := range items {
		if isUrgent(item) {
			urgent = append(urgent, item)
		} else {
			others = append(others, item)
		}
	}
	return append(urgent, others...)
}

func card(id, title string, children ...g.Node) g.Node {
	return h.Section(h.ID(id), h.Class("card"), h.H2(g.Text(title)), g.Group(children))
}

// collapse renders the first limit items, and the others in a disclosure.
func collapse[T any](items []T, limit int, render func([]T) g.Node) g.Node {
	switch {
	case len(items) == 0:
		return nil
	case len(items) <= limit:
		return render(items)
	}
	return g.Group{render(items[:limit]), disclosure(formatCount(len(items)-limit)+" more", render(items[limit:]))}
}

// column describes a table column for rows of type T.
type column[T any] struct {
	title   string
	numeric bool
	cell    func(T) g.Node
}

// table renders one row per item. On a narrow screen, the stylesheet stacks the cells and shows
// their data-label.
func table[T any](items []T, name func(T) string, columns []column[T]) g.Node {
	headers := make(g.Group, len(columns))
	attributes := make([]g.Node, len(columns))
	for i, c := range columns {
		class := g.If(c.numeric, h.Class("number"))
		headers[i] = h.Th(g.Attr("scope", "col"), class, g.Text(c.title))
		attributes[i] = g.If(c.numeric, g.Group{class, h.Data("label", c.title)})
	}
	rows := g.Map(items, func(item T) g.Node {
		row := append(make([]g.Node, 0, len(columns)+1), key(name(item)))
		for i, c := range columns {
			row = append(row, h.Td(attributes[i], c.cell(item)))
		}
		return h.Tr(row...)
	})
	return h.Table(h.THead(h.Tr(headers)), h.TBody(rows))
}
