package registry

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
)

// Memory is an in-memory registry for development that accepts every schema. It implements
// registration and lookup by ID from Confluent's API.
type Memory struct {
	mux http.ServeMux

	mu      sync.Mutex        // guards the following fields
	schemas []json.RawMessage // registration request bodies, indexed by ID - 1
	ids     map[string]int    // maps a request body to its ID
}

// NewMemory returns an empty registry.
func NewMemory() *Memory {
	m := &Memory{ids: map[string]int{}}
	m.mux.HandleFunc("POST /subjects/{subject}/versions", m.handleRegister)
	m.mux.HandleFunc("GET /schemas/ids/{id}", m.handleGet)
	return m
}

// ServeHTTP implements [http.Handler].
func (m *Memory) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.mux.ServeHTTP(w, r) }

func (m *Memory) handleRegister(w http.ResponseWriter, r *http.Request) {
	var schema json.RawMessage
	if err := json.NewDecoder(r.Body).Decode(&schema); err != nil {
		http.Error(w, `{"message":"the schema is not valid JSON"}`, http.StatusUnprocessableEntity)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	id, known := m.ids[string(schema)]
	if !known {
		m.schemas = append(m.schemas, schema)
		id = len(m.schemas)
		m.ids[string(schema)] = id
	}
	_, _ = fmt.Fprintf(w, `{"id":%d}`, id)
}

func (m *Memory) handleGet(w http.ResponseWriter, r *http.Request) {
	var id int
	_, err := fmt.Sscan(r.PathValue("id"), &id)
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil || id < 1 || id > len(m.schemas) {
		http.Error(w, `{"message":"Schema not found"}`, http.StatusNotFound)
		return
	}
	_, _ = w.Write(m.schemas[id-1])
}
