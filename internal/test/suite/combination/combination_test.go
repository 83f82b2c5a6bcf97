//go:build !race

// The race detector would make this test many times slower. make test-integrations runs it without the detector.

package combination

import "testing"

// See the package documentation for the properties and the environment variables.
func TestCombination(t *testing.T) {
	t.Run("simulated", Run)
	t.Run("archive", RunArchive)
}
