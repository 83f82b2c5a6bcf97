package e2e

import (
	"cmp"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// daemon is a cdcd process with helper methods for these tests.
type daemon struct {
	*daemontest.Daemon
	t *testing.T
}

// newDaemon configures a daemon with one connector, whose name defaults to "it". Tests that
// share a Kafka cluster must use distinct names, because the position is stored under the name.
func newDaemon(t *testing.T, kafka string, connector map[string]string) *daemon {
	t.Helper()
	name := cmp.Or(connector["name"], "it")
	return &daemon{t: t, Daemon: daemontest.New(t, daemontest.Config{
		Kafka: kafka, Connectors: map[string]map[string]string{name: connector},
	})}
}
