package connector

import (
	"strings"
	"testing"

	"cdcd/connector/internal/plan"
)

// Any store but Memory may be durable, and a transactional sink stores the history too.
func TestEncodeLists_Reference(t *testing.T) {
	t.Setenv("LISTED_TABLES", "d.confidential")
	cfg := parsed(t, "table.include.list", "${env:LISTED_TABLES}")
	f := func(store Store, guarantee plan.Guarantee, wantPlain bool) {
		t.Helper()
		s := testSession(cfg, Deps{Store: store})
		s.out.guarantee = guarantee
		if text, _ := s.reconfigure(&startPoint{}).encodeLists(); strings.Contains(text, "confidential") != wantPlain {
			t.Errorf("store %T, guarantee %d: got %q", store, guarantee, text)
		}
	}
	f(&Memory{}, plan.AtLeastOnce, true)
	f(&Memory{}, plan.Atomic, false)
	f(struct{ Store }{}, plan.AtLeastOnce, false)
}
