package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"cdcd/api/connect"
	"cdcd/api/internal/web/view"
	"cdcd/connector/incremental"
	"cdcd/connector/signal"
	"cdcd/internal/health/status"
)

// maxClockSkew is how far the clock of a connector's node may be behind this node's.
const maxClockSkew = 5 * time.Second

// startSnapshot sends an execute-snapshot signal for tables, which has one name per line.
func (h *handler) startSnapshot(r *http.Request, name, tables, kind string) *connect.Problem {
	patterns, problem := parseTables(tables)
	if problem != nil {
		return problem
	}
	data, _ := json.Marshal(map[string]any{"data-collections": patterns, "type": kind}) // cannot fail for strings
	_, problem = h.callREST(r, http.MethodPost, name, "signals", signal.Message{Type: "execute-snapshot", Data: string(data)}.Text())
	if problem != nil && strings.HasSuffix(problem.Message, incremental.ErrNotStreaming.Error()) {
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
		if res.Requested.Sub(e.Time) < maxClockSkew && strings.HasPrefix(e.Message, "cannot start the requested incremental snapshot") {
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

// explainUnmatched rewrites an [incremental.ErrNotCaptured] failure, and leaves only the rejected
// tables in the form. It returns other failures unchanged.
func explainUnmatched(res result) result {
	_, unmatched, found := strings.Cut(res.Error, incremental.ErrNotCaptured.Error()+": ")
	if !found {
		return res
	}
	patterns, _ := parseTables(res.Tables) // startSnapshot has validated them
	rejected := slices.DeleteFunc(slices.Clone(patterns), func(p string) bool { return !strings.Contains(", "+unmatched+", ", ", "+p+", ") })
	unquote := strings.NewReplacer(`\\`, `\`, `\`, "").Replace
	res.Tables = unquote(strings.Join(rejected, "\n"))
	res.Error = "The snapshot was requested only for the captured tables. These tables are not captured: "
	if len(rejected) == len(patterns) {
		res.Error = "No snapshot was started, because the connector does not capture these tables: "
	}
	res.Error += unquote(unmatched)
	return res
}
