// Package tiers contains tests of each tier, for the tests of runtests.
package tiers

import (
	"os"
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/tier"
)

func TestUnit(*testing.T) {}

func TestSlow(t *testing.T) { tier.Slow(t) }

func TestServers(t *testing.T) {
	t.Run("core (1.0)", func(*testing.T) {})
	t.Run("other", func(t *testing.T) { fetch.Command(t, os.Getenv("TIERS_PROGRAM")) })
}
