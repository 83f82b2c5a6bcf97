package view

import (
	"cmp"
	"net/http"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/event"
	"cdcd/internal/health/status"
)

// ActionForm is the content of a confirmation.
type ActionForm struct {
	Name   string // the connector
	Action Action
	Tables string // the typed tables of a snapshot, one per line
	Type   string // the type of a snapshot: incremental (the default) or blocking
	Error  string // why the previous submission was rejected

	Captured  []string // the sorted tables to pick from
	ListError error    // why Captured is empty, or nil
	Selection Selection
	Snapshots []status.Snapshot // the snapshots before a cancellation
}

// Confirm renders the confirmation of an action, with the options of a snapshot.
func (r *Renderer) Confirm(p Page, f ActionForm) []byte {
	title, submit, class := f.Action.label()+" "+f.Name+"?", f.Action.label()+" connector", "primary"
	if f.Action == Snapshot {
		title, submit = "Start a snapshot of "+f.Name+"?", "Start snapshot"
	}
	if f.Action == CancelSnapshot {
		title, submit, class = "Cancel the snapshot of "+f.Name+"?", f.Action.label(), "danger"
	}
	if f.Action == Stop {
		class = "danger"
	}
	return r.renderPage(p, formLayout, title,
		h.H1(text(title)),
		h.P(g.Text(f.Action.consequence())),
		g.If(f.Action == CancelSnapshot, pendingTables(f.Snapshots)),
		errorCallout(f.Error),
		postForm(ActionURL(f.Name, f.Action),
			g.If(f.Action == Snapshot, snapshotFields(f)),
			confirmButtons(f.Name, class, submit),
		),
	)
}

func confirmButtons(name, class, submit string) g.Node {
	return h.Div(h.Class("line"),
		h.Button(h.ID("confirm"), h.Class(class), g.Text(submit)),
		h.A(h.ID("cancel"), h.Class("button"), h.Href(ConnectorURL(name)), g.Text("Back")),
	)
}

func snapshotFields(f ActionForm) g.Node {
	option := func(value, label, effect string) g.Node {
		return h.Label(
			h.Input(h.ID("type-"+value), h.Type("radio"), h.Name("type"), h.Value(value), h.Required(),
				g.If(value == cmp.Or(f.Type, "incremental"), h.Checked())),
			h.Span(h.B(g.Text(label)), g.Text(" "+effect)),
		)
	}
	return g.Group{
		tableFields(f),
		h.FieldSet(h.Legend(g.Text("Type")),
			option("incremental", "Incremental.", "Streaming continues. It needs GTIDs or a signal table, and skips tables without a key."),
			option("blocking", "Blocking.", "Streaming waits until the snapshot is complete. You cannot cancel it."),
		),
	}
}

// tableFields asks for typed names if there is no list to pick from.
func tableFields(f ActionForm) g.Node {
	var reason string
	switch {
	case f.ListError != nil:
		reason = "This node cannot list the tables: " + f.ListError.Error()
	case len(f.Captured) == 0:
		reason = "The connector has not stored the definition of a captured table yet."
	case f.Tables == "":
		return tablePicker(f.Captured, f.Selection)
	}
	return g.Group{
		g.If(reason != "", h.P(h.Class("callout warning"), text(reason))),
		field("tables", "Tables", g.Text("One per line, as database.table, without quotes. Case is ignored."),
			h.Textarea, h.Rows("4"), g.Text(event.PrintableLines(strings.ReplaceAll(f.Tables, "\r\n", "\n")))),
	}
}

func pendingTables(snapshots []status.Snapshot) g.Node {
	for _, s := range snapshots {
		if s.Incremental {
			return h.Div(h.ID("pending"),
				entries(s.Tables, visibleRows, func(t status.TableProgress) g.Node {
					return h.Li(h.Class("line"), h.B(text(t.Table)), h.Span(text(progressLabel(t.Progress))))
				}),
				omittedTables(s),
			)
		}
	}
	return hint("The connector reports no incremental snapshot now.")
}

// field renders a required form control with its label and description.
func field(name, label string, description g.Node, control func(...g.Node) g.Node, children ...g.Node) g.Node {
	return h.Div(h.Class("field"),
		h.Label(h.For(name), g.Text(label)),
		control(h.ID(name), h.Name(name), h.Required(), h.Aria("describedby", name+"-help"), verbatimInput(), g.Group(children)),
		h.P(h.ID(name+"-help"), h.Class("hint"), description),
	)
}

// verbatimInput keeps a phone's keyboard from correcting names.
func verbatimInput() g.Node {
	return g.Group{g.Attr("autocapitalize", "none"), g.Attr("spellcheck", "false")}
}

func errorCallout(problem string) g.Node {
	return g.If(problem != "", h.P(h.ID("error"), h.Class("callout"), healthAttr(status.Failing), h.Role("alert"), text(problem)))
}

// Login renders the login form. The problem, if any, explains why the previous attempt failed.
func (r *Renderer) Login(p Page, next, problem string) []byte {
	p.CanLogin = false // The header would link to this page.
	return r.renderPage(p, formLayout, "Log in",
		h.H1(g.Text("Log in")),
		errorCallout(problem),
		postForm(LoginURL(next),
			field("token", "Token", g.Group{g.Text("A token from "), code("http.users"), g.Text(" or "), code("http.token"), g.Text(" in cdcd.yaml.")},
				h.Input, h.Type("password"), h.AutoComplete("current-password"), h.AutoFocus()),
			h.Button(h.ID("submit"), h.Class("primary"), g.Text("Log in")),
		),
	)
}

// Failure is the content of an error page.
type Failure struct {
	Status  int // the HTTP status code
	Message string
}

// Error renders the page of a failed request.
func (r *Renderer) Error(p Page, f Failure) []byte {
	title := cmp.Or(http.StatusText(f.Status), "Error")
	return r.renderPage(p, formLayout, title, h.H1(g.Text(title)), errorCallout(f.Message), recoveryLinks(p, f))
}

func recoveryLinks(p Page, f Failure) g.Node {
	denied := f.Status == http.StatusUnauthorized || f.Status == http.StatusForbidden
	return h.P(h.Class("line"),
		g.If(denied && p.CanLogin, link(LoginURL(p.URL), "Log in")),
		link("/ui", "Go to the overview"),
	)
}
