// Package tier assigns tests to make test, make test-race and make test-integrations.
//
// A test belongs to make test unless it calls [Slow] or needs an integration, such as Pulsar or
// another server version. Package fetch detects the second case, so such a test needs no mark. A
// plain "go test" runs the tests of all tiers.
package tier

import (
	"os"
	"testing"
)

// Deferred is part of the message of a test that skips because it belongs to a later tier. The
// test runner reports these skips separately from those for a missing server.
const Deferred = "runs in a later tier"

// IntegrationsEnv is the environment variable that disables integrations if it is 0.
const IntegrationsEnv = "CDCD_TEST_INTEGRATIONS"

// Integrations reports whether tests may use more than MySQL 9.7, MariaDB 10.11 and Kafka.
func Integrations() bool { return os.Getenv(IntegrationsEnv) != "0" }

// Slow omits a test that takes seconds from make test and from "go test -short". It runs in make
// test-race if its package is concurrent, and otherwise in make test-integrations.
func Slow(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("a slow test " + Deferred)
	}
}
