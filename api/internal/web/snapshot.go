package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"cdcd/api/connect"
	"cdcd/connector/incremental"
	"cdcd/connector/signal"
)

// startSnapshot sends an execute-snapshot signal for tables, which has one name per line.
func (h *handler) startSnapshot(r *http.Request, name, tables, kind string) *connect.Problem {
	patterns, problem := parseTables(tables)
	if problem != nil {
		return problem
	}
	data, _ := json.Marshal(map[string]any{"data-collections": patterns, "type": kind}) // cannot fail for strings
	_, problem = h.callREST(r, http.MethodPost, name, "signals", signal.Message{Type: "execute-snapshot", Data: string(data)}.Text())
	if problem != nil {
		problem.Message = explainUnmatched(problem.Message, patterns)
	}
	return problem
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

// explainUnmatched rewrites an [incremental.ErrNotCaptured] message with the names as the user
// typed them. It returns other messages unchanged.
func explainUnmatched(message string, patterns []string) string {
	_, unmatched, found := strings.Cut(message, incremental.ErrNotCaptured.Error()+": ")
	if !found {
		return message
	}
	names := strings.NewReplacer(`\\`, `\`, `\`, "").Replace(unmatched)
	if unmatched == strings.Join(patterns, ", ") {
		return "No snapshot was started, because the connector does not capture these tables: " + names
	}
	return "The snapshot was requested only for the captured tables; do not submit those again. These tables are not captured: " + names
}
