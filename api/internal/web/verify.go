package web

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	"cdcd/api/access"
	"cdcd/api/internal/web/view"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// serveVerification checks the role, which depends on the query.
func (h *handler) serveVerification(w http.ResponseWriter, r *http.Request) {
	run, role := view.Run{Table: parameter(r, "table"), Repair: parameter(r, "repair") == "true"}, access.Operate
	if run.Repair {
		role = access.Administer
	}
	h.require(role, func(w http.ResponseWriter, r *http.Request) { h.serveRun(w, r, run) })(w, r)
}

// serveRun shows the confirmation for GET, and queues the run for POST.
func (h *handler) serveRun(w http.ResponseWriter, r *http.Request, run view.Run) {
	if r.Method == http.MethodPost {
		request := status.VerifyRequest{Repair: run.Repair}
		if run.Table != "" {
			request.Tables = []string{run.Table}
		}
		h.queue(w, r, "verifications", request)
		return
	}
	detail, found := h.Cluster.Detail(r.Context(), parameter(r, "name"))
	switch {
	case !found:
		h.serveUnknownConnector(w, r)
	// A link must not put its own text on the page.
	case run.Table != "" && !slices.ContainsFunc(listOutputs(detail), func(v status.Verification) bool { return v.Output.Table.String() == run.Table }):
		h.writeFailure(w, r, view.Failure{Status: http.StatusConflict, Message: "The connector's page no longer lists this table. Check the page again."})
	default:
		writeHTML(w, http.StatusOK, h.view.ConfirmRun(h.newPage(r), detail.Name, run))
	}
}

// serveApprovalForm shows a waiting repair. The form's URL contains the numbers that it shows.
func (h *handler) serveApprovalForm(w http.ResponseWriter, r *http.Request) {
	detail, found := h.Cluster.Detail(r.Context(), parameter(r, "name"))
	if !found {
		h.serveUnknownConnector(w, r)
		return
	}
	output := parseOutput(r)
	for _, v := range listOutputs(detail) {
		if v.Output == output && v.Wait != nil {
			writeHTML(w, http.StatusOK, h.view.ConfirmApproval(h.newPage(r), detail.Name, v))
			return
		}
	}
	h.writeFailure(w, r, view.Failure{Status: http.StatusConflict, Message: "This repair no longer waits for approval. Check the connector's page again."})
}

func (h *handler) serveApproval(w http.ResponseWriter, r *http.Request) {
	deletes, err := strconv.ParseInt(parameter(r, "deletes"), 10, 64)
	if err != nil {
		h.serveNotFound(w, r)
		return
	}
	through, _ := strconv.ParseUint(parameter(r, "through"), 10, 64) // 0 approves least
	approval := status.Approval{Output: parseOutput(r), Deletes: deletes, Through: mark.Serial(through)}
	if writes, err := strconv.ParseInt(parameter(r, "writes"), 10, 64); err == nil {
		approval.Writes = &writes
	}
	h.queue(w, r, "verifications/approve", status.ApproveRequest{Repairs: []status.Approval{approval}})
}

// queue sends a request that queues verifications. A repeated one is harmless, so a failure needs no redirect.
func (h *handler) queue(w http.ResponseWriter, r *http.Request, route string, request any) {
	name := parameter(r, "name")
	body, _ := json.Marshal(request) //nolint:errchkjson // cannot fail for these requests
	body, problem := h.callREST(r, http.MethodPost, name, route, body)
	var response status.QueueResponse
	switch {
	case problem != nil:
		h.writeFailure(w, r, view.Failure{Status: problem.Code, Message: problem.Message})
	case json.Unmarshal(body, &response) != nil || response.Queued == 0:
		h.writeFailure(w, r, view.Failure{Status: http.StatusConflict, Message: "No verification or repair was queued, because the connector has no matching topic."})
	default:
		h.redirectWithResult(w, r, view.ConnectorURL(name), result{Queued: response.Queued}, successLifetime)
	}
}

func parseOutput(r *http.Request) mark.Output {
	return mark.Output{Table: schema.ID{Database: parameter(r, "db"), Name: parameter(r, "table")}, Contract: parameter(r, "contract")}
}

func listOutputs(d status.Detail) []status.Verification {
	if d.Verifications == nil {
		return nil
	}
	return d.Verifications.Outputs
}
