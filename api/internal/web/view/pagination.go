package view

import (
	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"
)

const pageSize = 50

// pagination is the visible range of a long list.
type pagination struct{ number, start, end, total int }

// paginate numbers pages from 1. A number that is out of range selects the nearest page.
func paginate(total, number int) pagination {
	number = max(min(number, (total+pageSize-1)/pageSize), 1)
	return pagination{number, (number - 1) * pageSize, min(number*pageSize, total), total}
}

// render calls control for the neighboring pages, with the relation prev or next.
func (p pagination) render(control func(relation, label string, page int) g.Node) g.Node {
	return g.If(p.total > pageSize, h.Nav(h.ID("pages"), h.Aria("label", "Pages"),
		h.Span(g.Textf("%s–%s of %s", formatCount(p.start+1), formatCount(p.end), formatCount(p.total))),
		g.If(p.start > 0, control("prev", "Previous", p.number-1)),
		g.If(p.end < p.total, control("next", "Next", p.number+1)),
	))
}
