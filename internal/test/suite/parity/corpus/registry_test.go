package corpus

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"cdcd/internal/test/oracle/golden"
)

// registry takes schemas over Confluent's API and Apicurio's. A schema's id is the checksum
// of its text: equal ids mean equal schemas, and a key has the same partition in every run.
type registry struct {
	url string

	mu      sync.Mutex
	schemas []golden.Schema // guarded by mu
}

func startRegistry(t *testing.T) *registry {
	t.Helper()
	r := &registry{}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	r.url = server.URL
	return r
}

func (r *registry) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	body, err := io.ReadAll(q.Body)
	s, answer := golden.Schema{Text: string(body)}, `{"id":"artifact","version":"1","globalId":%[1]d,"contentId":%[1]d}`
	switch {
	case err != nil:
		return
	case strings.HasSuffix(q.URL.Path, "/artifacts"):
	case strings.HasPrefix(q.URL.Path, "/subjects/") && json.Unmarshal(body, &s) == nil:
		answer = `{"id":%d}`
	default:
		http.NotFound(w, q)
		return
	}
	s.ID = int64(crc32.ChecksumIEEE([]byte(s.Text)) >> 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.schemas = append(r.schemas, s)
	w.Header().Set("Content-Type", "application/json")
	_, _ = fmt.Fprintf(w, answer, s.ID)
}

func (r *registry) known() []golden.Schema {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.schemas)
}
