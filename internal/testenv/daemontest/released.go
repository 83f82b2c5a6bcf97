package daemontest

import (
	"errors"
	"testing"

	"cdcd/internal/suite/released"
	"cdcd/internal/testenv/fetch"
)

// Released returns the path of a release's binary. It skips the test if the git history does
// not contain the release.
func Released(t testing.TB, release released.Release) string {
	t.Helper()
	path, err := release.Program(t.Context())
	if errors.Is(err, fetch.ErrUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}
