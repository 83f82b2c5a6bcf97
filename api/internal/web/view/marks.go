package view

import (
	"fmt"
	"net/url"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	shell "cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
)

// Dismissal selects marks as a page has shown them, so that it never covers a later cause.
type Dismissal struct {
	Reason  mark.Reason
	Through mark.Serial
	All     bool // every mark of the reason; otherwise the one whose serial is Through
}

// URL returns the path and query that confirm the dismissal with GET, and perform it with POST.
func (d Dismissal) URL(name string) string {
	return fmt.Sprintf("/ui/dismiss?name=%s&reason=%s&through=%d&all=%t", url.QueryEscape(name), url.QueryEscape(string(d.Reason)), d.Through, d.All)
}

func marks(p Page, d status.Detail) g.Node {
	if d.Marks == nil {
		return nil
	}
	return card("marks", "Topics that may differ from their tables", g.Map(d.Marks.Groups, func(group status.MarkGroup) g.Node {
		return markGroup(p, d.Name, group, shell.Command("marks list", "", d.Name))
	}))
}

func unverified(p Page, d status.Detail) g.Node {
	u := d.Unverified
	if u == nil {
		return nil
	}
	return card("unverified", "Unverified topics",
		h.P(g.Text("No difference is known, but cdcd cannot prove these changes harmless. "), g.If(u.Count > 1, g.Group{g.Text("Run: "), code(u.Fix)})),
		markGroup(p, d.Name, u.MarkGroup, shell.Command("marks list", "--unverified", d.Name)),
	)
}

func markGroup(p Page, name string, group status.MarkGroup, listCommand string) g.Node {
	dismiss := func(selected Dismissal, label string, children ...g.Node) g.Node {
		return g.If(p.CanOperate, h.A(h.Class("button"), h.Href(selected.URL(name)), g.Text(label), g.Group(children)))
	}
	more := group.Count - len(group.Newest)
	return h.Ul(key(string(group.Reason)), h.Class("entries"),
		g.Map(group.Newest, func(m status.Mark) g.Node {
			return h.Li(key(m.Output.String()), h.Class("heading"),
				h.Div(describeMark(m), g.Map(humanize.Fix(m), func(s mark.Step) g.Node { return h.P(text(s.Text+" "), g.If(s.Command != "", code(s.Command))) })),
				dismiss(Dismissal{Reason: m.Reason, Through: m.Serial}, "Dismiss…",
					h.Span(h.Class("visually-hidden"), text(fmt.Sprintf(" %s (%s)", m.Output, m.Reason)))),
			)
		}),
		g.If(more > 0, h.Li(h.Class("heading"),
			h.Div(h.B(text(formatCount(more)+" more with the reason "+string(group.Reason)+".")), g.Text(" List them: "), code(listCommand)),
			dismiss(Dismissal{Reason: group.Reason, Through: group.Through, All: true}, "Dismiss all "+formatCount(group.Count)+"…"),
		)),
	)
}

func describeMark(m status.Mark) g.Node {
	health := status.Warning
	if !m.Reason.IsDamage() {
		health = status.Inactive
	}
	return g.Group{
		h.P(h.Class("line"), h.B(text(m.Output.String())), badge(health, string(m.Reason)), h.Span(text(m.Cause))),
		h.P(h.Class("facts"), h.Span(g.Text(formatTime(m.Time))), fact("Position", m.Position)),
	}
}

// ConfirmDismissal renders the confirmation of a dismissal. m is its mark, unless d.All is set.
func (r *Renderer) ConfirmDismissal(p Page, name string, d Dismissal, m status.Mark) []byte {
	title := "Dismiss this mark of " + name + "?"
	if d.All {
		title = "Dismiss all marks of " + name + " with the reason " + string(d.Reason) + "?"
	}
	return r.renderPage(p, formLayout, title,
		h.H1(text(title)),
		g.If(!d.All, h.Div(describeMark(m))),
		h.P(g.Text("A dismissal repairs nothing, and cannot be undone. A mark stays if it has a newer cause than the page showed.")),
		postForm(d.URL(name), confirmButtons(name, "danger", "Dismiss")),
	)
}

func deadLetters(d status.Detail) g.Node {
	return g.If(d.DeadLetters > 0, card("dead-letters", "Dead letters",
		h.P(g.Text("The connector has skipped "), h.B(g.Text(humanize.Plural(int(d.DeadLetters), "change"))),
			g.Text(" in total. List the letters: "), code(shell.Command("dead-letters", "", d.Name))),
	))
}
