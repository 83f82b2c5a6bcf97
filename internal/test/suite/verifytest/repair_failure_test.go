package verifytest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// Removing the work directory ends a run as a timeout does, but at a known table.
func TestRepair_FailureReportsUnrepairedTopics(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011)})
	f.createTables("early", "items")
	name := f.addConnector("a", nil)
	f.start()
	f.execUnlogged("DELETE FROM early WHERE id = 1", "DELETE FROM items WHERE id = 1")
	wantFailure := func(c *command, parts ...string) {
		t.Helper()
		if c.wantCode(2).wantOutput(parts...); strings.Contains(c.output(), "--repair") {
			t.Errorf("the output advises a flag that was given: %s", c.output())
		}
	}
	removeWorkDir := func() { check(t, os.Rename(f.workDir, filepath.Join(t.TempDir(), "removed"))) } // atomic, unlike os.RemoveAll

	release := f.startBlocked(f.server, name, "--repair", "--yes")
	removeWorkDir()
	wantFailure(release(), "nothing was repaired, because the comparison failed: table "+f.db+".items", "some keys differ")
	f.verify(name).want(1, "early extra id=1", "items extra id=1").wantOutput("run the command with --repair")

	c, answer := f.startRepair(name, "--marked")
	removeWorkDir()
	check(t, answer.Close())
	wantFailure(c.wait(), "the repair stopped after 0 of 2 topics: table "+f.db+".early", "some keys differ")
	f.verify(name, "--repair", "--yes").want(0)
}
