package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"cdcd/api/connect"
	"cdcd/api/internal/web/view"
	"cdcd/connector/signal"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/internal/problem/frozen"
)

// maxClockSkew is how far the clock of a connector's node may be behind this node's.
const maxClockSkew = 5 * time.Second

const noneCaptured = "No snapshot was started, because the connector does not capture these tables: "

// listTimeout limits the listing of a connector's tables, including a leader election.
const listTimeout = 10 * time.Second

func (h *handler) listTables(r *http.Request, name string) ([]string, error) {
	ctx, cancel := context.WithTimeout(r.Context(), listTimeout)
	defer cancel()
	return h.Cluster.CapturedTables(ctx, name)
}

// startSnapshot sends an execute-snapshot signal for the tables that were picked or typed.
func (h *handler) startSnapshot(r *http.Request, name string, form result) (problem *connect.Problem) {
	var patterns []string
	if form.Tables != "" {
		patterns, problem = parseTables(form.Tables)
	} else {
		patterns, problem = h.resolveSelection(r, name, *form.Selection)
	}
	if problem != nil {
		return problem
	}
	data, _ := json.Marshal(map[string]any{"data-collections": patterns, "type": form.Type}) // cannot fail for strings
	return h.sendSignal(r, name, signal.Message{Type: "execute-snapshot", Data: string(data)})
}

// resolveSelection returns a pattern for each picked table, so that the connector reports each one that it skips.
func (h *handler) resolveSelection(r *http.Request, name string, s view.Selection) ([]string, *connect.Problem) {
	captured, err := h.listTables(r, name)
	if err != nil {
		return nil, &connect.Problem{Code: http.StatusServiceUnavailable, Message: "No snapshot was started, because this node cannot list the tables: " + err.Error()}
	}
	selected, missing := s.Resolve(captured)
	switch {
	case len(missing) > 0:
		return nil, &connect.Problem{Code: http.StatusConflict, Message: noneCaptured + strings.Join(missing, ", ")}
	case len(selected) == 0:
		return nil, &connect.Problem{Code: http.StatusBadRequest, Message: "Select at least one table."}
	}
	spellings := map[string]int{}
	for _, table := range captured {
		spellings[foldCase(table)]++
	}
	for i, table := range selected {
		// The connector finds a plain name without a search, but trims it and ignores its case.
		selected[i] = regexp.QuoteMeta(table)
		if spellings[foldCase(table)] > 1 || table != strings.TrimSpace(table) {
			selected[i] = "(?-i:" + selected[i] + ")"
		}
	}
	return selected, nil
}

func foldCase(name string) string { return strings.ToLower(strings.ToUpper(name)) }

func (h *handler) sendSignal(r *http.Request, name string, m signal.Message) *connect.Problem {
	_, problem := h.callREST(r, http.MethodPost, name, "signals", m.Text())
	if problem != nil && problem.Cause.Code == "request.not-streaming" {
		problem.Message += "; retry when it is running and any initial or blocking snapshot is complete"
	}
	return problem
}

// findSnapshotError returns the reason why an accepted incremental snapshot did not start, or "".
// The connector acknowledges such a signal, and reports the reason only as a recent error.
func findSnapshotError(res result, recent []status.RecentError) string {
	if res.Done != view.Snapshot || res.Type == "blocking" {
		return ""
	}
	for _, e := range recent {
		if res.Requested.Sub(e.Time) < maxClockSkew && frozen.Recognize(problem.Report{Code: e.Code}, e.Message).Code == "snapshot.cannot-start" {
			return e.Message
		}
	}
	return ""
}

// parseTables converts table names to regular expressions that match them literally.
func parseTables(text string) (patterns []string, problem *connect.Problem) {
	for i, line := range strings.Split(text, "\n") {
		name := strings.TrimSpace(line)
		if name == "" {
			continue
		}
		if database, table, _ := strings.Cut(name, "."); database == "" || table == "" {
			return nil, &connect.Problem{Code: http.StatusBadRequest, Message: fmt.Sprintf("Line %d must have the form database.table.", i+1)}
		}
		patterns = append(patterns, regexp.QuoteMeta(name))
	}
	if len(patterns) == 0 {
		return nil, &connect.Problem{Code: http.StatusBadRequest, Message: "Enter at least one table, as database.table."}
	}
	return patterns, nil
}

// explainUnmatched rewrites the failure for tables that are not captured, and leaves only the rejected
// tables in the form. It returns other failures unchanged.
func explainUnmatched(res result, cause problem.Report) result {
	unmatched := cause.Subject
	if cause.Code != "request.signal-refused" || unmatched == "" {
		return res
	}
	unquote := strings.NewReplacer(`\\`, `\`, `\)`, ")", `\`, "", "(?-i:", "", ")", "").Replace
	if res.Tables == "" {
		res.Selection = nil // submitting it again would repeat the other tables
		res.Error = "The snapshot was requested only for the selected tables that are captured. These are not: " + unquote(unmatched)
		return res
	}
	patterns, _ := parseTables(res.Tables) // startSnapshot has validated them
	rejected := slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return !strings.Contains(", "+unmatched+", ", ", "+p+", ") })
	res.Tables = unquote(strings.Join(rejected, "\n"))
	res.Error = "The snapshot was requested only for the captured tables. These tables are not captured: "
	if len(rejected) == len(patterns) {
		res.Error = noneCaptured
	}
	res.Error += unquote(unmatched)
	return res
}
