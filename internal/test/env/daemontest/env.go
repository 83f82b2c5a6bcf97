package daemontest

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Everything reports whether CDCD_TEST_ALL is set, which enables the long-running tests.
func Everything() bool { return os.Getenv("CDCD_TEST_ALL") != "" }

// SkipUnlessEverything skips a long-running test, unless CDCD_TEST_ALL is set.
func SkipUnlessEverything(t testing.TB) {
	t.Helper()
	if !Everything() {
		t.Skip("runs only with CDCD_TEST_ALL=1 (make test-all)")
	}
}

// Variants returns the variants of a slow test: the first, and the others if CDCD_TEST_ALL is set.
func Variants[T any](all ...T) []T {
	if Everything() {
		return all
	}
	return all[:1]
}

// Seed returns CDCD_SEED, or a random seed if that is not set. The seed determines the faults
// and the workload, but not their relative timing.
func Seed(t testing.TB) uint64 {
	t.Helper()
	n := rand.Uint64()
	if text := os.Getenv("CDCD_SEED"); text != "" {
		var err error
		if n, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("CDCD_SEED: %v", err)
		}
	}
	t.Logf("CDCD_SEED=%d", n)
	return n
}

// Setting returns an integer from the environment, or fallback if the variable is not set.
func Setting(t testing.TB, name string, fallback int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return fallback
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}
