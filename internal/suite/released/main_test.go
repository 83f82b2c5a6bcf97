package released_test

import (
	"testing"

	"cdcd/internal/suite/released"
	"cdcd/internal/testenv/mysqltest"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// forEachRelease runs a subtest for each release, or only for the one that is being recorded.
func forEachRelease(t *testing.T, test func(*testing.T, released.Release)) {
	t.Helper()
	for _, release := range released.All() {
		if recording() == "" || recording() == release {
			t.Run(string(release), func(t *testing.T) { test(t, release) })
		}
	}
}
