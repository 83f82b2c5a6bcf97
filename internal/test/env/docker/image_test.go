package docker

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"sync/atomic"
	"testing"

	"cdcd/internal/test/env/fetch"
)

func TestFindImage_PullsOnlyOnRequest(t *testing.T) {
	var pulled atomic.Value
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case "json":
			w.WriteHeader(http.StatusNotFound)
		case "create":
			pulled.Store(r.FormValue("fromImage") + ":" + r.FormValue("tag"))
		}
		_, _ = fmt.Fprint(w, `{"ApiVersion": "1.41"}`)
	}))
	defer engine.Close()
	t.Setenv("DOCKER_HOST", engine.URL)
	for _, name := range []string{"DOCKER_MACHINE_NAME", "DOCKER_CERT_PATH", "CDCD_TEST_DOCKER"} {
		t.Setenv(name, "")
	}
	if _, err := FindImage(t.Context(), "mysql", "9.7"); !errors.Is(err, fetch.ErrUnavailable) || pulled.Load() != nil {
		t.Fatalf("by default: error %v, pulled %v", err, pulled.Load())
	}
	t.Setenv("CDCD_TEST_DOCKER", "pull")
	if _, err := FindImage(t.Context(), "mysql", "9.7"); err != nil || pulled.Load() != "mysql:9.7" {
		t.Errorf("on request: error %v, pulled %v", err, pulled.Load())
	}
}
