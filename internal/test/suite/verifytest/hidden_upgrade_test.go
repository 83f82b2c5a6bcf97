package verifytest

import (
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/suite/released"
)

// Release 0.4 did not record its rules.
func TestHidden_EditWithUpgrade(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.props = map[string]string{"column.exclude.list": ".*first.note"}
	r.createCounted(3, "first", "second")
	r.name = r.addConnector("a", r.props)
	unchanged := r.addConnector("b", r.props)
	r.Use(daemontest.Released(t, released.V04))
	r.start()
	r.Stop()
	r.Use("")
	r.reconfigure(map[string]string{"column.exclude.list": ".*note"})
	r.start()
	r.AwaitMarks(unchanged)
	r.mustRun(r.AwaitMarks(r.name, "second values").Marks[0].Fix)
	r.wantRevealing(0, r.topic(r.name, "second"))
}
