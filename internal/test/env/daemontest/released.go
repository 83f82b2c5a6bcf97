package daemontest

import (
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/suite/released"
)

// Released returns the path of a release's binary. It skips the test if the git history does
// not contain the release.
func Released(t testing.TB, release released.Release) string {
	t.Helper()
	path, err := release.Program(t.Context())
	fetch.Require(t, err)
	return path
}
