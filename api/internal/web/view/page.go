package view

import (
	"bytes"
	"net/url"
	"strings"
	"sync"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/internal/health/runbook"
)

// Renderer renders complete HTML documents. It is safe for concurrent use, and does not modify
// its arguments.
type Renderer struct {
	assets  map[string]Asset
	manual  manualPages
	runbook func() *runbook.Runbook
}

// New returns a Renderer that parses each page of the manual on first use.
func New() *Renderer {
	return &Renderer{assets: loadAssets(), manual: newManualPages(), runbook: sync.OnceValue(runbook.Load)}
}

// Page describes a request and its user.
type Page struct {
	User          string // "" for a guest
	CanOperate    bool
	CanAdminister bool
	CanLogin      bool   // the node accepts tokens
	CanLogout     bool   // the user is logged in
	URL           string // the request URI, to which a login returns
}

// LoginURL returns the path and query of a login that continues to next.
func LoginURL(next string) string { return "/ui/login?next=" + url.QueryEscape(next) }

func postForm(target string, children ...g.Node) g.Node {
	return h.Form(h.Method("post"), h.Action(target), g.Group(children))
}

// layout is the class of a page's main element.
type layout string

const (
	liveLayout   layout = "live" // refreshed by the script
	staticLayout layout = "static"
	formLayout   layout = "form"
	proseLayout  layout = "prose"
)

func (r *Renderer) renderPage(p Page, l layout, title string, content ...g.Node) []byte {
	document := h.Doctype(h.HTML(h.Lang("en"),
		h.Head(
			h.Meta(h.Charset("utf-8")),
			h.Meta(h.Name("viewport"), h.Content("width=device-width, initial-scale=1")),
			h.TitleEl(text(title+" · cdcd")),
			h.Link(h.Rel("icon"), h.Href(r.assetURL("icon.svg"))),
			h.Link(h.Rel("stylesheet"), h.Href(r.assetURL("style.css"))),
			g.If(l != proseLayout, h.Script(h.Type("module"), h.Src(r.assetURL("refresh.js")))),
		),
		h.Body(
			r.header(p),
			g.If(l == liveLayout, offlineBanner()),
			h.Main(h.ID("main"), h.Class(string(l)), h.TabIndex("-1"), g.Group(content)),
		),
	))
	var b bytes.Buffer
	b.Grow(32 << 10)
	_ = document.Render(&b) // Writing to a bytes.Buffer cannot fail.
	return b.Bytes()
}

func (r *Renderer) header(p Page) g.Node {
	return h.Header(h.ID("header"),
		h.A(h.Class("skip"), h.Href("#main"), g.Text("Skip to content")),
		h.Span(h.Class("brand"), h.Img(h.Src(r.assetURL("icon.svg")), h.Alt(""), h.Width("22"), h.Height("22")), g.Text("cdcd")),
		h.Nav(h.Aria("label", "Main"), link("/ui", "Overview"), link(runbookPath, "Runbook")),
		h.Div(h.Class("account"),
			g.If(p.User != "", h.Span(h.ID("user"), text(p.User))),
			g.If(p.CanLogin && !p.CanLogout, h.A(h.ID("login"), h.Href(LoginURL(p.URL)), g.Text("Log in"))),
			g.If(p.CanLogout, postForm("/ui/logout", h.Button(h.ID("logout"), g.Text("Log out")))),
		),
	)
}

// offlineBanner is filled in by the script. The age is outside the live region, because a screen
// reader would announce it every second.
func offlineBanner() g.Node {
	return g.Group{
		h.NoScript(h.P(h.Class("callout warning"), g.Text("This page does not refresh without JavaScript. Reload it for current data."))),
		h.Div(h.ID("announcement"), h.Class("visually-hidden"), h.Role("status")),
		h.Aside(h.ID("offline"), h.Class("warning"), h.Aria("label", "Connection"), g.Attr("hidden"),
			h.Strong(g.Text("This page is out of date. ")),
			h.Span(h.ID("offline-reason")), g.Text(" "), h.Span(h.ID("offline-age")), g.Text(" "),
			h.A(h.ID("offline-link"), h.Href("/ui"), g.Text("Overview")),
		),
	}
}

func staleBanner(reason string) g.Node {
	return g.If(reason != "", h.P(h.ID("stale"), h.Class("callout warning"),
		h.Strong(g.Text("This data may be out of date: ")), text(strings.TrimSuffix(reason, ".")+". "),
		link(runbookURL(clusterSection), "What to do"),
	))
}

func updatedAt(t time.Time) g.Node {
	return g.If(!t.IsZero(), h.Span(h.ID("updated"), g.Text("Updated "+t.UTC().Format("15:04:05 MST"))))
}
