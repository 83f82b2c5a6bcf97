package snapshot

import (
	"context"
	"testing"

	"cdcd/internal/base/panics"
)

// Unlocking an unlocked mutex is a fatal error, which would end the process.
func TestClaim_PanicCanBeRecovered(t *testing.T) {
	w := &scheduler{tables: []*table{{}}}
	w.changed.L = &w.mu
	err := panics.Catch(func() { _, _ = w.claimPart(t.Context(), func(context.Context, *table) error { panic("bug") }, nil) })
	if err == nil || !w.mu.TryLock() {
		t.Errorf("recovered %v; the mutex must be free", err)
	}
}
