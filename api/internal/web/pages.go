package web

import (
	"bytes"
	"net/http"
	"strconv"
	"strings"
	"time"

	"cdcd/api/access"
	"cdcd/api/internal/web/view"
	"cdcd/internal/health/manual"
	"cdcd/internal/health/status"
)

func (h *handler) serveOverview(w http.ResponseWriter, r *http.Request) {
	number, _ := strconv.Atoi(parameter(r, "page")) // the renderer clamps it
	page, overview := h.newPage(r), h.Cluster.Overview(r.Context())
	state := pageState{stale: overview.Stale, nodes: overview.Nodes, connectors: overview.Connectors}
	writeHTML(w, http.StatusOK, h.cache.load(page, state, func() []byte { return h.view.Overview(page, overview, parameter(r, "q"), number) }))
}

func (h *handler) serveConnector(w http.ResponseWriter, r *http.Request) {
	detail, found := h.Cluster.Detail(r.Context(), parameter(r, "name"))
	if !found {
		h.serveUnknownConnector(w, r)
		return
	}
	page, res := h.newPage(r), h.readResult(r)
	outcome := view.Outcome{Action: res.Done, Dismissed: res.Dismissed, Queued: res.Queued, Error: findSnapshotError(res, detail.Errors)}
	state := pageState{stale: detail.Stale, outcome: outcome, connectors: []status.Summary{detail.Summary}}
	writeHTML(w, http.StatusOK, h.cache.load(page, state, func() []byte { return h.view.Connector(page, detail, outcome) }))
}

func (h *handler) serveSetup(w http.ResponseWriter, r *http.Request) {
	detail, found := h.Cluster.Detail(r.Context(), parameter(r, "name"))
	if !found {
		h.serveUnknownConnector(w, r)
		return
	}
	writeHTML(w, http.StatusOK, h.view.Setup(h.newPage(r), detail))
}

func (h *handler) serveManual(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, manualPath+"/")
	switch r.URL.Path {
	case manualPath:
		name = manual.Index
	case runbookPath:
		name = manual.Runbook
	}
	document, found := h.view.Manual(h.newPublicPage(r), name)
	if !found {
		h.serveNotFound(w, r)
		return
	}
	writeHTML(w, http.StatusOK, document)
}

// serveAsset allows caching only if the URL names this node's version of the file. During an
// upgrade, a load balancer can send a new page's request to an old node.
func (h *handler) serveAsset(w http.ResponseWriter, r *http.Request) {
	asset, found := h.view.Asset(r.PathValue("file"))
	if !found {
		h.serveNotFound(w, r)
		return
	}
	if parameter(r, "v") == asset.Version {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	w.Header().Set("Content-Type", asset.ContentType)
	w.Header().Set("ETag", strconv.Quote(asset.Version))
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(asset.Body))
}

func (h *handler) serveNotFound(w http.ResponseWriter, r *http.Request) {
	h.writeFailure(w, r, view.Failure{Status: http.StatusNotFound, Message: "This page does not exist."})
}

// serveUnknownConnector omits the name, so that a link cannot put its own text on the page.
func (h *handler) serveUnknownConnector(w http.ResponseWriter, r *http.Request) {
	if stale := h.Cluster.Overview(r.Context()).Stale; stale != "" {
		h.writeFailure(w, r, view.Failure{Status: http.StatusServiceUnavailable, Message: "This node cannot look up the connector now: " + stale})
		return
	}
	h.writeFailure(w, r, view.Failure{Status: http.StatusNotFound, Message: "This connector does not exist. It may have been deleted."})
}

func (h *handler) newPage(r *http.Request) view.Page {
	return view.Page{
		User: h.Guard.Name(r), CanOperate: h.Guard.Check(r, access.Operate) == nil, CanAdminister: h.Guard.Check(r, access.Administer) == nil,
		CanLogin: h.hasTokens(), CanLogout: h.sessionToken(r) != "", URL: r.URL.RequestURI(),
	}
}

// newPublicPage names the user only in a session. A page that needs no authentication does not
// log an invalid Authorization header, so it must not reveal a valid one.
func (h *handler) newPublicPage(r *http.Request) view.Page {
	page := h.newPage(r)
	if !page.CanLogout {
		page.User = ""
	}
	return page
}

func (h *handler) writeFailure(w http.ResponseWriter, r *http.Request, f view.Failure) {
	writeHTML(w, f.Status, h.view.Error(h.newPublicPage(r), f))
}

func writeHTML(w http.ResponseWriter, code int, document []byte) {
	if code == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer realm="cdcd"`) // Basic would open a password prompt
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(document)))
	w.WriteHeader(code)
	_, _ = w.Write(document) //nolint:gosec // package view escapes all text; the write fails only if the client disconnected
}

func redirect(w http.ResponseWriter, r *http.Request, location string) {
	http.Redirect(w, r, location, http.StatusSeeOther) //nolint:gosec // callers pass a fixed path or the result of localURL
}

// parameter returns a value of the query. Forms use it instead of hidden fields, in which browsers
// rewrite line breaks.
func parameter(r *http.Request, name string) string {
	return r.URL.Query().Get(name)
}
