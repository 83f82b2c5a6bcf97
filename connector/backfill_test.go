package connector

import (
	"strings"
	"testing"
)

// Any store but Memory may be durable, and a transactional sink stores the history too.
func TestEncodeLists_Reference(t *testing.T) {
	t.Setenv("LISTED_TABLES", "d.confidential")
	cfg := parsed(t, "table.include.list", "${env:LISTED_TABLES}")
	f := func(store Store, transactional, wantPlain bool) {
		t.Helper()
		s := testSession(cfg, Deps{Store: store})
		s.transactional.Store(transactional)
		if text, _ := s.encodeLists(); strings.Contains(text, "confidential") != wantPlain {
			t.Errorf("store %T, transactional %t: got %q", store, transactional, text)
		}
	}
	f(&Memory{}, false, true)
	f(&Memory{}, true, false)
	f(struct{ Store }{}, false, false)
}
