package verifytest

import (
	"testing"

	"cdcd/internal/test/env/daemontest"
)

func TestMarks_InitialSnapshotIntoDeletedTopic(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.createTables("deleted", "kept")
	r.name = r.addConnector("a", nil)
	r.start()
	r.awaitCommit(r.name)
	r.stop()
	r.kafka.DeleteTopics(t, r.topic(r.name, "deleted"))
	r.resetOffsets("now")
	r.start()
	r.awaitCommit(r.name)
	r.AwaitMarks(r.name, "kept skipped")
	r.verify(r.name).want(0)
}
