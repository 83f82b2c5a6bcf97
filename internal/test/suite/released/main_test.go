package released_test

import (
	"testing"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/released"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// forEachRelease runs a subtest for each release, or only for the one that is being recorded.
func forEachRelease(t *testing.T, test func(*testing.T, released.Release)) {
	t.Helper()
	forEachReleaseSince(t, released.V01, test)
}

// forEachReleaseSince is like forEachRelease, but skips the releases before first.
func forEachReleaseSince(t *testing.T, first released.Release, test func(*testing.T, released.Release)) {
	t.Helper()
	for _, release := range released.All() {
		if release >= first && (recording() == "" || recording() == release) {
			t.Run(string(release), func(t *testing.T) { test(t, release) })
		}
	}
}
