package view

import (
	"net/url"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
)

// Action is an operation on a connector.
type Action string

// The values of the query parameter action.
const (
	Pause          Action = "pause"
	Resume         Action = "resume"
	Restart        Action = "restart"
	Stop           Action = "stop"
	Snapshot       Action = "snapshot"
	CancelSnapshot Action = "cancel-snapshot"
)

// label returns "" for an unknown action.
func (a Action) label() string {
	switch a {
	case Pause, Resume, Restart, Stop, Snapshot:
		return strings.ToUpper(string(a[:1])) + string(a[1:])
	case CancelSnapshot:
		return "Cancel snapshot"
	}
	return ""
}

func (a Action) consequence() string {
	switch a {
	case Pause:
		return "The connector publishes no changes until you resume it. It keeps its position."
	case Resume:
		return "The connector resumes from its last committed position."
	case Restart:
		return "Publishing is interrupted while the connector restarts from its last committed position. " +
			"Without exactly-once delivery, consumers may receive some records again."
	case Stop:
		return "The connector publishes no changes until you resume it, and keeps its position. " +
			"Unlike pausing, stopping also ends binlog archiving. If the server purges the binlog before you resume, changes are lost."
	case Snapshot:
		return "A snapshot publishes the existing rows of these tables again. It adds load to the database and to consumers."
	case CancelSnapshot:
		return "This cancels all running and waiting incremental snapshots, including backfills. Streaming continues, and published rows stay. " +
			"Unless a snapshot has a row filter, its topics are marked as incomplete."
	}
	return ""
}

// ActionURL returns the path and query that confirm an action with GET, and perform it with POST.
func ActionURL(name string, a Action) string {
	return "/ui/action?name=" + url.QueryEscape(name) + "&action=" + url.QueryEscape(string(a))
}

func availableActions(c status.Summary) []Action {
	switch {
	case c.Target == "stopped":
		return []Action{Resume}
	case c.Target == "paused":
		return []Action{Resume, Stop}
	case c.State == "failed": // Resuming restarts it, and errors advise either.
		return []Action{Resume, Pause, Restart, Stop}
	case c.State == "running" || c.State == "snapshot":
		return []Action{Pause, Restart, Snapshot, Stop}
	}
	return []Action{Pause, Restart, Stop}
}

func actions(p Page, c status.Summary) g.Node {
	switch {
	case p.CanOperate:
		return g.Map(availableActions(c), func(a Action) g.Node { return actionControl(c.Name, a) })
	case p.CanLogin:
		return h.P(h.Class("hint"), link(LoginURL(p.URL), "Log in"), g.Text(" with the operate role to control this connector."))
	}
	return h.P(h.Class("hint"), g.Text("To control this connector, set "), code("http.token"), g.Text(" in cdcd.yaml and log in."))
}

// actionControl renders a button, or a link if the action requires confirmation.
func actionControl(name string, a Action) g.Node {
	if a == Pause || a == Resume {
		return postForm(ActionURL(name, a), h.Button(h.ID(string(a)), g.If(a == Resume, h.Class("primary")), g.Text(a.label())))
	}
	return h.A(h.ID(string(a)), h.Class("button"), h.Href(ActionURL(name, a)), g.Text(a.label()+"…"))
}

// Outcome is the result of an accepted action. The zero value renders nothing.
type Outcome struct {
	Action    Action
	Error     string // why the connector did not start the action
	Dismissed int    // the number of marks
	Queued    int    // the number of verifications
}

func (r *Renderer) notice(o Outcome, c status.Summary) g.Node {
	if o.Error != "" {
		return h.Div(h.ID("notice"), h.Class("callout diagnosis"), healthAttr(status.Failing), h.Role("alert"),
			h.Div(h.H2(g.Textf("The %s did not start for one or more tables", o.Action)), message(o.Error)),
			h.Div(h.H2(g.Text("What to do")), r.remedy("snapshot.cannot-start", o.Error, c.Name, c.Node, warningsSection)),
		)
	}
	if o.Dismissed > 0 {
		return h.P(h.ID("notice"), h.Class("callout"), h.Role("status"), g.Textf("Dismissed %s.", humanize.Plural(o.Dismissed, "mark")))
	}
	if o.Queued > 0 {
		return h.P(h.ID("notice"), h.Class("callout"), h.Role("status"), g.Textf("Queued %s.", humanize.Plural(o.Queued, "topic")))
	}
	request := string(o.Action)
	if o.Action == CancelSnapshot {
		request = "cancellation"
	}
	superseded := (o.Action == Pause) != (c.Target == "paused") || (o.Action == Stop) != (c.Target == "stopped")
	return g.If(o.Action.label() != "" && !superseded, h.P(h.ID("notice"), h.Class("callout"), h.Role("status"), g.Textf("The %s request was accepted.", request)))
}
