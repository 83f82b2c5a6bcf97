package wire

import (
	"context"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// enough is how long anything may take in a test.
const enough = 20 * time.Second

// eventually waits until a condition holds.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	deadline := time.Now().Add(enough)
	for !holds() {
		if time.Now().After(deadline) {
			t.Fatalf("not within %s: %s", enough, what)
		}
		time.Sleep(time.Millisecond)
	}
}

// soon returns a context for one step of a test.
func soon(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), enough)
	t.Cleanup(cancel)
	return ctx
}
