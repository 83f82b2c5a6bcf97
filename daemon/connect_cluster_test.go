package daemon

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/api"
)

func TestClusterChange_RefusedByDefault(t *testing.T) {
	registry, w := prometheus.NewRegistry(), httptest.NewRecorder()
	h := api.Handler(api.Config{Gatherer: registry, Registerer: registry, Token: "admin", Connectors: connectWorker{}}, true)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/cluster", strings.NewReader(`{"action":"finalize"}`))
	r.SetBasicAuth("any", "admin")
	h.ServeHTTP(w, r)
	if w.Code != http.StatusForbidden || !strings.Contains(w.Body.String(), "http.membership") {
		t.Errorf("got %d %s", w.Code, w.Body)
	}
	w = httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", http.NoBody))
	if !strings.Contains(w.Body.String(), `refused_changes_total{code="403"} 1`) {
		t.Error(w.Body)
	}
}
