package rest

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const folder = "../../../../testdata/connect-rest"

// scenario are requests in order, with the answers of a real worker.
type scenario struct {
	Name       string
	Connectors []string
	Steps      []step
}

type step struct {
	Request struct {
		Method, Path string
		Query, Body  *string
		Headers      map[string]string
	}
	Until    map[string]any
	Save     map[string]string
	SQL      []string
	Setup    bool
	View     string
	Response response
	Differs  bool `json:"-"` // only the status is as in Response
}

type response struct {
	Status  int
	Headers map[string]string
	Body    any
	Text    string
	SameAs  *int `json:"same_as"`
}

// difference is a step that cdcd answers otherwise, and why.
type difference struct {
	Why    string
	Status int            // of the answer; its body is cdcd's own
	Until  map[string]any // in place of the step's, where it is there
}

// scenarios reads all of them, each with the steps that differ in place.
func scenarios(t *testing.T) (all []scenario) {
	t.Helper()
	differences := map[string]map[int]difference{}
	load(t, filepath.Join(folder, "differences.json"), &differences)
	files, err := filepath.Glob(filepath.Join(folder, "scenarios", "*.json"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios: %v", len(files), err)
	}
	for _, path := range files {
		var s scenario
		load(t, path, &s)
		for i, d := range differences[s.Name] {
			s.Steps[i].differ(d)
		}
		delete(differences, s.Name)
		all = append(all, s)
	}
	for name := range differences {
		t.Errorf("differences.json names a scenario %s, which is not there", name)
	}
	return all
}

func (s *step) differ(d difference) {
	if d.Until != nil {
		s.Until = d.Until
	}
	s.Response, s.Differs = response{Status: d.Status}, true
}

func load(t *testing.T, path string, into any) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, into); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
}

// names are what {{name}} stands for. Each scenario has a database of its own, so that
// nothing but its own rows comes to its topics.
type names map[string]string

// database is the one that the scenarios were recorded with.
const database = "rest_shop"

func (n names) expand(text string) string {
	for name, value := range n {
		text = strings.ReplaceAll(text, "{{"+name+"}}", value)
	}
	return strings.ReplaceAll(text, database, cmp.Or(n[database], database))
}

// expanded is a recorded value with the names replaced.
func (n names) expanded(v any) any {
	switch v := v.(type) {
	case string:
		return n.expand(v)
	case []any:
		out := make([]any, len(v))
		for i, one := range v {
			out[i] = n.expanded(one)
		}
		return out
	case map[string]any:
		out := map[string]any{}
		for name, one := range v {
			out[n.expand(name)] = n.expanded(one)
		}
		return out
	}
	return v
}
