package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"time"

	"cdcd/api/connect"
	"cdcd/api/internal/web/view"
	"cdcd/connector/signal"
)

// serveConfirmation shows an action's form, or the reason why the action failed.
func (h *handler) serveConfirmation(w http.ResponseWriter, r *http.Request) {
	res := h.readResult(r)
	if res.Error == "" && parameter(r, "result") != "" { // the cookie has expired or was replaced
		res.Error = "The previous request failed, and its error is no longer available. Check the connector before you retry."
	}
	h.writeActionForm(w, r, res)
}

// writeActionForm shows an action's form with the fields and the error of res.
func (h *handler) writeActionForm(w http.ResponseWriter, r *http.Request, res result) {
	name, action := parameter(r, "name"), view.Action(parameter(r, "action"))
	detail, found := h.Cluster.Detail(r.Context(), name)
	if !found {
		h.serveUnknownConnector(w, r)
		return
	}
	form := view.ActionForm{Name: name, Action: action, Tables: res.Tables, Type: res.Type, Error: res.Error}
	switch action {
	case view.Pause, view.Resume, view.Restart, view.Stop:
	case view.CancelSnapshot:
		form.Snapshots = detail.Snapshots
	case view.Snapshot:
		form.Selection = *cmp.Or(res.Selection, &view.Selection{})
		form.Captured, form.ListError = h.listTables(r, name)
	default:
		h.serveNotFound(w, r)
		return
	}
	writeHTML(w, cmp.Or(res.Status, http.StatusOK), h.view.Confirm(h.newPage(r), form))
}

// serveAction redirects after a failure too, because a failed action may have had an effect.
func (h *handler) serveAction(w http.ResponseWriter, r *http.Request) {
	name, action := parameter(r, "name"), view.Action(parameter(r, "action"))
	form := result{Selection: new(view.ParseSelection(r.PostForm)), Tables: r.PostForm.Get("tables"), Type: r.PostForm.Get("type")}
	if problem := form.Selection.CheckLimits(); problem != "" {
		h.writeFailure(w, r, view.Failure{Status: http.StatusBadRequest, Message: problem})
		return
	}
	if r.PostForm.Has("page") { // a button of the table picker
		h.writeActionForm(w, r, form)
		return
	}
	accepted := result{Done: action, Requested: time.Now(), Type: form.Type}
	var problem *connect.Problem
	switch action {
	case view.Pause, view.Resume, view.Stop:
		_, problem = h.callREST(r, http.MethodPut, name, string(action), nil)
	case view.Restart:
		problem = h.restart(r, name)
	case view.Snapshot:
		problem = h.startSnapshot(r, name, form)
	case view.CancelSnapshot:
		problem = h.sendSignal(r, name, signal.Message{Type: "stop-snapshot", Data: "{}"})
	default:
		h.serveNotFound(w, r)
		return
	}
	if problem == nil {
		h.redirectWithResult(w, r, view.ConnectorURL(name), accepted, successLifetime)
		return
	}
	form.Status, form.Error = problem.Code, problem.Message
	h.redirectWithResult(w, r, view.ActionURL(name, action), explainUnmatched(form, problem.Cause), failureLifetime)
}

// restart fails for a paused or stopped connector, which the REST API accepts but does not
// restart.
func (h *handler) restart(r *http.Request, name string) *connect.Problem {
	body, problem := h.callREST(r, http.MethodPost, name, "restart?includeTasks=true", nil)
	if problem != nil {
		return problem
	}
	var response struct{ Tasks []struct{ State string } }
	if json.Unmarshal(body, &response) != nil || len(response.Tasks) == 0 || response.Tasks[0].State != "RESTARTING" {
		return &connect.Problem{Code: http.StatusConflict, Message: "The connector is paused or stopped. Resume it instead."}
	}
	return nil
}

// callREST calls /connectors/NAME/ROUTE with the credentials and address of r, and returns the
// response body.
func (h *handler) callREST(r *http.Request, method, name, route string, body []byte) ([]byte, *connect.Problem) {
	target, err := url.Parse("/connectors/" + url.PathEscape(name) + "/" + route)
	if err != nil {
		return nil, &connect.Problem{Code: http.StatusBadRequest, Message: err.Error()}
	}
	call := r.Clone(r.Context())
	call.Method, call.URL = method, target
	call.Body, call.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	call.Header.Set("Content-Type", "application/json")
	call.Header.Set("Accept", "application/json")
	response := &responseBuffer{header: http.Header{}}
	h.REST.ServeHTTP(response, call)
	if response.code < http.StatusBadRequest {
		return response.Bytes(), nil
	}
	problem := &connect.Problem{Code: response.code, Message: http.StatusText(response.code)}
	_ = json.Unmarshal(response.Bytes(), problem) // the status text is the fallback
	return nil, problem
}

// responseBuffer is an in-memory [http.ResponseWriter].
type responseBuffer struct {
	bytes.Buffer

	header http.Header
	code   int
}

// Header implements [http.ResponseWriter].
func (b *responseBuffer) Header() http.Header { return b.header }

// WriteHeader implements [http.ResponseWriter].
func (b *responseBuffer) WriteHeader(code int) { b.code = code }
