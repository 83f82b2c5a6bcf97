package web

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	"cdcd/api/internal/web/view"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
)

const marksChanged = "Nothing was dismissed, because the marks have changed. Check the connector's page again."

// serveDismissal shows the confirmation for GET, and dismisses marks for POST. A repeated POST is
// harmless, so a failure needs no redirect.
func (h *handler) serveDismissal(w http.ResponseWriter, r *http.Request) {
	detail, found := h.Cluster.Detail(r.Context(), parameter(r, "name"))
	if !found {
		h.serveUnknownConnector(w, r)
		return
	}
	through, err := strconv.ParseUint(parameter(r, "through"), 10, 64)
	if err != nil || through == 0 { // the REST API would dismiss all causes
		h.serveNotFound(w, r)
		return
	}
	d := view.Dismissal{Reason: mark.Reason(parameter(r, "reason")), Through: mark.Serial(through), All: parameter(r, "all") == "true"}
	shown := detail.Marks.Group(d.Reason).Newest
	if !d.Reason.IsDamage() && detail.Unverified != nil {
		shown = detail.Unverified.Newest
	}
	i := slices.IndexFunc(shown, func(m status.Mark) bool { return d.All || m.Serial == d.Through })
	switch {
	case i < 0:
		h.writeFailure(w, r, view.Failure{Status: http.StatusConflict, Message: marksChanged})
	case r.Method != http.MethodPost:
		writeHTML(w, http.StatusOK, h.view.ConfirmDismissal(h.newPage(r), detail.Name, d, shown[i]))
	case d.All:
		h.dismiss(w, r, mark.Selector{Reason: d.Reason, Through: d.Through})
	default:
		h.dismiss(w, r, mark.Selector{Reason: d.Reason, Through: d.Through, Outputs: []mark.Output{shown[i].Output}})
	}
}

func (h *handler) dismiss(w http.ResponseWriter, r *http.Request, selected mark.Selector) {
	name := parameter(r, "name")
	body, _ := json.Marshal(status.ClearRequest{Selector: selected, By: status.ByDismissal}) // cannot fail for these fields
	body, problem := h.callREST(r, http.MethodPost, name, "marks/clear", body)
	var response status.ClearResponse
	switch {
	case problem != nil:
		h.writeFailure(w, r, view.Failure{Status: problem.Code, Message: problem.Message})
	case json.Unmarshal(body, &response) != nil || response.Count(selected.Reason) == 0:
		h.writeFailure(w, r, view.Failure{Status: http.StatusConflict, Message: marksChanged})
	default:
		h.redirectWithResult(w, r, view.ConnectorURL(name), result{Dismissed: response.Count(selected.Reason)}, successLifetime)
	}
}
