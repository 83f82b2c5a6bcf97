package registrytest

import (
	"net/http"
	"strings"
	"testing"
)

const (
	one = `{"schema":"{\"type\":\"record\",\"name\":\"a\",\"fields\":[]}"}`
	two = `{"schema":"{\"type\":\"record\",\"name\":\"a\",\"fields\":[{\"name\":\"b\",\"type\":\"int\"}]}"}`
)

// TestRegistry: what tests rely on is so. The registry has Confluent's default, and what it
// has answered is there after a crash.
func TestRegistry(t *testing.T) {
	t.Parallel()
	r := Start(t)
	register := func(body, want string) {
		t.Helper()
		answer, err := r.Ask(t.Context(), http.MethodPost, "/subjects/s-value/versions", body)
		if err != nil {
			answer = err.Error()
		}
		if !strings.Contains(answer, want) {
			t.Errorf("got %s, want %s", answer, want)
		}
	}
	register(one, `{"id":1}`)
	register(two, "409")
	if err := r.Relax(t.Context(), "s-value"); err != nil {
		t.Error(err)
	}
	register(two, `{"id":2}`)
	r.Kill()
	if err := r.Resume(t.Context()); err != nil {
		t.Fatal(err)
	}
	register(one, `{"id":1}`)
	if schema, err := r.Schema(t.Context(), 2); err != nil || !strings.Contains(schema, `"int"`) {
		t.Error(schema, err)
	}
}
